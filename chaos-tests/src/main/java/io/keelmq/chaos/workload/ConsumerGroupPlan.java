package io.keelmq.chaos.workload;

import io.keelmq.chaos.checks.ConsumerGroupRules;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;

/**
 * A consumer group of a run, and the behaviour of its consumers. Its number is stored in the
 * history. Immutable.
 *
 * <p>Leases that are not renewed are short, so that they expire on late and missing
 * acknowledgements.
 */
public enum ConsumerGroupPlan {
  STEADY(0, "steady", Lane.PLAIN, false, true, 5_000),
  HASTY(1, "hasty", Lane.PLAIN, false, false, 2_000),
  ORDERLY(2, "orderly", Lane.ORDERED, true, false, 2_000),
  PATIENT(3, "patient", Lane.ORDERED, true, true, 5_000),
  PUNCTUAL(4, "punctual", Lane.TIMERS, false, true, 5_000),
  TRADERS(5, "traders", Lane.DEALS, false, true, 5_000);

  public static final int MAX_ATTEMPTS = 6;
  static final int MAX_IN_FLIGHT = 64;

  private final int number;
  private final String group;

  @SuppressWarnings("ImmutableEnumChecker") // A record of numbers, a text and an enum.
  private final Lane lane;

  private final boolean fifo;
  private final boolean renews;
  private final long invisibleMillis;

  ConsumerGroupPlan(
      int number, String group, Lane lane, boolean fifo, boolean renews, long invisibleMillis) {
    this.number = number;
    this.group = group;
    this.lane = lane;
    this.fifo = fifo;
    this.renews = renews;
    this.invisibleMillis = invisibleMillis;
  }

  public int number() {
    return number;
  }

  public String group() {
    return group;
  }

  public Lane lane() {
    return lane;
  }

  public boolean fifo() {
    return fifo;
  }

  /** Whether its leases last as long as the consumer's stream. */
  boolean renews() {
    return renews;
  }

  Duration invisible() {
    return Duration.ofMillis(invisibleMillis);
  }

  public String deadLetterTopic() {
    return "%DLQ%" + group;
  }

  ConsumerGroupRules rules() {
    return new ConsumerGroupRules(
        number,
        group,
        lane.firstQueue(),
        lane.queues(),
        fifo,
        MAX_ATTEMPTS,
        invisibleMillis,
        MAX_IN_FLIGHT);
  }

  public static List<ConsumerGroupRules> allRules() {
    return Arrays.stream(values()).map(ConsumerGroupPlan::rules).toList();
  }
}
