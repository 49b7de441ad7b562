package io.keelmq.operate;

import static io.keelmq.operate.Operator.assertHas;
import static io.keelmq.operate.Operator.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.local.PortPlan;
import io.keelmq.sdk.Processes;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses the archive that the build makes, outside the checkout. */
@Tag("chaos")
class InstallTest {
  @TempDir Path folder;

  @Test
  void archiveRunsABrokerForDevelopment() throws Exception {
    try (var archives = Files.newDirectoryStream(Path.of("target"), "keelmq-*.tar.gz")) {
      Operator.run(
          folder,
          "tar",
          "xzf",
          archives.iterator().next().toAbsolutePath().toString(),
          "--strip-components=1");
    }
    int offset =
        new SecureRandom()
            .ints(1_000, 4_000)
            .filter(
                each ->
                    IntStream.of(9876, 8081, 8091, 10911)
                        .allMatch(port -> PortPlan.isFree(port + each)))
            .findFirst()
            .orElseThrow();
    Path out = folder.resolve("out");
    Process dev =
        Processes.builder(
                folder,
                Map.of(),
                out,
                List.of("bin/dev", "--topics=orders", "--port-offset=" + offset))
            .redirectErrorStream(true)
            .redirectOutput(out.toFile())
            .start();
    try {
      eventually(() -> assertHas(Files.readString(out), "/console/"));

      assertHas(
          Operator.run(
              folder,
              "bin/keelmq",
              "send",
              "--topic=orders",
              "--timeout=60s",
              "--endpoints=127.0.0.1:" + (9876 + offset),
              "two anchors"),
          "orders");
      assertHas(
          Operator.get(URI.create("http://127.0.0.1:" + (8091 + offset) + "/console/lib/uplot.js")),
          "uPlot");
      assertTrue(Files.exists(folder.resolve("deploy/systemd/keelmq-broker.service")));
      dev.destroy();
      assertEquals(0, dev.waitFor());
    } finally {
      dev.destroyForcibly().waitFor();
    }
  }
}
