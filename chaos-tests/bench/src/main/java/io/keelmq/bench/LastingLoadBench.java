package io.keelmq.bench;

import io.keelmq.bench.load.Fill;
import io.keelmq.bench.load.MachineLoad;
import io.keelmq.client.KeelClient;
import io.keelmq.common.Json;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.ProcessStatus;
import io.keelmq.local.ScratchCluster;
import io.keelmq.v1.ReplicaStatus;
import io.keelmq.v1.TopicType;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Keeps one broker group under full load, and counts its elections. The exit code is 1 if there was
 * an election, or if a send failed. Needs Linux.
 */
@Command(
    name = "lasting-load",
    showDefaultValues = true,
    description = "Elections, lag and memory under full load, as a line of JSON for each minute.")
public final class LastingLoadBench implements Callable<Integer> {
  private static final String TOPIC = "bench";
  private static final int BODY_BYTES = 1_024;
  private static final int IN_FLIGHT = 20_000;
  private static final int MESSAGES_PER_STEP = 200_000;
  private static final Duration RETENTION = Duration.ofSeconds(10);
  private static final Duration DEADLINE = Duration.ofMinutes(2);

  @Option(names = "--minutes", description = "Length of the load.")
  int minutes = 60;

  @Option(names = "--set", paramLabel = "KEY=VALUE", description = "A setting of the brokers.")
  Map<String, String> settings = Map.of();

  @Override
  public Integer call() throws IOException {
    try (var scratch = ScratchCluster.create(options -> options.withBrokerSettings(settings))) {
      LocalCluster cluster = scratch.cluster();
      cluster.start(DEADLINE);
      try (var client = KeelClient.connect(cluster.endpoints())) {
        client.admin().createTopic(TOPIC, TopicType.NORMAL, 4, RETENTION);
        return elections(cluster, client) == 0 ? 0 : 1;
      }
    }
  }

  private long elections(LocalCluster cluster, KeelClient client) throws IOException {
    var fill = new Fill(TOPIC, new byte[BODY_BYTES], IN_FLIGHT, DEADLINE);
    long firstTerm = term(replicas(cluster, client));
    long elections = 0;
    long began = System.nanoTime();
    for (int minute = 1; minute <= minutes; minute++) {
      MachineLoad before = MachineLoad.now();
      long messages = 0;
      long nanos = 0;
      do {
        nanos += fill.send(client, MESSAGES_PER_STEP);
        messages += MESSAGES_PER_STEP;
      } while (System.nanoTime() - began < TimeUnit.MINUTES.toNanos(minute));
      List<ReplicaStatus> replicas = replicas(cluster, client);
      LongSummaryStatistics applied =
          replicas.stream().mapToLong(ReplicaStatus::getAppliedIndex).summaryStatistics();
      elections = term(replicas) - firstTerm;
      System.out.println(
          new Json()
              .put("minute", minute)
              .put("messages", messages)
              .put("messages_per_second", Math.round(messages * 1e9 / nanos))
              .put("elections", elections)
              .put("lag_entries", applied.getMax() - applied.getMin())
              .put("peak_resident_mib", peakResidentMib(cluster))
              .put("free_disk_gib", Files.getFileStore(cluster.dir()).getUsableSpace() >> 30)
              .put("machine", MachineLoad.now().since(before)));
    }
    return elections;
  }

  private static List<ReplicaStatus> replicas(LocalCluster cluster, KeelClient client) {
    return cluster.brokers().stream()
        .flatMap(broker -> client.admin().replicaStatus(broker.client().toString()).stream())
        .toList();
  }

  private static long term(List<ReplicaStatus> replicas) {
    return replicas.stream().mapToLong(ReplicaStatus::getTerm).max().orElseThrow();
  }

  private static long peakResidentMib(LocalCluster cluster) {
    return cluster.brokers().stream()
        .mapToLong(broker -> ProcessStatus.peakResidentBytes(cluster.pid(broker)).orElse(0) >> 20)
        .max()
        .orElseThrow();
  }
}
