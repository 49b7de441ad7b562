package io.keelmq.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.keelmq.chaos.disks.DiskFigures;
import io.keelmq.chaos.disks.FullDisks;
import io.keelmq.chaos.faults.Tmpfs;
import io.keelmq.chaos.run.ChaosResult;
import io.keelmq.chaos.run.ChaosRun;
import io.keelmq.local.ClusterFolder;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.Seed;
import io.keelmq.testing.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Goal: a full disk loses no acknowledged message, and the group continues as soon as disk space is
 * free. Method: one round of {@link FullDisks}, checked against the history of the run.
 */
@Tag("chaos")
@Tag("system")
class FullDiskTest {

  @Test
  void continuesWhenDiskSpaceIsFree() throws IOException {
    Path dir =
        Path.of(
                System.getProperty("chaos.dir", "target/chaos"),
                "full-disk-" + Long.toString(System.currentTimeMillis(), 36))
            .toAbsolutePath();
    Seed seed = new Seed(Seeds.one(1));
    var figures = new DiskFigures();
    try (var disks = Tmpfs.mountData(dir, FullDisks.MEBIBYTES)) {
      assumeTrue(
          disks.problem().isEmpty(),
          () -> "SKIPPED: no file system could be mounted: " + disks.problem());
      var options = FullDisks.settings(ClusterOptions.onFreePorts(dir, seed));

      ChaosResult result =
          new ChaosRun(options, FullDisks.plan(seed)).run(new FullDisks(disks, figures)::run);

      System.out.println(result.text() + "\n" + figures.json());
      assertTrue(result.holds(), result::text);
      assertEquals(0, result.counts().failed() + result.counts().unknown(), result::text);
      ClusterFolder.delete(dir);
    }
  }
}
