package io.keelmq.bench.growth;

import io.keelmq.bench.load.Fill;
import io.keelmq.client.KeelClient;
import io.keelmq.common.Json;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.ScratchCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures how the throughput of one producer grows with the number of broker groups, each on three
 * brokers of its own. The disk of each broker has a fixed speed, far below that of this machine, so
 * that the brokers behave like machines with a disk each. All clusters run at the same time, and
 * are measured in turn.
 */
@Command(
    name = "scaling",
    showDefaultValues = true,
    description = "Throughput with 1, 2 and 4 broker groups on brokers of their own, as JSON.")
public final class ScalingBench implements Callable<Integer> {

  private static final String TOPIC = "scaling";
  private static final int BROKERS_PER_GROUP = 3;
  private static final int QUEUES_PER_GROUP = 4;
  private static final int MAX_IN_FLIGHT = 8_192;
  private static final Duration DEADLINE = Duration.ofMinutes(5);

  @Option(
      names = "--groups",
      split = ",",
      defaultValue = "1,2,4",
      description = "Numbers of broker groups.")
  List<Integer> groups;

  @Option(
      names = "--disk-kib",
      defaultValue = "2048",
      description = "What a broker's disk writes in a second, KiB.")
  int diskKib;

  @Option(names = "--body", defaultValue = "1024", description = "Bytes of a message.")
  int bodyBytes;

  @Option(
      names = "--seconds",
      defaultValue = "10",
      description = "About how long one measurement takes.")
  int seconds;

  @Option(names = "--rounds", defaultValue = "3")
  int rounds;

  private final List<ScratchCluster> clusters = new ArrayList<>();

  @Override
  public Integer call() {
    try {
      for (int count : groups) {
        clusters.add(start(count));
        System.err.println(count + " groups are ready");
      }
      for (int round = 0; round <= rounds; round++) {
        for (int i = 0; i < groups.size(); i++) {
          double perSecond = measure(clusters.get(i).cluster(), groups.get(i));
          // The first round warms up.
          if (round > 0) {
            System.out.println(
                new Json()
                    .put("groups", groups.get(i))
                    .put("round", round)
                    .put("messages_per_second", perSecond));
          }
        }
      }
      return 0;
    } finally {
      clusters.forEach(ScratchCluster::close);
    }
  }

  private ScratchCluster start(int count) {
    List<String> slow = List.of("-D" + SlowDisk.BYTES_PER_SECOND + "=" + diskKib * 1_024L);
    ScratchCluster scratch =
        ScratchCluster.create(
            (ClusterOptions standard) ->
                standard
                    .withBrokers(count * BROKERS_PER_GROUP)
                    .withBrokerJvm(slow)
                    .withBrokerMain(SlowDisk.class));
    scratch.cluster().start(count, DEADLINE);
    try (var client = KeelClient.connect(scratch.cluster().endpoints())) {
      client.admin().createTopic(TOPIC, count * QUEUES_PER_GROUP);
    }
    return scratch;
  }

  /** Returns messages per second, each stored by three brokers. */
  private double measure(LocalCluster cluster, int count) {
    long messages = (long) count * seconds * diskKib * 1_024 / bodyBytes;
    try (var client = KeelClient.connect(cluster.endpoints())) {
      long nanos =
          new Fill(TOPIC, new byte[bodyBytes], MAX_IN_FLIGHT, DEADLINE).send(client, messages);
      return messages / (nanos / 1e9);
    }
  }
}
