package io.keelmq.broker.operate.inspect;

import io.keelmq.broker.state.model.DeadLetterReason;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.v1.Backlog;
import io.keelmq.v1.Problem;
import io.keelmq.v1.Problem.Cause;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Judges one consumer group at one topic, by its backlog and its recent steps. docs/monitoring.md
 * has the rules. Thread-safe.
 */
final class ConsumerHealth {
  private static final long DEAD_LETTER_MILLIS = TimeUnit.MINUTES.toMillis(10);

  private long acknowledgedMillis;

  /**
   * The last acknowledgement, or the first delivery after it; 0 if this process has seen neither.
   */
  private long progressMillis;

  /** The deliveries that consumers have failed since the last acknowledgement. */
  private long failures;

  private long firstFailureMillis;

  /** Since the last delivery. */
  private long filtered;

  private long firstFilteredMillis;
  private long lastFilteredMillis;
  private long deliveredMillis;

  /** The time of the oldest open message, and since when it is the oldest. */
  private long oldestMillis;

  private long oldestSinceMillis;

  /** Since the last pause of {@link #DEAD_LETTER_MILLIS}. */
  private long deadLetters;

  private long deadLetterMillis;

  /** When each reason last made a dead letter. */
  private final Map<DeadLetterReason, Long> reasonMillis = new EnumMap<>(DeadLetterReason.class);

  synchronized void saw(Effect.Step step, int messages, long millis) {
    switch (step) {
      case DELIVERED -> {
        filtered = 0;
        deliveredMillis = millis;
        progressMillis = progressMillis == acknowledgedMillis ? millis : progressMillis;
      }
      case ACKNOWLEDGED -> {
        acknowledgedMillis = millis;
        failures = 0;
        progressMillis = millis;
      }
      case FILTERED -> {
        firstFilteredMillis = filtered == 0 ? millis : firstFilteredMillis;
        filtered += messages;
        lastFilteredMillis = millis;
      }
      case DEAD_LETTERED -> {
        deadLetters = messages + (millis - deadLetterMillis < DEAD_LETTER_MILLIS ? deadLetters : 0);
        deadLetterMillis = millis;
      }
      case RETURNED -> {
        firstFailureMillis = failures == 0 ? millis : firstFailureMillis;
        failures += messages;
      }
      case RELEASED, EXPIRED, SKIPPED -> {}
    }
  }

  synchronized void sawReason(DeadLetterReason reason, long millis) {
    reasonMillis.put(reason, millis);
  }

  synchronized void sawOldest(long storedMillis, long nowMillis) {
    oldestSinceMillis = storedMillis == oldestMillis ? oldestSinceMillis : nowMillis;
    oldestMillis = storedMillis;
  }

  synchronized long acknowledgedMillis() {
    return acknowledgedMillis;
  }

  /**
   * @param backlog of a lease group, with its members and its age
   * @param owned messages that clients hold
   * @param moved the blocked messages in queues that wait for the queues that they replaced
   */
  synchronized List<Problem> problems(
      Backlog backlog, long owned, long moved, long nowMillis, long ageMillis) {
    var counts = new EnumMap<Cause, Long>(Cause.class);
    if (backlog.getLagMillis() > ageMillis) {
      // A client that has stopped polling is no member, but may hold messages.
      if (backlog.getMembers() == 0 && owned == 0) {
        counts.put(Cause.NO_CONSUMER, backlog.getLag());
      } else {
        if (nowMillis - oldestSinceMillis > ageMillis) {
          counts.put(Cause.MESSAGE_GROUP_LOCKED, backlog.getBlocked() - moved);
          counts.put(Cause.WAITS_FOR_EARLIER_QUEUE, moved);
        }
        // A single failure with a long delay says nothing about the consumer.
        if (failures > 1) {
          counts.put(
              Cause.DELIVERIES_FAIL, nowMillis - firstFailureMillis > ageMillis ? failures : 0);
        } else if (nowMillis - progressMillis > ageMillis) {
          counts.put(Cause.CONSUMER_STUCK, owned);
        }
      }
    }
    // A filter that has matched before is not wrong because its topic is quiet.
    if (backlog.getMembers() > 0
        && (deliveredMillis == 0 ? nowMillis : lastFilteredMillis) - firstFilteredMillis
            > ageMillis) {
      counts.put(Cause.FILTER_MATCHES_NOTHING, filtered);
    }
    if (nowMillis - deadLetterMillis < DEAD_LETTER_MILLIS) {
      counts.put(Cause.DEAD_LETTERS_GROW, deadLetters);
    }
    return counts.entrySet().stream()
        .filter(count -> count.getValue() > 0)
        .map(count ->
            Problem.newBuilder()
                .setCause(count.getKey())
                .setCount(count.getValue())
                .addAllReasonsValue(
                    count.getKey() == Cause.DEAD_LETTERS_GROW
                        ? recentReasons(nowMillis)
                        : List.of())
                .setTopic(backlog.getTopic())
                .setConsumerGroup(backlog.getConsumerGroup())
                .build())
        .toList();
  }

  private List<Integer> recentReasons(long nowMillis) {
    return reasonMillis.entrySet().stream()
        .filter(last -> nowMillis - last.getValue() < DEAD_LETTER_MILLIS)
        .map(last -> last.getKey().code())
        .toList();
  }

  /** For a group of either kind. One that consumes nothing has a problem with another cause. */
  static Optional<Problem> ofTrend(Backlog backlog, long ageMillis) {
    boolean isPaused = backlog.getTrend() == Backlog.Trend.PAUSED;
    boolean isTooSlow =
        backlog.getTrend() == Backlog.Trend.FALLING_BEHIND && backlog.getConsumedPerSecond() > 0;
    return backlog.getLagMillis() > ageMillis && (isPaused || isTooSlow)
        ? Optional.of(
            Problem.newBuilder()
                .setCause(isPaused ? Cause.GROUP_PAUSED : Cause.FALLING_BEHIND)
                .setCount(backlog.getLag())
                .setTopic(backlog.getTopic())
                .setConsumerGroup(backlog.getConsumerGroup())
                .build())
        : Optional.empty();
  }
}
