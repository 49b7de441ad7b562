package io.keelmq.broker.serve.consume;

import java.util.Optional;

/**
 * Finds the messages that a planner grants: by queue, or by name in a lite topic. Owned by the
 * planner's pass.
 */
sealed interface PlanSource permits PlannerQueues, PlannerNames {

  /** Returns the next consumer to serve. Empty if there can be no messages for a waiting one. */
  Optional<Attachment> next();

  /**
   * Plans up to that many messages, and about that many bytes, for the consumer that {@link #next}
   * has returned.
   */
  Optional<GrantPlan> plan(Attachment stream, long mostMessages, long bytes);

  /**
   * Ends a plan.
   *
   * @param leased the number of leased messages
   * @param applied false if the outcome is unknown
   */
  void ended(GrantPlan plan, int leased, boolean applied);
}
