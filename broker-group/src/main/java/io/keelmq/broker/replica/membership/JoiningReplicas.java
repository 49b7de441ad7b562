package io.keelmq.broker.replica.membership;

import io.keelmq.broker.replica.membership.MembershipPlanner.Heard;
import io.keelmq.v1.JoinReplicaRequest;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The latest reports of joining replicas to this leader, and whether each of them keeps up. Lost
 * with leadership, and received again within a second. Owned by the timer.
 */
final class JoiningReplicas {

  /** A replica without a report for this long does not run, or cannot reach the leader. */
  private static final long HEARD_MILLIS = 5_000;

  /**
   * @param targetIndex the committed index at the time of the report; a replica that has stored it
   *     by its next report keeps up
   */
  private record LastReport(
      int incarnation,
      long durableIndex,
      long targetIndex,
      boolean caughtUp,
      boolean startedAsLearner,
      long nanos) {}

  private final LongSupplier nanos;
  private final Map<String, LastReport> reports = new HashMap<>();

  JoiningReplicas(LongSupplier nanos) {
    this.nanos = nanos;
  }

  void clear() {
    reports.clear();
  }

  void hear(JoinReplicaRequest arrival, long committedIndex) {
    LastReport before = reports.get(arrival.getNode());
    boolean same = before != null && before.incarnation() == arrival.getIncarnation();
    boolean caughtUp =
        same && before.targetIndex() > 0 && arrival.getDurableIndex() >= before.targetIndex();
    reports.put(
        arrival.getNode(),
        new LastReport(
            arrival.getIncarnation(),
            arrival.getDurableIndex(),
            committedIndex,
            caughtUp,
            arrival.getStartedAsLearner(),
            nanos.getAsLong()));
  }

  /** The replicas that reported recently, by node. */
  Map<String, Heard> heard() {
    long oldest = nanos.getAsLong() - TimeUnit.MILLISECONDS.toNanos(HEARD_MILLIS);
    var heard = new HashMap<String, Heard>();
    reports.forEach((name, latest) -> {
      if (latest.nanos() - oldest >= 0) {
        heard.put(name, new Heard(latest.incarnation(), latest.caughtUp()));
      }
    });
    return heard;
  }

  /** 0 if this incarnation has sent no report. */
  long durableIndex(String node, int incarnation) {
    return Optional.ofNullable(reports.get(node))
        .filter(latest -> latest.incarnation() == incarnation)
        .map(LastReport::durableIndex)
        .orElse(0L);
  }

  boolean startedAsLearner(String node) {
    return Optional.ofNullable(reports.get(node)).filter(LastReport::startedAsLearner).isPresent();
  }
}
