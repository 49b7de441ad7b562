package io.keelmq.broker.simulation.cluster;

import io.keelmq.broker.simulation.world.World;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * A model of an archive, as readers see it. A fetch takes some time, fails while the store is down,
 * and its result is soon evicted.
 */
public final class SimulatedArchive {
  private static final long FETCH_MILLIS = 40;

  /** How long a reader keeps what it has fetched. */
  public static final Duration CACHED = Duration.ofSeconds(2);

  /** Longer than any reader waits for an entry of the log. */
  private static final long DOWN_MILLIS = 12_000;

  private record Read(String replica, long index) {}

  private final World world;

  /** When each fetch ends, or has ended. */
  private final Map<Read, Long> fetches = new HashMap<>();

  private long endIndex;
  private long downUntilNanos;
  private long lostIndex = -1;
  private long bodiesRead;

  SimulatedArchive(World world) {
    this.world = world;
  }

  /** From now on, an entry is archived as soon as another one follows it. */
  public void turnOn() {
    endAt(Long.MAX_VALUE);
  }

  /** The same, but this entry and the later ones stay local. */
  public void endAt(long index) {
    endIndex = index;
  }

  public void goDown() {
    goDown(Duration.ofNanos(world.upToMillis(DOWN_MILLIS)));
  }

  public void goDown(Duration time) {
    world.note("archive", "is down for " + time);
    downUntilNanos = world.nowNanos() + time.toNanos();
  }

  /** The object with this entry is gone. */
  public void lose(long index) {
    lostIndex = index;
  }

  public long bodiesRead() {
    return bodiesRead;
  }

  long endIndex() {
    return endIndex;
  }

  Optional<String> failure() {
    return world.nowNanos() < downUntilNanos ? Optional.of("the store is down") : Optional.empty();
  }

  Optional<String> damage(long index) {
    return index == lostIndex ? Optional.of("the object is missing") : Optional.empty();
  }

  /** Begins a fetch if the entry is not cached. */
  boolean hasFetched(String replica, long index) {
    var read = new Read(replica, index);
    long now = world.nowNanos();
    Long arrival = fetches.get(read);
    if (arrival != null && now <= arrival + CACHED.toNanos()) {
      bodiesRead += now >= arrival ? 1 : 0;
      return now >= arrival;
    }
    if (failure().isEmpty() && index != lostIndex) {
      fetches.put(read, now + 1 + world.upToMillis(FETCH_MILLIS));
    }
    return false;
  }
}
