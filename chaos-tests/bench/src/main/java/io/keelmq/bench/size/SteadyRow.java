package io.keelmq.bench.size;

import io.keelmq.bench.load.Requirement;
import io.keelmq.bench.load.Scorecard;
import io.keelmq.bench.load.Stage;
import io.keelmq.local.ProcessStatus;
import io.keelmq.local.Waiting;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.OptionalLong;
import java.util.function.LongFunction;

/**
 * An hour at a steady rate. Retention begins to delete in the first tenth, so the second tenth is
 * compared with the last. Their peaks count, because disk and memory rise and fall.
 */
final class SteadyRow {

  private static final int SECONDS = 3_600;
  private static final int RETENTION_SECONDS = 300;

  /** In a short run, the consumer must still get a message before it expires. */
  private static final int LEAST_RETENTION_SECONDS = 10;

  private static final int SAMPLES = 60;
  private static final Traffic.Load LOAD = new Traffic.Load(4_000, 4_000, 1_024);
  private static final Requirement FLAT = Requirement.growth(1.25, 0);

  private final Trial trial;
  private final Scorecard card;

  SteadyRow(Trial trial) {
    this.trial = trial;
    this.card = trial.card();
  }

  void measure() {
    Duration tenth = Duration.ofSeconds(trial.begin(Stage.TENTH, SECONDS));
    Duration retention =
        Duration.ofSeconds(
            Math.max(LEAST_RETENTION_SECONDS, Math.round(RETENTION_SECONDS * trial.scale())));
    try (var traffic = Traffic.start(trial, "steady", retention, LOAD)) {
      Waiting.pause(tenth);
      watch(traffic, tenth);
      trial.begin(Stage.FULL, SECONDS);
      Waiting.pause(tenth.multipliedBy(7));
      watch(traffic, tenth);
      traffic.finish("missing_messages");
    }
  }

  private void watch(Traffic traffic, Duration time) {
    var peaks = new LinkedHashMap<String, Double>();
    traffic.reportCost(() -> {
      for (int i = 0; i < SAMPLES; i++) {
        Waiting.pause(time.dividedBy(SAMPLES));
        peaks.merge("memory_mib", trial.memoryMib(), Math::max);
        peaks.merge("threads", most(pid -> ProcessStatus.field(pid, "Threads")), Math::max);
        peaks.merge("open_files", most(ProcessStatus::openFiles), Math::max);
        peaks.merge("disk_mib", trial.diskMib(), Math::max);
      }
    });
    peaks.forEach((figure, peak) -> card.add(figure, peak, FLAT));
  }

  private double most(LongFunction<OptionalLong> ofPid) {
    return (double) trial.bed().ofBrokers(ofPid).getMax();
  }
}
