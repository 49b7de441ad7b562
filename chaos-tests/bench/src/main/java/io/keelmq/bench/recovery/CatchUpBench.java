package io.keelmq.bench.recovery;

import io.keelmq.bench.load.ClusterBench;
import io.keelmq.bench.load.Fill;
import io.keelmq.bench.load.Pauses;
import io.keelmq.bench.load.Receipts;
import io.keelmq.client.KeelClient;
import io.keelmq.client.cli.bench.LoadRun;
import io.keelmq.common.Json;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.OpsProbe;
import io.keelmq.local.ReplicaConnection;
import io.keelmq.local.Seed;
import io.keelmq.local.Waiting;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures how replicas catch up with a group whose log Raft has truncated at the start: a follower
 * that was down for the last third of the log, one that was wiped, and a new fourth member. A
 * producer sends at a fixed rate meanwhile. Then measures how long brokers with that log take to
 * start.
 */
@Command(
    name = "catch-up",
    showDefaultValues = true,
    description = "Time that replicas need to catch up after the log has been truncated, as JSON.")
public final class CatchUpBench extends ClusterBench {

  private static final String FILL = "fill";
  private static final String STEADY = "steady";
  private static final int FILL_BODY_BYTES = 4096;
  private static final int FILL_IN_FLIGHT = 1_024;
  private static final Duration DEADLINE = Duration.ofMinutes(15);
  private static final Duration GRACEFUL = Duration.ofSeconds(30);

  @Option(names = "--log-mib", defaultValue = "2048", description = "Size of the log, MiB.")
  long logMib;

  @Option(names = "--segment-mib", defaultValue = "256", description = "Size of its segments, MiB.")
  long segmentMib;

  @Option(
      names = "--rate",
      defaultValue = "500",
      description = "Messages per second during the measurement.")
  int rate;

  @Option(names = "--body", defaultValue = "1024", description = "Bytes of each of these messages.")
  int bodyBytes;

  @Option(
      names = "--before-seconds",
      defaultValue = "10",
      description = "How long to measure the load without a returning replica.")
  int beforeSeconds;

  @Option(names = "--seed", defaultValue = "1")
  long seed;

  @Override
  protected ClusterOptions options(ClusterOptions standard) {
    return standard.withBrokerSettings(Map.of("log.segment.bytes", segmentMib + "MiB"));
  }

  @Override
  protected Json measure(LocalCluster cluster, KeelClient client) {
    client.admin().createTopic(FILL, 4);
    client.admin().createTopic(STEADY, 4);
    Node away = cluster.followers().get(0);
    long fillNanos = fill(client, logMib * 2 / 3);
    cluster.stopNode(away, GRACEFUL);
    fillNanos += fill(client, logMib - logMib * 2 / 3);
    long snapshotMillis = 0;
    for (Node node : cluster.brokers()) {
      if (!node.equals(away)) {
        snapshotMillis = Math.max(snapshotMillis, snapshotTwice(node, client));
      }
    }
    System.err.println("filled");
    var json =
        new Json()
            .put("log_mib", logMib)
            .put("segment_mib", segmentMib)
            .put("messages_per_second", rate)
            .put("body_bytes", bodyBytes)
            .put("seed", seed)
            .put("fill_mib_per_second", logMib / (fillNanos / 1e9))
            .put("longest_snapshot_ms", snapshotMillis);
    var receipts = new Receipts();
    try (LoadRun load = receipts.steadyLoad(client, STEADY, rate, bodyBytes, new Seed(seed))) {
      load.start(Long.MAX_VALUE);
      json.put(
          "away_for_the_last_third",
          meanwhile(
              receipts,
              away,
              () -> {
                cluster.startNode(away);
                awaitInSync(cluster, away);
              }));
      Node wiped =
          cluster.followers().stream().filter(node -> !node.equals(away)).findFirst().orElseThrow();
      json.put(
          "wiped",
          meanwhile(
              receipts,
              wiped,
              () -> {
                cluster.wipe(wiped, Duration.ZERO);
                cluster.awaitVoter(wiped, DEADLINE);
              }));
      Node added = cluster.addNode();
      json.put(
          "added",
          meanwhile(
              receipts,
              added,
              () -> {
                client
                    .admin()
                    .addReplica(
                        "", added.id(), added.raft().toString(), added.client().toString(), false);
                cluster.startNode(added);
                cluster.awaitVoter(added, DEADLINE);
              }));
      json.put("failed_sends", load.failed());
      load.drain(Receipts.TIMEOUT.toNanos());
    }
    Node follower = cluster.followers().get(0);
    json.put("follower_after_kill_ms", restart(cluster, follower, cluster::kill));
    json.put(
        "follower_after_stop_ms",
        restart(cluster, follower, node -> cluster.stopNode(node, GRACEFUL)));
    return json.put("leader_after_kill_ms", restart(cluster, cluster.leader(), cluster::kill));
  }

