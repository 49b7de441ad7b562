package io.keelmq.chaos.drills;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.chaos.faults.Nemesis;
import io.keelmq.chaos.run.ChaosPlan;
import io.keelmq.chaos.run.ChaosResult;
import io.keelmq.chaos.run.ChaosRun;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.Distribution;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.PortPlan;
import io.keelmq.local.Seed;
import io.keelmq.testing.Seeds;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Goal: lease groups, delayed messages and half messages keep their promises while brokers and
 * consumers die and a leader is frozen. Method: producers of all kinds work with consumer processes
 * that acknowledge late, never, or return messages. Each kind of fault happens once or twice, in an
 * order that the seed determines. Then the test runs the checks of {@link
 * io.keelmq.chaos.checks.LeaseVerdict} and {@link io.keelmq.chaos.checks.Verdict}.
 */
@Tag("chaos")
@Tag("system")
class ConsumeChaosTest {

  private static final Duration PROGRESS = Duration.ofSeconds(60);

  /** Allows for other load on the machine. {@code ConsumeChaos} does not. */
  private static final Duration TOLERANCE = Duration.ofSeconds(10);

  /** Messages per second for each topic. Leaves processor time for the processes that start. */
  private static final int RATE = 40;

  /** Enough for the sends and deliveries that the plan requires. */
  private static final int SENDS = 3_500;

  @Test
  void keepsItsPromisesWhileBrokersAndConsumersAreKilled() {
    var plan =
        new ChaosPlan(
            "consume",
            new Seed(Seeds.one(1)),
            RATE,
            3_000,
            7,
            LocalCluster.START_DEADLINE,
            new ChaosPlan.Leases(2, 5_000, TOLERANCE));
    var options =
        new ClusterOptions(
            Path.of(
                System.getProperty("chaos.dir", "target/chaos"),
                "consume-" + Long.toString(System.currentTimeMillis(), 36)),
            Distribution.find(),
            new PortPlan.Free(plan.seed().random()));

    ChaosResult result =
        new ChaosRun(options, plan)
            .runWithClients((faults, clients) -> {
              var nemesis = new Nemesis(faults, clients.consumers());
              Runnable[] each = {
                nemesis::killConsumers,
                nemesis::killLeader,
                nemesis::replaceConsumers,
                nemesis::killFollower,
                nemesis::killConsumers,
                nemesis::transferLeadership,
                nemesis::freezeLeader,
                nemesis::killLeader
              };
              int first = faults.draw(0, each.length);
              for (int i = 0; i < each.length; i++) {
                faults.awaitMoreOks(faults.draw(120, 320), PROGRESS);
                each[(first + i) % each.length].run();
              }
              faults.awaitMoreOks(Math.max(240, SENDS - faults.oks()), PROGRESS);
            });

    System.out.println(result.text());
    assertTrue(result.holds(), result::text);
  }
}
