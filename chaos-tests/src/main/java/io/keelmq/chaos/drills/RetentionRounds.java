package io.keelmq.chaos.drills;

import io.keelmq.chaos.report.Part;
import io.keelmq.chaos.report.Progress;
import io.keelmq.chaos.retention.RetentionRun;
import io.keelmq.chaos.run.ChaosOptions;
import io.keelmq.chaos.run.ChaosPlan;
import io.keelmq.chaos.run.ChaosResult;
import io.keelmq.chaos.run.ChaosRun;
import io.keelmq.chaos.run.Fault;
import io.keelmq.chaos.workload.WorkloadOptions;
import io.keelmq.common.Json;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/**
 * Two topics in one broker group: an archive, which keeps its few messages for 30 days, and ticks,
 * whose short retention stands for an hour. Leaders are killed meanwhile. No message of the archive
 * may be lost, and no tick before its time. The disk use must depend on what is retained, not on
 * what was written.
 */
final class RetentionRounds {

  private static final Duration KEPT = Duration.ofDays(30);
  private static final int LEAST_RETENTIONS = 4;
  private static final int TICK_PRODUCERS = 2;
  private static final int QUEUES = 4;

  private static final int BODY_BYTES = 2_048;
  private static final int ARCHIVE_PERCENT = 5;

  /** By default, a replica takes at most one snapshot a minute. */
  private static final int SNAPSHOT_SECONDS = 10;

  private final Seed seed;
  private final long seconds;
  private final int kills;
  private final int retentionSeconds;
  private final int rate;

  /** Null before the load begins. */
  private RetentionRun retention;

  RetentionRounds(ChaosOptions shared, Drills own) {
    this.seed = shared.seed();
    this.seconds = shared.time().orElse(Duration.ofMinutes(5)).toSeconds();
    this.kills = shared.fixedRounds(1);
    this.retentionSeconds = own.retentionSeconds;
    this.rate = own.rate.orElse(400);
  }

  private static ClusterOptions cluster(Path dir, Seed seed) {
    return ClusterOptions.onFreePorts(dir, seed)
        .withBrokerSettings(Map.of("log.segment.bytes", "1MiB", "snapshot.bytes", "2MiB"));
  }

  Part run(Progress progress) throws IOException {
    Path dir = Files.createTempDirectory("keelmq-").resolve("retention");
    int archiveRate = Math.max(1, rate * ARCHIVE_PERCENT / 100);
    var ticks = workload(TICK_PRODUCERS, Math.max(1, (rate - archiveRate) / TICK_PRODUCERS));
    var runTrace =
        new RetentionRun.Plan(
            Duration.ofSeconds(seconds),
            kills,
            KEPT,
            Duration.ofSeconds(retentionSeconds),
            ticks,
            BODY_BYTES,
            Duration.ofSeconds(SNAPSHOT_SECONDS));
    var plan =
        new ChaosPlan(
            "retention",
            seed,
            workload(1, archiveRate),
            1,
            kills,
            RetentionRun.PROGRESS,
            RetentionRun.START_DEADLINE);
    ChaosResult result =
        new ChaosRun(cluster(dir, seed), plan)
            .run(
                faults -> {
                  retention = new RetentionRun(runTrace, seed, faults);
                  retention.run(ChaosRun.TOPIC);
                });
    progress.line(result.text());
    return new Part(Fault.RETENTION.label(), result.problems(), json(result));
  }

  void check() {
    long least = (long) LEAST_RETENTIONS * retentionSeconds;
    ChaosOptions.require(
        seconds >= least,
        "--minutes: retention needs at least %d s, %d times --retention, so that messages expire"
            .formatted(least, LEAST_RETENTIONS));
  }

  private WorkloadOptions workload(int producers, int ratePerProducer) {
    return new WorkloadOptions(
        producers, 8, QUEUES, BODY_BYTES, BODY_BYTES, ratePerProducer, 512, RetentionRun.PROGRESS);
  }

  private Json json(ChaosResult result) {
    Json verdict =
        result
            .json(kills)
            .put("seconds_of_load", seconds)
            .put("messages_per_second", rate)
            .put("body_bytes", BODY_BYTES)
            .put("archive_percent", ARCHIVE_PERCENT)
            .put("ticks_retention_seconds", retentionSeconds)
            .put("snapshot_seconds", SNAPSHOT_SECONDS)
            .putTexts("schedule", result.schedule());
    return retention == null ? verdict : retention.into(verdict);
  }
}
