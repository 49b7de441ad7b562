package io.keelmq.broker.replica.retention;

/** The {@link RowLedger} disagrees with the rows, and has to count them again. */
final class Miscount extends RuntimeException {

  private static final long serialVersionUID = 1;

  Miscount(String message) {
    super(message);
  }
}
