package io.keelmq.nameserver;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/**
 * Decides which voters of a group the routes for SDKs leave out. Owned by {@link
 * RegisteredBrokerGroup}.
 *
 * <p>A voter that returns stays out for as long again as it was silent. SDKs keep the connections
 * of their earlier route, and would use them again before TCP's next retransmission has revived or
 * ended them.
 *
 * <p>If the name server's own network fails, it loses the voters one after the other, and they
 * return in the same way. Neither the first to go nor the last to return is left out: a route
 * without it has no lanes, and SDKs would keep that route for 30 s.
 */
final class SilentVoters {

  /** TCP's longest pause between two retransmissions. */
  private static final long LONGEST_PAUSE_MILLIS = 120_000;

  private record Silence(long sinceMillis, long outUntilMillis) {}

  private final long expiryMillis;
  private final Map<String, Silence> silences = new HashMap<>();

  /** The voters have until then to connect, after the name server's start or its own outage. */
  private long reportsDueMillis;

  /**
   * @param expiryMillis how long a voter has been silent when that is noticed
   */
  SilentVoters(long expiryMillis, long nowMillis) {
    this.expiryMillis = expiryMillis;
    this.reportsDueMillis = nowMillis + expiryMillis;
  }

  /** Extends the time to connect by a pause of this name server. */
  void skip(long pauseMillis) {
    reportsDueMillis += pauseMillis;
  }

  /**
   * Returns the voters to leave out, sorted. They are always a minority.
   *
   * @param silent those of the voters that are silent now
   * @param late how many other voters have missed reports, but do not count as silent yet
   */
  List<String> update(
      Collection<String> voters, Collection<String> silent, long late, long nowMillis) {
    silences
        .entrySet()
        .removeIf(entry ->
            !voters.contains(entry.getKey())
                || (!silent.contains(entry.getKey())
                    && entry.getValue().outUntilMillis() <= nowMillis));
    if (2 * silent.size() >= voters.size()) {
      // The fault is more likely in the network of this name server.
      silences.clear();
      reportsDueMillis = nowMillis + expiryMillis;
      return List.of();
    }
    boolean isInDoubt = nowMillis < reportsDueMillis || 2 * (silent.size() + late) >= voters.size();
    for (String node : silent) {
      Silence known = silences.get(node);
      if (known == null && isInDoubt) {
        continue;
      }
      long since = known == null ? nowMillis - expiryMillis : known.sinceMillis();
      silences.put(
          node, new Silence(since, nowMillis + Math.min(LONGEST_PAUSE_MILLIS, nowMillis - since)));
    }
    if (2 * silences.size() >= voters.size()) {
      silences.keySet().retainAll(silent);
    }
    return List.copyOf(new TreeSet<>(silences.keySet()));
  }
}
