package io.keelmq.broker.serve.catalogue;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Topics that wait after a cancelled move. Each such move uses up a queue number, so the pause
 * doubles with each in a row, and has no end after {@link #MAX_CANCELLED}. A change of the topic
 * ends its pause. Owned by the round of {@link TopicMoves}.
 */
final class MovePauses {

  static final int MAX_CANCELLED = 8;

  private static final long FIRST_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(60);

  private record Pause(long spreadVersion, long fromNanos, long nanos, int cancelled) {}

  private final Map<String, Pause> pauses = new HashMap<>();

  /** Returns whether the pause ends by itself. */
  boolean cancelled(String topic, long spreadVersion, long nowNanos) {
    Pause last = pauses.get(topic);
    long nanos = last == null ? FIRST_NANOS : Math.min(MAX_NANOS, 2 * last.nanos());
    int cancelled = last == null ? 1 : last.cancelled() + 1;
    pauses.put(topic, new Pause(spreadVersion, nowNanos, nanos, cancelled));
    return cancelled < MAX_CANCELLED;
  }

  void moved(String topic) {
    pauses.remove(topic);
  }

  boolean waits(String topic, long spreadVersion, long nowNanos) {
    Pause pause = pauses.get(topic);
    return pause != null
        && pause.spreadVersion() == spreadVersion
        && (pause.cancelled() >= MAX_CANCELLED || nowNanos - pause.fromNanos() < pause.nanos());
  }

  /** Call this when no topic has anything left to move, or the broker groups have changed. */
  void clear() {
    pauses.clear();
  }
}
