package io.keelmq.rocketmq;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Counts how often a client gets the same route within seconds. Java's SDK retries a failed start,
 * by default up to three attempts in all, and uses the same telemetry stream each time. If a broker
 * has ended that stream with a reason, the SDK reports only the error of the last attempt: that the
 * stream has ended. With other addresses it opens another stream, and reports the reason.
 *
 * <p>Thread-safe: the lock guards the map.
 */
public final class RepeatedRoutes {

  /** Less than the 10 s after which a running client refreshes its routes. */
  static final long WITHIN_MILLIS = 5_000;

  /** Above this number, the oldest entry is removed. */
  static final int MAX_ROUTES = 10_000;

  /** Programs can configure more than three attempts. */
  private static final int MAX_REPEATS = 9;

  private record Key(String clientId, String topic) {}

  private record Given(long sinceMillis, int repeats) {}

  private final LongSupplier clockMillis;
  private final Map<Key, Given> routes = new LinkedHashMap<>();

  /**
   * @param clockMillis a monotonic clock of any origin
   */
  public RepeatedRoutes(LongSupplier clockMillis) {
    this.clockMillis = clockMillis;
  }

  /** Counts a route sent to a client. Returns 0 the first time, and for other SDKs. */
  public int next(Caller caller, String topic) {
    if (caller.sdk() != Sdk.JAVA) {
      return 0;
    }
    var key = new Key(caller.clientId(), topic);
    long nowMillis = clockMillis.getAsLong();
    synchronized (routes) {
      Given before = routes.remove(key);
      Given now =
          before == null || nowMillis - before.sinceMillis() > WITHIN_MILLIS
              ? new Given(nowMillis, 0)
              : new Given(before.sinceMillis(), Math.min(MAX_REPEATS, before.repeats() + 1));
      routes.put(key, now);
      if (routes.size() > MAX_ROUTES) {
        routes.remove(routes.keySet().iterator().next());
      }
      return now.repeats();
    }
  }
}
