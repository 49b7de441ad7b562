package io.keelmq.chaos.archive;

import io.keelmq.local.Distribution;
import io.keelmq.local.Sandbox;
import io.keelmq.sdk.CachedTool;
import io.keelmq.sdk.Processes;
import io.keelmq.sdk.RemotingJava;
import io.keelmq.sdk.Toolchain;
import io.keelmq.testing.MissingTools;
import io.keelmq.testing.Tools;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: an archive on S3 costs no message, whatever happens to the store. Method: a program starts
 * three brokers and a real SeaweedFS in a namespace that has only loopback.
 */
@Tag("chaos")
@Tag("system")
@ExtendWith(MissingTools.class)
class SeaweedTest {
  private static final int MINUTES = 15;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path folder;

  @Test
  @Timeout(value = 2 * MINUTES, unit = TimeUnit.MINUTES)
  void nothingIsLostOrSkippedWhileTheStoreFails() throws Exception {
    run(SeaweedRun.class);
  }

  /**
   * The store has TLS. Push, POP and gRPC consumers of RocketMQ run from before the backup until
   * after the loss of the cluster.
   */
  @Test
  @Timeout(value = 2 * MINUTES, unit = TimeUnit.MINUTES)
  void aBackupRestoresEveryMessageUnderRunningConsumers() throws Exception {
    // The namespace cannot fetch the clients.
    Files.write(folder.resolve(RestoreRun.REMOTING), RemotingJava.V5_5.program("Listening"));
    Files.write(folder.resolve(RestoreRun.GRPC), Toolchain.JAVA.program("stuck"));

    run(RestoreRun.class);
  }

  private void run(Class<?> steps) throws Exception {
    Optional<String> obstacle = Sandbox.obstacle();
    Tools.require(obstacle.isEmpty(), "root with iproute2 and nftables: " + obstacle.orElse(""));

    Processes.run(
        folder,
        Map.of(),
        folder.resolve("run.log"),
        Duration.ofMinutes(MINUTES),
        List.of(
            Distribution.jdk("java"),
            "-XX:TieredStopAtLevel=1",
            "-Dkeelmq.home=" + Distribution.find().home().toAbsolutePath(),
            "-cp",
            System.getProperty("java.class.path"),
            steps.getName(),
            CachedTool.folder("seaweedfs").toString(),
            folder.toString()));
  }
}
