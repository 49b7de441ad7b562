package io.keelmq.client.cli.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.cli.base.Session;
import io.keelmq.client.doctor.OpsPage;
import io.keelmq.embedded.KeelExtension;
import io.keelmq.server.tls.NewCertificate;
import io.keelmq.testing.Progress;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

class ServerCostTest {

  @TempDir static Path folder;

  @Test
  void readsPrometheusTextAndAddsUpLabels() {
    var counters =
        ServerCost.parse(
            new OpsPage(
                List.of(
                    "# TYPE keelmq_process_cpu_seconds counter",
                    "keelmq_process_cpu_seconds_total 12.5",
                    "keelmq_process_cpu_seconds_total_other 99",
                    "keelmq_log_appended_bytes_total{group=\"g0\"} 1.0E3",
                    "keelmq_log_appended_bytes_total{group=\"g {1}\"} 24 1700000000"),
                0,
                0));

    assertEquals(12.5, counters.cpuSeconds());
    assertEquals(1_024, counters.logBytes());
    assertTrue(Double.isNaN(counters.writtenBytes()));
  }

  @Test
  void addsUpWhatAllBrokersUsed() {
    var before = cost(Map.of("a", 1.0, "b", 2.0));
    var after = cost(Map.of("a", 1.5, "b", 4.0));

    assertEquals(2.5, after.since(before).orElseThrow().cpuSeconds());
  }

  @Test
  void knowsNothingWhenABrokerRestartedOrWentAway() {
    var before = cost(Map.of("a", 1.0, "b", 2.0));

    assertEquals(Optional.empty(), cost(Map.of("a", 1.5)).since(before));
    assertEquals(Optional.empty(), cost(Map.of("a", 1.5, "b", 0.1)).since(before));
    assertEquals(Optional.empty(), cost(Map.of()).since(cost(Map.of())));
  }

  @Nested
  class WithTlsAtTheOpsPort {

    @RegisterExtension
    final KeelExtension keel =
        new KeelExtension()
            .with("ops.tls", "on")
            .with("tls.certificate", folder.resolve("own.crt").toString())
            .with("tls.key", folder.resolve("own.key").toString());

    @BeforeAll
    static void writeCertificate() throws IOException {
      NewCertificate.authority(InstantSource.system().instant()).write(folder, "own");
    }

    @Test
    void readsTheFiguresAtTheClientPort() {
      try (Session cluster = Session.connect(keel.endpoints(), Duration.ofMinutes(1))) {
        var brokers =
            Progress.untilDespite(
                Exception.class,
                () -> ServerCost.readings(cluster, InstantSource.system()).get().brokers(),
                found -> !found.isEmpty());

        assertTrue(brokers.firstEntry().getValue().cpuSeconds() > 0, brokers::toString);
        assertTrue(brokers.firstEntry().getValue().logBytes() > 0, brokers::toString);
      }
    }
  }

  private static ServerCost cost(Map<String, Double> cpu) {
    var brokers = new TreeMap<String, ServerCost.Counters>();
    cpu.forEach((address, seconds) -> brokers.put(address, new ServerCost.Counters(seconds, 0, 0)));
    return new ServerCost(brokers);
  }
}
