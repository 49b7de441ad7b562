package io.keelmq.bench.growth;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.keelmq.client.KeelClient;
import io.keelmq.common.Json;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.ScratchCluster;
import io.keelmq.local.wire.SdkCalls;
import io.keelmq.rocketmq.v2.Code;
import io.keelmq.rocketmq.v2.Status;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures three brokers with many topics, each spread over all broker groups: the time to create
 * them one after the other, the time until a killed broker is ready again, and the time in which a
 * name server answers an SDK's query for a route.
 */
@Command(
    name = "many-topics",
    showDefaultValues = true,
    description = "Creation, restart and route queries with many topics, as JSON.")
public final class ManyTopicsBench implements Callable<Integer> {

  private static final Duration DEADLINE = Duration.ofMinutes(2);

  /** Rounds of queries before the measured one. */
  private static final int WARM_UP_ROUNDS = 5;

  @Option(names = "--topics", defaultValue = "1000")
  int topics;

  @Option(names = "--groups", defaultValue = "4")
  int groups;

  @Option(names = "--queues", defaultValue = "8", description = "Of each topic.")
  int queues;

  @Override
  public Integer call() {
    try (var scratch = ScratchCluster.create(UnaryOperator.identity())) {
      scratch.cluster().start(groups, DEADLINE);
      System.out.println(create(scratch.cluster()));
      System.out.println(restart(scratch.cluster()));
      System.out.println(queryRoutes(scratch.cluster().nameServers().get(0)));
      return 0;
    }
  }

  private Json create(LocalCluster cluster) {
    try (var client = KeelClient.connect(cluster.endpoints())) {
      double brokers = cpuSeconds(cluster, cluster.brokers());
      double nameServers = cpuSeconds(cluster, cluster.nameServers());
      long began = System.nanoTime();
      for (int i = 0; i < topics; i++) {
        client.admin().createTopic(topic(i), queues);
      }
      return new Json()
          .put("create_seconds", (System.nanoTime() - began) / 1e9)
          .put("brokers_cpu_seconds", cpuSeconds(cluster, cluster.brokers()) - brokers)
          .put(
              "name_servers_cpu_seconds", cpuSeconds(cluster, cluster.nameServers()) - nameServers);
    }
  }

  private static Json restart(LocalCluster cluster) {
    Node broker = cluster.leader();
    cluster.kill(broker);
    long began = System.nanoTime();
    cluster.startNode(broker);
    cluster.awaitReady(List.of(broker), DEADLINE);
    return new Json()
        .put("restart_seconds", (System.nanoTime() - began) / 1e9)
        .put("cpu_seconds", cpuSeconds(cluster, List.of(broker)));
  }

  private Json queryRoutes(Node nameServer) {
    ManagedChannel channel =
        Grpc.newChannelBuilder(nameServer.client().toString(), InsecureChannelCredentials.create())
            .build();
    try {
      var millis = new double[topics];
      for (int round = 0; round <= WARM_UP_ROUNDS; round++) {
        Arrays.setAll(millis, i -> queryMillis(channel, topic(i)));
      }
      Arrays.sort(millis);
      return new Json()
          .put("route_p50_millis", millis[topics / 2])
          .put("route_p99_millis", millis[topics * 99 / 100]);
    } finally {
      channel.shutdownNow();
    }
  }

  private static double queryMillis(ManagedChannel channel, String topic) {
    long began = System.nanoTime();
    Status status = SdkCalls.queryRoute(channel, topic, DEADLINE);
    if (status.getCode() != Code.OK) {
      throw new ClusterFailure("no route for " + topic + ": " + status.getMessage());
    }
    return (System.nanoTime() - began) / 1e6;
  }

  private static double cpuSeconds(LocalCluster cluster, List<Node> nodes) {
    return nodes.stream().map(cluster::cpuTime).mapToLong(Duration::toMillis).sum() / 1e3;
  }

  private static String topic(int number) {
    return "topic-" + number;
  }
}
