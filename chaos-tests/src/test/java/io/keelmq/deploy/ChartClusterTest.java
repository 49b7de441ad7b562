package io.keelmq.deploy;

import io.keelmq.local.Distribution;
import io.keelmq.local.Sandbox;
import io.keelmq.sdk.Processes;
import io.keelmq.testing.Tools;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the commands, settings and files that the Helm chart renders make a working cluster.
 * Method: {@link ChartRun} starts them in network namespaces. No Kubernetes takes part, so nothing
 * here checks the placement of pods, the network policy or a rolling update.
 */
@Tag("chaos")
@Tag("long")
class ChartClusterTest {

  private static final Duration WITHIN = Duration.ofMinutes(15);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path folder;

  @BeforeEach
  void requireTools() {
    Optional<String> obstacle = Sandbox.obstacle();
    Tools.require(obstacle.isEmpty(), "root with iproute2 and nftables: " + obstacle.orElse(""));
    Tools.require("setpriv");
    Tools.require("curl");
  }

  @Test
  void thePlainManifestsSurviveTheLossOfTheLeader() throws Exception {
    run(Manifests.plain(folder), ChartRun.Kind.PLAIN);
  }

  @Test
  void theChartWithAllItsPartsPassesTheDoctorAndSurvivesTheLossOfTheLeader() throws Exception {
    Tools.require("haproxy");
    Tools.require("openssl");

    run(Manifests.render(folder, "keelmq", Manifests.ALL_PARTS), ChartRun.Kind.ALL_PARTS);
  }

  private void run(Manifests manifests, ChartRun.Kind kind) throws Exception {
    manifests.write(folder.resolve(ChartRun.MANIFESTS));
    Processes.run(
        folder,
        Map.of(),
        folder.resolve("run.log"),
        WITHIN,
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            ChartRun.class.getName(),
            kind.name(),
            folder.toString(),
            Distribution.find().home().toAbsolutePath().toString()));
  }
}
