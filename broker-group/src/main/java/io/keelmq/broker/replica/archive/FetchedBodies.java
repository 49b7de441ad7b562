package io.keelmq.broker.replica.archive;

import io.keelmq.broker.state.model.BodyAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * Keeps fetched bodies until their readers try again. Many readers push each other's chunks out of
 * the reader's cache, and without this none of them might ever find its body. Thread-safe.
 */
final class FetchedBodies {
  /** A single body may be larger. */
  static final long MAX_BYTES = 4L << 20;

  /** Longer than the pauses of readers. */
  static final Duration KEEP = Duration.ofSeconds(2);

  private static final int BYTES_OF_ENTRY = 256;

  record Key(String object, BodyAddress address, int bytes) {}

  private record Arrival(ByteBuffer body, long nanos, AtomicBoolean isTaken) {}

  private final LongSupplier nanos;
  private final Map<Key, Arrival> bodies = new HashMap<>();
  private long bytes;

  FetchedBodies(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /** Drops the body if those that came earlier need the space. */
  synchronized void offer(Key key, ByteBuffer body) {
    long now = nanos.getAsLong();
    if (bodies.containsKey(key)) {
      return;
    }
    if (bytes + sizeOf(key) > MAX_BYTES) {
      bodies.values().removeIf(old -> old.isTaken().get() || now - old.nanos() > KEEP.toNanos());
      bytes = bodies.keySet().stream().mapToLong(FetchedBodies::sizeOf).sum();
    }
    if (bytes == 0 || bytes + sizeOf(key) <= MAX_BYTES) {
      // A copy, because a slice would keep its whole block.
      ByteBuffer copy = ByteBuffer.allocate(key.bytes()).put(body.duplicate()).flip();
      bodies.put(key, new Arrival(copy, now, new AtomicBoolean()));
      bytes += sizeOf(key);
    }
  }

  /** The body stays until its space is needed: a delivery reads it before and after its grant. */
  synchronized Optional<ByteBuffer> take(Key key) {
    Optional<Arrival> found = Optional.ofNullable(bodies.get(key));
    found.ifPresent(arrival -> arrival.isTaken().set(true));
    return found.map(arrival -> arrival.body().slice());
  }

  private static long sizeOf(Key key) {
    return (long) BYTES_OF_ENTRY + key.bytes();
  }
}
