package io.keelmq.broker.console;

import io.keelmq.edge.Users;
import java.net.InetAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;

/** The sessions of the console. They end with the process. Thread-safe. */
final class Logins {
  static final Duration SESSION = Duration.ofHours(12);
  static final int MAX_FAILURES = 10;
  static final Duration FAILURES_COUNT_FOR = Duration.ofMinutes(1);

  /** Of sessions, and of addresses with failures. The oldest goes first. */
  private static final int MAX_ENTRIES = 1_000;

  private static final int TOKEN_BYTES = 32;

  private record Session(String user, long sinceNanos) {}

  private record Failures(int count, long sinceNanos) {}

  private final Users users;
  private final LongSupplier nanos;
  private final SecureRandom random = new SecureRandom();
  private final Map<String, Session> sessions = new LinkedHashMap<>();
  private final Map<InetAddress, Failures> failures = new LinkedHashMap<>();

  Logins(Users users, LongSupplier nanos) {
    this.users = users;
    this.nanos = nanos;
  }

  /** Returns the token of a new session. */
  synchronized String open(String user, String secret, InetAddress from) {
    long now = nanos.getAsLong();
    failures.values().removeIf(old -> now - old.sinceNanos() >= FAILURES_COUNT_FOR.toNanos());
    Failures failed = failures.getOrDefault(from, new Failures(0, now));
    if (failed.count() >= MAX_FAILURES) {
      throw new HttpRefusal(429, "Too many logins have failed. Try again in a minute.");
    }
    if (!users.hasSecret(user, secret)) {
      put(failures, from, new Failures(failed.count() + 1, failed.sinceNanos()));
      throw new HttpRefusal(403, "The access key or the secret is wrong.");
    }
    var bytes = new byte[TOKEN_BYTES];
    random.nextBytes(bytes);
    String token = HexFormat.of().formatHex(bytes);
    put(sessions, token, new Session(user, now));
    return token;
  }

  synchronized Optional<String> userOf(String token) {
    return Optional.ofNullable(sessions.get(token))
        .filter(session -> nanos.getAsLong() - session.sinceNanos() < SESSION.toNanos())
        .map(Session::user);
  }

  synchronized void close(String token) {
    sessions.remove(token);
  }

  private static <K, V> void put(Map<K, V> entries, K key, V value) {
    entries.put(key, value);
    if (entries.size() > MAX_ENTRIES) {
      entries.remove(entries.keySet().iterator().next());
    }
  }
}
