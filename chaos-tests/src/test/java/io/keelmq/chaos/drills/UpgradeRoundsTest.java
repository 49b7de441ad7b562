package io.keelmq.chaos.drills;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.chaos.run.ChaosPlan;
import io.keelmq.chaos.run.ChaosResult;
import io.keelmq.local.Seed;
import io.keelmq.sdk.CachedTool;
import io.keelmq.testing.Seeds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Goal: an upgrade under load loses nothing, whichever release has the leader. Method: one round of
 * {@link UpgradeRounds} for each older side.
 */
@Tag("chaos")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class UpgradeRoundsTest {

  /** Allows for other load on the machine. */
  private static final Duration TOLERANCE = Duration.ofSeconds(10);

  /** Messages per second for each topic. */
  private static final int RATE = 50;

  /** Leaves processor time for the nodes that start. */
  private static final int LIGHT_RATE = 20;

  @Test
  @Tag("system")
  @Tag("smoke")
  void keepsItsPromisesDuringAnUpgradeFromTheNewestRelease() throws Exception {
    upgrade(Optional.of(CachedTool.folder("release")), LIGHT_RATE, false);
  }

  @Test
  @Tag("long")
  void keepsItsPromisesDuringAnUpgradeFromTheNewestReleaseAndGrowth() throws Exception {
    upgrade(Optional.of(CachedTool.folder("release")), RATE, true);
  }

  @Test
  @Tag("long")
  void keepsItsPromisesDuringAnUpgradeFromALimitedFeatureLevelAndGrowth() {
    upgrade(Optional.empty(), RATE, true);
  }

  private static void upgrade(Optional<Path> from, int rate, boolean grow) {
    var plan =
        new ChaosPlan(
            "upgrade",
            new Seed(Seeds.one(1)),
            rate,
            1_000,
            10,
            UpgradeRounds.START_DEADLINE,
            new ChaosPlan.Leases(1, 500, TOLERANCE));
    Path dir =
        Path.of(
            System.getProperty("chaos.dir", "target/chaos"),
            "upgrade-" + Long.toString(System.currentTimeMillis(), 36));

    ChaosResult result =
        UpgradeRounds.upgrade(UpgradeRounds.releases(from), dir, plan, grow, figures -> {});

    System.out.println(result.text());
    assertTrue(result.holds(), result::text);
  }
}