  private long fill(KeelClient client, long mib) {
    var body = new byte[FILL_BODY_BYTES];
    new Seed(seed).random().nextBytes(body);
    return new Fill(FILL, body, FILL_IN_FLIGHT, DEADLINE)
        .send(client, (mib << 20) / FILL_BODY_BYTES);
  }

  /** After the second snapshot, Raft drops the log before the first. */
  private long snapshotTwice(Node node, KeelClient client) {
    try (var replica = new ReplicaConnection(node)) {
      long first = snapshotMillis(replica);
      long before = replica.status().getAppliedIndex();
      fill(client, 1);
      if (!Waiting.until(DEADLINE, () -> replica.status().getAppliedIndex() > before)) {
        throw new ClusterFailure(node.id() + " does not apply entries");
      }
      return Math.max(first, snapshotMillis(replica));
    }
  }

  private static long snapshotMillis(ReplicaConnection replica) {
    long began = System.nanoTime();
    replica.takeSnapshot();
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
  }

  /** Waits until the node has applied everything that was committed shortly before. */
  private static void awaitInSync(LocalCluster cluster, Node node) {
    cluster.awaitReady(List.of(node), DEADLINE);
    try (var replica = new ReplicaConnection(node);
        var leader = new ReplicaConnection(cluster.leader())) {
      boolean inSync =
          Waiting.until(
              DEADLINE,
              () -> {
                long committed = leader.status().getCommittedIndex();
                return replica.status().getAppliedIndex() >= committed;
              });
      if (!inSync) {
        throw new ClusterFailure(ClusterFailure.Kind.UNAVAILABLE, node.id() + " is not in sync");
      }
    }
  }

  private Json meanwhile(Receipts receipts, Node node, Runnable comesBack) {
    long alone = System.nanoTime();
    Waiting.pause(Duration.ofSeconds(beforeSeconds));
    long began = System.nanoTime();
    comesBack.run();
    long ended = System.nanoTime();
    // Sends at the end count only if they have been answered.
    Waiting.pause(Duration.ofSeconds(2));
    List<Long> before = receipts.tookNanos(alone, began);
    List<Long> during = receipts.tookNanos(began, ended);
    double seconds = (ended - began) / 1e9;
    double copied = OpsProbe.metric(node, "keelmq_snapshot_copied_bytes_total");
    double skippedSegments = OpsProbe.metric(node, "keelmq_snapshot_skipped_segments_total");
    double copiedSegments = OpsProbe.metric(node, "keelmq_snapshot_copied_segments_total");
    System.err.println("%s has caught up after %.1f s".formatted(node.id(), seconds));
    return new Json()
        .put("seconds", seconds)
        .put("installs", (long) OpsProbe.metric(node, "keelmq_snapshot_installs_total"))
        .put("copied_mib", copied / (1 << 20))
        .put("copied_mib_per_second", copied / (1 << 20) / seconds)
        .put("segments_skipped", (long) skippedSegments)
        .put("segments_copied", (long) copiedSegments)
        .put(
            "share_of_segments_skipped",
            skippedSegments / Math.max(1, skippedSegments + copiedSegments))
        .put("sends_before", before.size())
        .put("sends_meanwhile", during.size())
        .put("p50_before_ms", millis(before, 0.5))
        .put("p99_before_ms", millis(before, 0.99))
        .put("p50_meanwhile_ms", millis(during, 0.5))
        .put("p99_meanwhile_ms", millis(during, 0.99))
        .put("p99_ratio", millis(during, 0.99) / millis(before, 0.99));
  }

  private static double millis(List<Long> nanos, double quantile) {
    return Pauses.millis(Pauses.quantile(nanos, quantile));
  }
}
