package io.keelmq.broker.state.model;

/** Who tracks the progress of a consumer group. The codes are stored and never change. */
public enum ConsumptionKind {
  /** The consumers, by committing offsets. */
  OFFSET(1),
  /** The broker, by leases. */
  LEASE(2);

  private static final ConsumptionKind[] ALL = values();

  private final int code;

  ConsumptionKind(int code) {
    this.code = code;
  }

  public int code() {
    return code;
  }

  /**
   * @throws IllegalArgumentException if no kind has the code
   */
  public static ConsumptionKind ofCode(int code) {
    for (ConsumptionKind kind : ALL) {
      if (kind.code == code) {
        return kind;
      }
    }
    throw new IllegalArgumentException("consumer group kind " + code + ": expected 1 or 2");
  }
}
