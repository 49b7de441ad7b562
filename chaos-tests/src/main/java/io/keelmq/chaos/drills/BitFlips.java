package io.keelmq.chaos.drills;

import io.keelmq.chaos.faults.Faults;
import io.keelmq.chaos.power.LastRecord;
import io.keelmq.chaos.report.Part;
import io.keelmq.chaos.report.Progress;
import io.keelmq.chaos.run.ChaosOptions;
import io.keelmq.chaos.run.ChaosPlan;
import io.keelmq.chaos.run.ChaosResult;
import io.keelmq.chaos.run.ChaosRun;
import io.keelmq.chaos.run.Fault;
import io.keelmq.chaos.workload.WorkloadOptions;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.Distribution;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.NodeStatus;
import io.keelmq.local.OpsProbe;
import io.keelmq.local.Waiting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.function.IntPredicate;

/**
 * All brokers die, one bit flips in the last entry of one, and they start in any order. One broker
 * dies a little earlier, so that a single intact copy of that entry is left. Owned by one thread.
 */
final class BitFlips {

  private enum Copy {
    MISSING,
    DAMAGED,
    INTACT
  }

  /** The first two give the replicas without the entry a chance to elect a leader. */
  private static final List<List<Copy>> ORDERS =
      List.of(
          List.of(Copy.MISSING, Copy.DAMAGED, Copy.INTACT),
          List.of(Copy.DAMAGED, Copy.MISSING, Copy.INTACT),
          List.of(Copy.DAMAGED, Copy.INTACT, Copy.MISSING),
          List.of(Copy.MISSING, Copy.INTACT, Copy.DAMAGED),
          List.of(Copy.INTACT, Copy.DAMAGED, Copy.MISSING),
          List.of(Copy.INTACT, Copy.MISSING, Copy.DAMAGED));

  private static final Duration WITHIN = Duration.ofMinutes(5);
  private static final Duration TIME_TO_ELECT = Duration.ofSeconds(6);
  private static final int SENDS_OF_A_STEP = 10;

  /** So slow that the last entry is usually acknowledged when the brokers die. */
  private static final WorkloadOptions LOAD =
      new WorkloadOptions(1, 4, 4, 64, 1_024, 10, 4, WITHIN);

  private final ChaosOptions options;
  private final Progress progress;
  private int flips;

  BitFlips(ChaosOptions options, Progress progress) {
    this.options = options;
    this.progress = progress;
  }

  Part run() throws IOException {
    String name = Fault.BIT_FLIP.label();
    Path folder = Files.createTempDirectory("keelmq-").resolve(name);
    var plan = new ChaosPlan(name, options.seed(), LOAD, SENDS_OF_A_STEP, 1);
    ChaosResult result =
        new ChaosRun(
                ClusterOptions.onFreePorts(folder, options.seed())
                    .withBrokerJvm(Distribution.QUICK_START),
                plan)
            .run(this::rounds);
    progress.line(result.text());
    return new Part(name, result.problems(), result.json(flips));
  }

  private void rounds(Faults faults) {
    Random random = options.seed().random(1);
    IntPredicate continues = options.continues(ORDERS.size());
    for (int done = 0; continues.test(done); done++) {
      round(faults, ORDERS.get(done % ORDERS.size()), random);
    }
    faults.awaitMoreOks(SENDS_OF_A_STEP, WITHIN);
    if (flips == 0) {
      faults.problem("VOID: no bit was flipped");
    }
  }

  private void round(Faults faults, List<Copy> order, Random random) {
    LocalCluster cluster = faults.cluster();
    var starts = new ArrayList<>(cluster.brokers());
    Collections.shuffle(starts, random);
    Node damaged = starts.get(order.indexOf(Copy.DAMAGED));
    faults.awaitMoreOks(SENDS_OF_A_STEP, WITHIN);
    faults.kill(starts.get(order.indexOf(Copy.MISSING)));
    faults.awaitMoreOks(SENDS_OF_A_STEP, WITHIN);
    faults.kill(damaged, starts.get(order.indexOf(Copy.INTACT)));
    OptionalLong entry = LastRecord.flipBit(cluster.dataDir(damaged).resolve("log"), random);
    if (entry.isPresent()) {
      flips++;
      progress.line(
          "flipped a bit of entry %d on %s; the copies start as %s"
              .formatted(entry.getAsLong(), damaged.id(), order));
    }
    start(faults, starts.get(0));
    start(faults, starts.get(1));
    Waiting.until(
        TIME_TO_ELECT, () -> cluster.status(starts.get(1)).state() == NodeStatus.State.READY);
    faults.endAll(WITHIN);
    // If its rows prove the entry durable, the replica is rebuilt instead.
    faults.awaitVoter(damaged);
  }

  private static void start(Faults faults, Node broker) {
    faults.start(broker);
    faults.await(
        broker.id() + " answers",
        WITHIN,
        () -> OpsProbe.ifAnswered(broker, "keelmq_damage_found_total").isPresent());
  }
}
