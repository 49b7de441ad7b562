package io.keelmq.bench.size;

import io.keelmq.bench.load.Requirement;
import io.keelmq.bench.load.Stage;
import io.keelmq.common.TimerProperties;
import io.keelmq.local.OpsProbe;
import io.keelmq.v1.Message;
import io.keelmq.v1.Run;
import java.time.Duration;
import java.time.Instant;
import java.util.function.LongFunction;

/** Replacements and cancels of timers by key, among very many that are pending. */
final class TimerKeysRow {
  private static final int TIMERS = 10_000_000;
  private static final int MOST_CHANGED = 50_000;
  private static final String TOPIC = "timer-keys";

  /** A prime, so that the changed keys are distinct, and lie all over the tables. */
  private static final long STRIDE = 2_147_483_647;

  private final Trial trial;
  private final long dueMillis = Instant.now().plus(Duration.ofHours(20)).toEpochMilli();

  TimerKeysRow(Trial trial) {
    this.trial = trial;
  }

  void measure() {
    trial.createTopic(TOPIC, Duration.ZERO);
    int stored = 0;
    for (Stage stage : Stage.GROWN) {
      int size = trial.begin(stage, TIMERS);
      int changed = Math.min(MOST_CHANGED, size);
      LongFunction<Run.Builder> replacement = number -> run(number * STRIDE % size, false);
      time("fill", stored, size, number -> run(number, false));
      stored = size;
      trial.settle();
      time("replace", 0, changed, replacement);
      time("cancel", 0, changed, number -> run(number * STRIDE % size, true));
      double pending = OpsProbe.metric(trial.cluster().leader(), "keelmq_held_runs");
      trial.card().add("wrong_timers", Math.abs(size - changed - pending), Requirement.ZERO);
      trial.fill(0, changed, replacement);
      trial.reportMemory();
      trial.card().add("disk_mib", trial.diskMib());
    }
  }

  private void time(String item, int from, int to, LongFunction<Run.Builder> runs) {
    trial.reportCost(item, trial.cost(() -> trial.fill(from, to, runs)), Math.max(1, to - from));
  }

  private Run.Builder run(long order, boolean cancels) {
    Message.Builder message =
        Message.newBuilder()
            .putProperties(TimerProperties.KEY, "order-" + order)
            .putProperties(TimerProperties.CANCEL, Boolean.toString(cancels));
    return RowFill.run(TOPIC, order, message).setDeliverAtMillis(dueMillis + order);
  }
}
