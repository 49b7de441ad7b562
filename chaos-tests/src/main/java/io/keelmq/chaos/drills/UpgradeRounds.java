package io.keelmq.chaos.drills;

import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.chaos.drills.UpgradePlan.Side;
import io.keelmq.chaos.drills.UpgradeRound.Step;
import io.keelmq.chaos.report.Part;
import io.keelmq.chaos.report.Progress;
import io.keelmq.chaos.run.ChaosOptions;
import io.keelmq.chaos.run.ChaosPlan;
import io.keelmq.chaos.run.ChaosResult;
import io.keelmq.chaos.run.ChaosRun;
import io.keelmq.chaos.run.Fault;
import io.keelmq.chaos.workload.Growth;
import io.keelmq.common.Json;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.Distribution;
import io.keelmq.local.PortPlan;
import io.keelmq.local.Release;
import io.keelmq.local.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;

/**
 * Upgrades a cluster of processes under all kinds of load from release 1.0.0 or later, or from this
 * release limited to the level of 1.0.0. Then the cluster gets more broker groups ({@link Growth}).
 */
final class UpgradeRounds {

  /** For a machine with other load. */
  static final Duration START_DEADLINE = Duration.ofMinutes(3);

  /** Snapshots are frequent, so that new replicas receive one, and the log after it. */
  private static final Map<String, String> SETTINGS =
      Map.of("log.segment.bytes", "1MiB", "snapshot.bytes", "2MiB");

  private static final long LEAST_SENDS = 2_000;
  private static final long LEAST_DELIVERIES = 1_000;
  private static final int LEAST_FAULTS = 10;

  private UpgradeRounds() {}

  /** The older release and this one. */
  static Map<Side, Release> releases(Optional<Path> from) {
    Distribution now = Distribution.find();
    var held = new HashMap<>(SETTINGS);
    held.put("feature.level.max", String.valueOf(LevelRange.SERVED));
    Release old =
        from.map(home -> new Release(Distribution.at(home), SETTINGS))
            .orElse(new Release(now, held));
    return Map.of(Side.OLD, old, Side.NEW, new Release(now, SETTINGS));
  }

  /** The results of one cluster. */
  record Upgrade(UpgradeRound round, UpgradeVerdict verdict, Growth growth, ChaosResult result) {

    Json json() {
      var sizes = new Json();
      verdict.sizesWhileMixed().forEach((leader, size) -> sizes.put(leader.name(), size.name()));
      return new Json()
          .put("steps_of_nodes", round.steps().size())
          .putObjects("steps", round.steps().stream().map(UpgradeRounds::json).toList())
          .put("level_rose_ms", round.riseMillis())
          .put("retention_by_size_while_mixed_by_leader", sizes)
          .put("old_one_on_the_raised_group", verdict.refusal())
          .put("growth", growth.json())
          .putTexts("schedule", result.schedule())
          .put("clients", result.leases().orElseThrow());
    }
  }

  /**
   * Upgrades one cluster; its folder is kept only if a promise was broken.
   *
   * @param grow whether {@link Growth} follows the upgrade
   */
  static Upgrade upgrade(Map<Side, Release> releases, Path dir, ChaosPlan plan, boolean grow) {
    Release old = releases.get(Side.OLD);
    var options =
        new ClusterOptions(dir, old.distribution(), new PortPlan.Free(plan.seed().random()))
            .withBrokerSettings(old.brokerSettings())
            .withBrokerJvm(Distribution.QUICK_START);
    var verdict = new UpgradeVerdict(options.brokers());
    var round = new UpgradeRound(releases, verdict);
    var growth = new Growth(old.distribution());
    ChaosResult result =
        new ChaosRun(options, plan)
            .run(
                faults -> {
                  var moves = UpgradePlan.draw(faults.cluster().nodes(), plan.seed().random(1));
                  Runnable upgrade = () -> round.run(faults, moves);
                  if (grow) {
                    growth.run(faults, upgrade);
                  } else {
                    upgrade.run();
                  }
                });
    return new Upgrade(round, verdict, growth, result);
  }

  static Part run(ChaosOptions shared, Drills own, Progress progress) throws IOException {
    Seed used = shared.seed();
    Map<Side, Release> releases = releases(own.from);
    IntPredicate continues = shared.continues(1);
    List<Upgrade> upgrades = new ArrayList<>();
    for (int i = 0; continues.test(i); i++) {
      var plan = plan(new Seed(used.value() + i), own);
      Path dir = Files.createTempDirectory("keelmq-").resolve("upgrade");
      Upgrade upgrade = upgrade(releases, dir, plan, true);
      progress.line(upgrade.result().text());
      upgrades.add(upgrade);
    }
    List<String> problems =
        upgrades.stream().flatMap(each -> each.result().problems().stream()).toList();
    return new Part(
        Fault.UPGRADE.label(),
        problems,
        new Json()
            .put("tool", "upgrade-rounds")
            .put("seed", used.value())
            .put(
                "from",
                own.from.isPresent() ? "an older release" : "this release, limited to level 6")
            .put("rounds", upgrades.size())
            .putObjects("upgrades", upgrades.stream().map(Upgrade::json).toList()));
  }

  private static ChaosPlan plan(Seed seed, Drills own) {
    return new ChaosPlan(
        "upgrade-rounds",
        seed,
        own.rate.orElse(30),
        LEAST_SENDS,
        LEAST_FAULTS,
        START_DEADLINE,
        new ChaosPlan.Leases(
            own.consumers.orElse(1),
            LEAST_DELIVERIES,
            Duration.ofMillis(own.toleranceMillis.orElse(10_000L))));
  }

  private static Json json(Step step) {
    return new Json()
        .put("node", step.node())
        .put("was", step.role())
        .put("to", step.to().name())
        .put("stop_ms", step.stopMillis())
        .put("ready_ms", step.readyMillis());
  }
}
