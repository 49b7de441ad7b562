package io.keelmq.broker.state.rows;

import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.model.StateRecords.Failure;
import io.keelmq.broker.state.model.Unanswered;
import io.keelmq.broker.state.model.WantedBy;

/**
 * Messages of one queue that are delivered together. Immutable.
 *
 * @param attempt the number of the latest delivery. The next one has the same number if that one
 *     did not count as an attempt
 * @param hash of the message group; 0 without one, and in groups that are not FIFO
 * @param deadlineMillis log time at which the lease expires; 0 without a lease. For an unclaimed
 *     batch, log time at which it is skipped
 * @param wanted for a batch that waits for consumers with other filters, the matching filters. If
 *     the batch locks a message group, those that match its first message
 * @param failure for pending dead letters, how they failed
 */
public record LeaseBatch(
    LeaseId id,
    State state,
    OffsetSet offsets,
    int attempt,
    long hash,
    String clientId,
    String attemptId,
    long deadlineMillis,
    WantedBy wanted,
    Unanswered unanswered,
    Failure failure) {

  /** The codes are stored and never change. */
  public enum State {
    /** Hidden until the deadline: leased to a consumer, or delayed after a consumer returned it. */
    LEASED(1),
    READY(2),
    /** Pending dead letters, which one command could not move. */
    EXHAUSTED(3),
    /** Like {@link #READY}, but only for consumers with a matching filter. */
    WAITING(4),
    /** Hidden until the deadline, and then released. Its last consumer can still settle it. */
    SUSPENDED(5);

    private final int code;

    State(int code) {
      this.code = code;
    }

    int code() {
      return code;
    }

    static State ofCode(int code) {
      for (State state : values()) {
        if (state.code == code) {
          return state;
        }
      }
      throw new IllegalStateException("stored batch in state " + code + ", expected 1 to 5");
    }
  }

  public LeaseBatch(
      LeaseId id,
      State state,
      OffsetSet offsets,
      int attempt,
      long hash,
      String clientId,
      String attemptId,
      long deadlineMillis,
      Unanswered unanswered) {
    this(
        id,
        state,
        offsets,
        attempt,
        hash,
        clientId,
        attemptId,
        deadlineMillis,
        WantedBy.UNKNOWN,
        unanswered,
        Failure.UNKNOWN);
  }

  public static LeaseBatch ready(LeaseId id, OffsetSet offsets, int attempt, long hash) {
    return new LeaseBatch(id, State.READY, offsets, attempt, hash, "", "", 0, Unanswered.NONE);
  }

  /**
   * @param failure {@link Failure#UNKNOWN} below the level of {@code Feature.FAILED_ATTEMPTS}
   */
  public static LeaseBatch exhausted(
      LeaseId id, OffsetSet offsets, int attempt, Failure failure, long deadlineMillis) {
    return new LeaseBatch(
        id,
        State.EXHAUSTED,
        offsets,
        attempt,
        0,
        "",
        "",
        deadlineMillis,
        WantedBy.UNKNOWN,
        Unanswered.NONE,
        failure);
  }

  /** For a batch that is not leased: the deliveries that count as attempts. */
  public int usedAttempts() {
    return unanswered.isAttempt() ? attempt : attempt - 1;
  }

  public boolean isReady() {
    return state == State.READY;
  }

  public boolean isWaiting() {
    return state == State.WAITING;
  }

  /** Whether the batch was compared with the group's filters and none matches. */
  public boolean isUnclaimed() {
    return isWaiting() && wanted.isUnclaimed();
  }

  /** Whether the batch can be granted to a consumer. */
  public boolean isOffered() {
    return isReady() || isWaiting();
  }

  public LeaseBatch with(OffsetSet left) {
    return new LeaseBatch(
        id,
        state,
        left,
        attempt,
        hash,
        clientId,
        attemptId,
        deadlineMillis,
        wanted,
        unanswered,
        failure);
  }

  public LeaseBatch named(LeaseId other) {
    return new LeaseBatch(
        other,
        state,
        offsets,
        attempt,
        hash,
        clientId,
        attemptId,
        deadlineMillis,
        wanted,
        unanswered,
        failure);
  }

  public LeaseBatch after(int usedAttempts) {
    return new LeaseBatch(
        id,
        state,
        offsets,
        usedAttempts,
        hash,
        clientId,
        attemptId,
        deadlineMillis,
        wanted,
        unanswered.asAttempt(true),
        failure);
  }

  public LeaseBatch after(Unanswered deliveries) {
    return new LeaseBatch(
        id,
        state,
        offsets,
        attempt,
        hash,
        clientId,
        attemptId,
        deadlineMillis,
        wanted,
        deliveries,
        failure);
  }

  /**
   * The same batch, ready for redelivery to any consumer. Its last consumer can still settle it.
   */
  public LeaseBatch madeReady() {
    return new LeaseBatch(
        id, State.READY, offsets, attempt, hash, clientId, attemptId, 0, unanswered);
  }

  /** The same batch, for consumers with these filters. Its last consumer can still settle it. */
  public LeaseBatch waitingFor(WantedBy others) {
    return new LeaseBatch(
        id,
        State.WAITING,
        offsets,
        attempt,
        hash,
        clientId,
        attemptId,
        0,
        others,
        unanswered,
        failure);
  }

  /**
   * The same batch, which no filter matches. It is skipped at {@code millis}, unless a new filter
   * matches it.
   */
  public LeaseBatch unclaimedUntil(WantedBy judged, long millis) {
    return new LeaseBatch(
        id, State.WAITING, offsets, attempt, hash, "", "", millis, judged, unanswered, failure);
  }

  /** The same batch without a client, because its client returned it. */
  public LeaseBatch unowned() {
    return new LeaseBatch(
        id, state, offsets, attempt, hash, "", "", deadlineMillis, wanted, unanswered, failure);
  }

  /** The same batch, hidden from all consumers until {@code millis}. */
  public LeaseBatch waiting(long millis) {
    return new LeaseBatch(id, State.LEASED, offsets, attempt, hash, "", "", millis, unanswered);
  }

  public LeaseBatch suspendedUntil(long millis) {
    return new LeaseBatch(id, State.SUSPENDED, offsets, attempt, hash, "", "", millis, unanswered);
  }

  public LeaseBatch leasedUntil(long millis) {
    return new LeaseBatch(
        id, State.LEASED, offsets, attempt, hash, clientId, attemptId, millis, unanswered);
  }

  public StateRecords.Batch view() {
    return new StateRecords.Batch(
        id, offsets, attempt, hash, clientId, attemptId, deadlineMillis, unanswered);
  }
}
