package io.keelmq.bench.compare;

import io.keelmq.bench.load.ClusterBench;
import io.keelmq.client.KeelClient;
import io.keelmq.local.ClientBootstrap;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.Distribution;
import io.keelmq.local.Forwarder;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.PortPlan;
import io.keelmq.local.Release;
import io.keelmq.local.Seed;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Three brokers of KeelMQ, perhaps a standby, and a name server.
 *
 * @param leader of the warm-up. Only this broker has compiled the code of a leader
 */
record KeelServers(LocalCluster cluster, List<Long> pids, Node leader) implements Servers {

  static KeelServers start(Contender contender, Path folder) {
    Distribution distribution = contender.home().orElseGet(Distribution::find);
    var jvm = new ArrayList<>(contender.jvm());
    jvm.add("-D" + SlowSyncBroker.MILLIS + "=" + contender.syncMillis());
    var options =
        new ClusterOptions(
            folder,
            distribution,
            3,
            1,
            new PortPlan.Free(Seed.fresh().random()),
            contender.settings(),
            jvm,
            Map.of(),
            contender.syncMillis() > 0 ? Optional.of(SlowSyncBroker.class) : Optional.empty());
    var cluster = LocalCluster.create(options, new ClientBootstrap());
    Node first = cluster.brokers().get(0);
    for (Node broker : cluster.brokers()) {
      var settings = new HashMap<>(contender.settings());
      if (contender.roundTripMillis() > 0) {
        settings.put("raft.advertised", relay(broker, contender.roundTripMillis()));
      }
      if (contender.toLeader()) {
        settings.put("client.stable.address", first.client().toString());
      }
      cluster.install(broker, new Release(distribution, settings));
    }
    cluster.start(DEADLINE);
    ClusterBench.awaitNewestLevel(cluster);
    contender
        .standbyMillis()
        .ifPresent(millis -> addStandby(cluster, distribution, contender.settings(), millis));
    return new KeelServers(
        cluster,
        cluster.nodes().stream().map(cluster::pid).toList(),
        contender.toLeader() ? first : cluster.leader());
  }

  /** Puts a relay in front of a broker's Raft port, and returns its address. */
  private static String relay(Node broker, int millis) {
    var relay = Forwarder.open(Node::raftPort, Duration.ofMillis(millis).dividedBy(2));
    relay.leadTo(List.of(broker), any -> true);
    return relay.address();
  }

  private static void addStandby(
      LocalCluster cluster, Distribution distribution, Map<String, String> common, int millis) {
    Node standby = cluster.addNode();
    String raft = relay(standby, millis);
    var settings = new HashMap<>(common);
    settings.put("raft.advertised", raft);
    cluster.install(standby, new Release(distribution, settings));
    cluster.startNode(standby);
    try (var client = KeelClient.connect(cluster.endpoints())) {
      client.admin().addReplica("g0", standby.id(), raft, standby.client().toString(), true);
    }
    cluster.awaitReady(cluster.nodes(), DEADLINE);
  }

  @Override
  public String endpoints() {
    return cluster.endpoints();
  }

  /** Restores the leader first, because the replicas elect one after a suspension. */
  void createTopic(String topic, int queues) {
    cluster.awaitReady(cluster.nodes(), DEADLINE);
    try (var client = KeelClient.connect(endpoints())) {
      if (!leader.equals(cluster.leader())) {
        client.admin().transferLeadership("g0", leader.id());
        cluster.awaitReady(cluster.nodes(), DEADLINE);
      }
      client.admin().createTopic(topic, queues);
    }
  }
}
