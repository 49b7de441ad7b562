package io.keelmq.broker.state.model;

import java.util.List;
import java.util.Optional;

/**
 * The result of {@code BrokerState#apply}: the reply to the caller, and notifications for others.
 */
public record Outcome(Reply reply, List<Effect> effects) {

  public Outcome {
    effects = List.copyOf(effects);
  }

  public static Outcome of(Reply reply, Effect... effects) {
    return new Outcome(reply, List.of(effects));
  }

  public static Outcome rejected(Rejection reason, String message) {
    return new Outcome(new Reply.Rejected(reason, message), List.of());
  }

  /** The result of a check that has failed. */
  public static Optional<Outcome> failedCheck(Rejection reason, String message) {
    return Optional.of(rejected(reason, message));
  }

  /** The result of a check that has found the command invalid. */
  public static Optional<Outcome> invalid(String message) {
    return failedCheck(Rejection.INVALID, message);
  }
}
