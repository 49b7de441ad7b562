package io.keelmq.broker.replica.replication;

/**
 * Decides when a batch that is not full becomes an entry. A few entries are in flight, so that a
 * caller does not wait for the disk write of another. Without one in flight, no batch waits.
 *
 * <p>Guarded by the lock of the {@link Proposer}.
 */
final class PartialBatches {

  /** Entries in flight at which partial batches wait. */
  static final int WINDOW = 3;

  private int entriesInFlight;
  private int weightInFlight;

  /**
   * An entry costs the same whatever its size, so a few messages do not follow many.
   *
   * @param queued the {@link PendingCommand#weight} of the commands that wait
   */
  boolean mayFollow(int queued) {
    return entriesInFlight < WINDOW && queued + 1 >= weightInFlight;
  }

  void sent(int weight) {
    entriesInFlight++;
    weightInFlight += weight;
  }

  void ended(int weight) {
    entriesInFlight--;
    weightInFlight -= weight;
  }

  int entriesInFlight() {
    return entriesInFlight;
  }
}
