package io.keelmq.client.doctor;

import io.keelmq.client.ClusterStatus;
import io.keelmq.v1.LimitUse;
import io.keelmq.v1.ReplicaStatus;
import java.util.LinkedHashMap;
import java.util.List;

/**
 * A limit with its use. Immutable.
 *
 * @param scope the broker group that has it, or the node for a limit of a broker
 */
public record ReportedLimit(String scope, LimitUse use) {

  /** Each limit once, although all replicas of a broker report those of the broker. */
  public static List<ReportedLimit> of(ClusterStatus cluster) {
    var limits = new LinkedHashMap<List<String>, ReportedLimit>();
    for (ClusterStatus.GroupState group : cluster.groups()) {
      for (ClusterStatus.ReplicaState replica : group.replicas()) {
        for (LimitUse use : replica.status().map(ReplicaStatus::getLimitsList).orElse(List.of())) {
          String scope =
              use.getOfBroker() ? replica.route().getNode() : group.route().getBrokerGroup();
          limits.putIfAbsent(List.of(scope, use.getName()), new ReportedLimit(scope, use));
        }
      }
    }
    return List.copyOf(limits.values());
  }

  /** Rounded down. */
  public long percent() {
    return use.getUsed() * 100 / Math.max(1, use.getLimit());
  }
}
