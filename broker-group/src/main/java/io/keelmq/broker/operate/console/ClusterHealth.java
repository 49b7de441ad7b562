package io.keelmq.broker.operate.console;

import io.keelmq.client.ClusterStatus;
import io.keelmq.client.KeelClient;
import io.keelmq.client.doctor.Examination;
import io.keelmq.client.doctor.NetworkProbe;
import io.keelmq.v1.GroupReplica;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Supplier;

/** The findings of {@code keelmq doctor}, and the state of all replicas. Thread-safe; it blocks. */
final class ClusterHealth {

  /** An examination reads the metrics of all brokers, so open pages share it. */
  private static final long EXAMINATION_MILLIS = 2_000;

  private final Supplier<KeelClient> client;
  private final InstantSource wall;

  // Guarded by this.
  private Examination examination;
  private long examinedMillis;

  ClusterHealth(Supplier<KeelClient> client, InstantSource wall) {
    this.client = client;
    this.wall = wall;
  }

  Map<String, Object> now() {
    Examination now = examine();
    ClusterStatus status = now.observation().status();
    var replicas = new ArrayList<Map<String, Object>>();
    for (ClusterStatus.GroupState group : status.groups()) {
      var missing = new TreeSet<>(group.members().stream().map(GroupReplica::getNode).toList());
      for (ClusterStatus.ReplicaState replica : group.replicas()) {
        missing.remove(replica.route().getNode());
        var row = new HashMap<>(row(group, replica.route().getNode()));
        replica.status().ifPresent(its -> row.put("status", its));
        Optional.ofNullable(now.observation().pages().get(replica.route().getOpsAddress()))
            .ifPresent(
                page -> page.diskFreeBytes().ifPresent(bytes -> row.put("diskFreeBytes", bytes)));
        replicas.add(row);
      }
      missing.forEach(node -> replicas.add(row(group, node)));
    }
    return Map.of(
        "findings",
        now.findings(),
        "replicas",
        replicas,
        "nameServers",
        status.nameServers().stream()
            .map(each -> Map.of("address", each.address(), "reachable", each.reachable()))
            .toList());
  }

  private static Map<String, Object> row(ClusterStatus.GroupState group, String node) {
    return Map.of("group", group.route().getBrokerGroup(), "node", node);
  }

  private synchronized Examination examine() {
    if (examination == null || Math.abs(wall.millis() - examinedMillis) > EXAMINATION_MILLIS) {
      examination = Examination.once(new NetworkProbe(client.get(), wall));
      examinedMillis = wall.millis();
    }
    return examination;
  }
}
