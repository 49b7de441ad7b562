package io.keelmq.chaos.drills;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.chaos.kills.CrashScenario;
import io.keelmq.chaos.kills.Outcome;
import io.keelmq.chaos.run.ChaosPlan;
import io.keelmq.chaos.run.ChaosResult;
import io.keelmq.chaos.run.ChaosRun;
import io.keelmq.failpoint.Failpoint;
import io.keelmq.local.Seed;
import io.keelmq.testing.Seeds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Goal: a broker that dies while it recovers from the loss of its data still recovers, and no
 * acknowledged message is lost. Method: the seed selects one failpoint in a group under load.
 * {@code FailpointRounds} tests all of them. Repeat with {@code -Dseed=}.
 */
class BrokerDeathsTest {

  private static final Duration PATIENCE = Duration.ofMinutes(3);

  @Test
  void someScenarioReachesEveryFailpoint() {
    var reached = EnumSet.copyOf(BrokerDeaths.failpoints());
    for (CrashScenario rig : FailpointRounds.rigs()) {
      reached.addAll(rig.failpoints());
    }

    assertEquals(Arrays.asList(Failpoint.values()), List.copyOf(reached));
  }

  @Test
  @Tag("chaos")
  @Tag("long")
  void aBrokerRecoversFromADeathAtAFailpoint() {
    Seed seed = new Seed(Seeds.one(1));
    Path dir =
        Path.of(
            System.getProperty("chaos.dir", "target/chaos"),
            "failpoints-" + Long.toString(System.currentTimeMillis(), 36));
    List<Failpoint> all = List.copyOf(BrokerDeaths.failpoints());
    Failpoint drawn = all.get(seed.random().nextInt(all.size()));
    var plan =
        new ChaosPlan("failpoints", seed, DamageRounds.workload(), 500, 0)
            .withDeadlines(PATIENCE, PATIENCE);
    var outcomes = new ArrayList<Outcome>();

    ChaosResult result =
        new ChaosRun(BrokerDeaths.cluster(dir, seed), plan)
            .run(faults -> {
              BrokerDeaths.awaitSnapshots(faults);
              outcomes.add(BrokerDeaths.run(faults, faults.cluster().node("n2"), drawn));
            });

    System.out.println(result.text() + "\n" + outcomes);
    assertTrue(result.holds(), result::text);
    assertTrue(outcomes.get(0).holds(), outcomes::toString);
  }
}
