package io.keelmq.broker.simulation.clocks;

import io.keelmq.broker.simulation.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The promise that no clock deletes a message or fires a delay before its time. It knows only the
 * true time, and when the group was down.
 */
final class NoSurprise {

  /** Log time follows the clocks gradually while it is this close. */
  private static final long SLACK_MILLIS = 6_000;

  /** Time that must not count as age before {@code countsMillis}. */
  private record Outage(long fromMillis, long millis, long countsMillis) {}

  private final World world;
  private final List<Outage> outages = new ArrayList<>();

  NoSurprise(World world) {
    this.world = world;
  }

  /** The group was down until now, for long or because it was restored. */
  void wasDown(Duration time) {
    long millis = time.toMillis();
    outages.add(new Outage(now() - millis, millis, now() + Duration.ofDays(1).toMillis()));
  }

  void confirmed() {
    outages.clear();
  }

  void deleted(long storedMillis, Duration retention) {
    long age = now() - storedMillis;
    for (Outage outage : outages) {
      if (storedMillis <= outage.fromMillis() && now() < outage.countsMillis()) {
        age -= outage.millis();
      }
    }
    if (age < retention.toMillis() - SLACK_MILLIS) {
      throw new AssertionError(
          "a message was deleted at the age of %s, with a retention of %s"
              .formatted(Duration.ofMillis(age), retention));
    }
  }

  void delivered(long dueMillis) {
    if (now() < dueMillis - SLACK_MILLIS) {
      throw new AssertionError(
          "a delay fired %s early".formatted(Duration.ofMillis(dueMillis - now())));
    }
  }

  /** Call this while the group runs with the right time. */
  void stillPending(long dueMillis) {
    if (now() > dueMillis + SLACK_MILLIS) {
      throw new AssertionError(
          "a delay is %s late".formatted(Duration.ofMillis(now() - dueMillis)));
    }
  }

  private long now() {
    return world.wallClock().toEpochMilli();
  }
}
