package io.keelmq.chaos.drills;

import io.keelmq.bench.load.Arguments;
import io.keelmq.chaos.report.Part;
import io.keelmq.chaos.retention.RetentionRun;
import io.keelmq.chaos.run.ChaosOptions;
import io.keelmq.chaos.run.ChaosResult;
import io.keelmq.chaos.workload.WorkloadOptions;
import io.keelmq.common.Json;
import java.io.IOException;
import java.time.Duration;

/**
 * Two topics in one broker group: an archive, which keeps its few messages for 30 days, and ticks,
 * whose short retention stands for an hour. Leaders are killed meanwhile. No message of the archive
 * may be lost, and no tick before its time. The disk use must depend on what is retained, not on
 * what was written.
 */
final class RetentionRounds {

  private static final int LEAST_RETENTIONS = 4;
  private static final int TICK_PRODUCERS = 2;
  private static final int QUEUES = 4;

  private static final int BODY_BYTES = 2_048;
  private static final int ARCHIVE_PERCENT = 5;

  private RetentionRounds() {}

  static void check(ChaosOptions options, Drills own) {
    long least = (long) LEAST_RETENTIONS * own.retentionSeconds;
    Arguments.require(
        length(options).toSeconds() >= least,
        "--minutes: retention needs at least %d s, %d times --retention, so that messages expire"
            .formatted(least, LEAST_RETENTIONS));
  }

  static Part run(Drill drill) throws IOException {
    int rate = drill.own.rate.orElse(400);
    int kills = drill.options.fixedRounds(1);
    int archiveRate = Math.max(1, rate * ARCHIVE_PERCENT / 100);
    var ticks = workload(TICK_PRODUCERS, Math.max(1, (rate - archiveRate) / TICK_PRODUCERS));
    var retention =
        new RetentionRun(
            length(drill.options),
            kills,
            Duration.ofSeconds(drill.own.retentionSeconds),
            ticks,
            drill.seed());
    var plan =
        drill
            .plan(workload(1, archiveRate), 1, kills)
            .withDeadlines(RetentionRun.PROGRESS, RetentionRun.START_DEADLINE);
    ChaosResult result =
        drill.run(
            drill.cluster().withBrokerSettings(Drill.FREQUENT_SNAPSHOTS), plan, retention::run);
    Json figures =
        result.json(kills).put("messages_per_second", rate).put("archive_percent", ARCHIVE_PERCENT);
    return drill.part(result.problems(), retention.into(figures));
  }

  private static Duration length(ChaosOptions options) {
    return options.time().orElse(Duration.ofMinutes(5));
  }

  private static WorkloadOptions workload(int producers, int ratePerProducer) {
    return new WorkloadOptions(
        producers, 8, QUEUES, BODY_BYTES, BODY_BYTES, ratePerProducer, 512, RetentionRun.PROGRESS);
  }
}
