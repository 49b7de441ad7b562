package io.keelmq.client.migrate.source;

import java.io.IOException;
import java.time.Duration;

/** The time of an import. Tests replace it. */
public interface Pace {
  Duration POLL = Duration.ofMillis(500);

  @FunctionalInterface
  interface Condition {
    boolean holds() throws IOException;
  }

  /** Since an arbitrary moment. */
  Duration elapsed();

  void pause(Duration time);

  /** Whether the operator has asked the command to end. */
  boolean isStopped();

  /** Checks the condition at least once. Returns false if it did not hold in time. */
  default boolean await(Duration limit, Condition condition) throws IOException {
    Duration deadline = elapsed().plus(limit);
    while (!condition.holds()) {
      if (isStopped() || elapsed().compareTo(deadline) >= 0) {
        return false;
      }
      pause(POLL);
    }
    return true;
  }
}
