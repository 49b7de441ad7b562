package io.keelmq.broker.state.leases;

import io.keelmq.broker.state.model.LeaseId;
import java.util.Optional;

/** A message of {@link NaiveLeases} that is before the cursor and not done. */
final class NaiveMessage {

  enum State {
    LEASED,
    READY,
    BLOCKED,
    EXHAUSTED
  }

  State state;
  int attempt;
  long hash;
  long deadlineMillis;

  /**
   * Whether a client has the message, or had it when its lease expired; false after the client
   * returned it.
   */
  boolean atClient;

  /** Empty until the rows show it. */
  Optional<LeaseId> lease = Optional.empty();

  NaiveMessage(State state, int attempt, long hash) {
    this.state = state;
    this.attempt = attempt;
    this.hash = hash;
  }
}
