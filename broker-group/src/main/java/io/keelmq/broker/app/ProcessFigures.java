package io.keelmq.broker.app;

import io.keelmq.v1.ServerProcess;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/** What operators see of a broker's process. Owned by one thread. */
final class ProcessFigures implements Supplier<ServerProcess> {

  /** A shorter time would show the cost of the question itself. */
  private static final long LEAST_INTERVAL_MILLIS = 2_000;

  private static final String RESIDENT = "VmRSS:";

  private final ServerProcess fixed;
  private long askedMillis;
  private long cpuMillis;
  private double busyCores;

  ProcessFigures(String version, List<ServerProcess.Setting> settings) {
    this.fixed =
        ServerProcess.newBuilder().setSoftwareVersion(version).addAllSettings(settings).build();
  }

  @Override
  public ServerProcess get() {
    long uptimeMillis = ManagementFactory.getRuntimeMXBean().getUptime();
    if (uptimeMillis - askedMillis >= LEAST_INTERVAL_MILLIS) {
      long used =
          ProcessHandle.current().info().totalCpuDuration().map(Duration::toMillis).orElse(0L);
      busyCores = (double) (used - cpuMillis) / (uptimeMillis - askedMillis);
      cpuMillis = used;
      askedMillis = uptimeMillis;
    }
    Runtime jvm = Runtime.getRuntime();
    return fixed.toBuilder()
        .setUptimeMillis(uptimeMillis)
        .setCores(jvm.availableProcessors())
        .setBusyCores(busyCores)
        .setHeapBytes(jvm.totalMemory() - jvm.freeMemory())
        .setMaxHeapBytes(jvm.maxMemory())
        .setResidentBytes(residentBytes())
        .build();
  }

  private static long residentBytes() {
    try {
      return Files.readAllLines(Path.of("/proc/self/status")).stream()
          .filter(line -> line.startsWith(RESIDENT))
          .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) << 10)
          .sum();
    } catch (IOException notLinux) {
      return 0;
    }
  }
}
