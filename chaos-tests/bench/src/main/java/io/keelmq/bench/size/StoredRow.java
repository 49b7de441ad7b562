package io.keelmq.bench.size;

import io.keelmq.bench.load.Arrivals;
import io.keelmq.bench.load.Requirement;
import io.keelmq.bench.load.Scorecard;
import io.keelmq.bench.load.Sends;
import io.keelmq.bench.load.Stage;
import io.keelmq.bench.load.Usage;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.OpsProbe;
import io.keelmq.local.Waiting;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A store with very many rows: the cost of new messages, freeing space, a restart and a rebuild.
 */
final class StoredRow {

  private static final int SEGMENT_BYTES = 64 << 20;
  static final Map<String, String> SETTINGS =
      Map.of("log.segment.bytes", Integer.toString(SEGMENT_BYTES));

  private static final int MESSAGES = 100_000_000;
  private static final String TOPIC = "stored";
  private static final int OLD_BODY_BYTES = 64 << 10;
  private static final Duration SHORT_RETENTION = Duration.ofSeconds(20);
  private static final Traffic.Load WORK = new Traffic.Load(0, 64, 100);
  private static final Traffic.Load DURING_REBUILD = new Traffic.Load(1_000, 1_000, 100);

  private final Trial trial;
  private final Scorecard card;
  private final LocalCluster cluster;

  StoredRow(Trial trial) {
    this.trial = trial;
    this.card = trial.card();
    this.cluster = trial.cluster();
  }

  void measure() {
    restart();
    work(Stage.EMPTY);
    // Retention frees the oldest segments, so what each stage lets expire is written first.
    var oldIndexes = new EnumMap<Stage, Long>(Stage.class);
    Stage.GROWN.forEach(stage -> oldIndexes.put(stage, writeOld("old-" + stage)));
    trial.createTopic(TOPIC, Duration.ofDays(3));
    int stored = 0;
    for (Stage stage : Stage.GROWN) {
      int size = trial.begin(stage, MESSAGES);
      grow(stored, size);
      stored = size;
      work(stage);
      expire("old-" + stage, oldIndexes.get(stage));
      restart();
      trial.withFollowers("rebuild", () -> rebuild(stage));
    }
  }

  private void restart() {
    Node broker = cluster.followers().stream().findFirst().orElseGet(cluster::leader);
    cluster.kill(broker);
    card.add("restart_seconds", trial.bed().restart(broker), Requirement.timesEmpty(2));
    Usage used = Usage.of(List.of(cluster.pid(broker)));
    card.add("restart_cpu_seconds", used.cpuSeconds());
    card.add("restart_read_bytes", (double) used.bytesRead());
  }

  private void work(Stage stage) {
    try (var traffic = Traffic.start(trial, "work-" + stage, SHORT_RETENTION, WORK)) {
      Waiting.pause(trial.window());
      traffic.reportCost(() -> Waiting.pause(trial.window()));
      traffic.finish("missing_messages");
    }
    trial.reportMemory();
  }

  /** Writes two segments' worth, and returns a log index in a segment that has no other topic. */
  private long writeOld(String topic) {
    trial.createTopic(topic, Duration.ZERO);
    var sends = new Sends(topic, new byte[OLD_BODY_BYTES], 64);
    sends.fill(trial.client(), SEGMENT_BYTES / OLD_BODY_BYTES);
    long index = trial.appliedIndex();
    sends.fill(trial.client(), SEGMENT_BYTES / OLD_BODY_BYTES);
    return index;
  }

  private void grow(int from, int to) {
    var body = new byte[Arrivals.LEAST_BODY_BYTES];
    trial.reportCost(
        "fill",
        trial.cost(() -> trial.fill(from, to, number -> RowFill.run(TOPIC, number, body))),
        to - from);
    trial.settle();
    card.add("disk_mib", trial.diskMib());
    card.add(
        "row_file_bytes_per_message",
        OpsProbe.metric(cluster.leader(), "keelmq_store_file_bytes") / to);
  }

  private void expire(String topic, long index) {
    if (!trial.isOnDisk(index)) {
      card.skip(
          "space_freed_seconds", "the store is so small that its oldest messages were relocated");
      return;
    }
    trial
        .client()
        .admin()
        .alterTopic(topic, OptionalInt.empty(), Optional.of(Duration.ofSeconds(1)));
    card.add(
        "space_freed_seconds",
        trial.secondsUntil(() -> !trial.isOnDisk(index)),
        Requirement.atMost(30));
  }

  private void rebuild(Stage stage) {
    try (var traffic = Traffic.start(trial, "rebuild-" + stage, Duration.ZERO, DURING_REBUILD)) {
      card.add("rebuild_seconds", trial.rebuildSeconds());
      traffic.finish("rebuild_missing_messages");
    }
  }
}
