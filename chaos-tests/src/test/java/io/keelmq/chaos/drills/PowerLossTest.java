package io.keelmq.chaos.drills;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.keelmq.chaos.faults.LoopDisk;
import io.keelmq.chaos.faults.PowerCut;
import io.keelmq.chaos.power.PowerPlan;
import io.keelmq.chaos.power.PowerPlan.Kind;
import io.keelmq.chaos.power.PowerPlan.Moment;
import io.keelmq.local.ClusterFolder;
import io.keelmq.local.Seed;
import io.keelmq.testing.Seeds;
import io.keelmq.testing.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Goal: acknowledged messages survive a power loss of the whole group. Method: each replica stores
 * its data on its own ext4 file system. The test shuts these file systems down under load, so that
 * only synced data is left, which requires root. With log.sync=os the same test must lose messages.
 * Otherwise it did not simulate a power loss.
 */
@Tag("chaos")
@Tag("system")
class PowerLossTest {

  private static final long MEBIBYTE = 1 << 20;

  private final Path folder =
      Path.of(
          System.getProperty("chaos.dir", "target/chaos"),
          "power-loss-" + Long.toString(System.currentTimeMillis(), 36));

  @BeforeEach
  void skipWhereThePowerCannotBeCut() throws IOException {
    Tools.require("python3");
    Path image = Files.createDirectories(folder).resolve("try.img");
    String lacking = "";
    try (var power = PowerCut.start();
        var disk = LoopDisk.create(image, folder.resolve("try"), 16 * MEBIBYTE)) {
      power.prepare(List.of(disk.folder()));
      power.cut(PowerCut.Request.of(disk.folder()));
    } catch (IllegalStateException e) {
      lacking = e.getMessage();
    }
    ClusterFolder.deleteTree(folder);
    assumeTrue(lacking.isEmpty(), "SKIPPED: " + lacking);
  }

  @Test
  @Tag("smoke")
  void losesNothingWhenAllReplicasLosePower() {
    // Moments that need a follower far behind take minutes, so only {@code PowerLoss} runs them.
    var moments = List.of(Moment.ANY, Moment.ROLL, Moment.SNAPSHOT);
    var plan = new PowerPlan(2, Kind.ALL, moments, false, false);

    var outcome = new PowerLossRun(folder, new Seed(Seeds.one(1)), plan).run(round -> {});

    System.out.println(outcome.result().text());
    assertTrue(outcome.result().holds(), outcome.result()::text);
    assertEquals(2, outcome.rounds().size());
    assertEquals(0, outcome.onNoDisk());
  }

  @Test
  void detectsTheLossOfReplicasThatDoNotSync() {
    var plan = new PowerPlan(1, Kind.ALL, List.of(Moment.ANY), false, true);

    var outcome = new PowerLossRun(folder, new Seed(Seeds.one(1)), plan).run(round -> {});

    System.out.println(outcome.rounds().get(0).json(1) + "\n" + outcome.result().text());
    assertTrue(
        outcome.onNoDisk() > 0, "no data was lost, so the test did not simulate a power loss");
    ClusterFolder.deleteTree(folder);
  }
}
