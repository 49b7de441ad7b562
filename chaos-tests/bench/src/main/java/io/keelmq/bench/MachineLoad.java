package io.keelmq.bench;

import io.keelmq.common.Json;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * What else the machine has to do.
 *
 * @param ticks the CPU times of {@code /proc/stat}; empty on other systems than Linux
 */
record MachineLoad(double loadAverage, List<Long> ticks) {

  private static final Path STAT = Path.of("/proc/stat");
  private static final int STEAL = 7;

  static MachineLoad now() throws IOException {
    String line = Files.isReadable(STAT) ? Files.readAllLines(STAT).get(0) : "";
    return new MachineLoad(
        ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage(),
        Stream.of(line.split(" +", -1)).skip(1).limit(STEAL + 1).map(Long::valueOf).toList());
  }

  Json since(MachineLoad start) {
    double all =
        IntStream.range(0, ticks.size()).mapToLong(i -> ticks.get(i) - start.ticks.get(i)).sum();
    double stolen =
        ticks.size() > STEAL ? (double) (ticks.get(STEAL) - start.ticks.get(STEAL)) : Double.NaN;
    return new Json()
        .put("cores", Runtime.getRuntime().availableProcessors())
        .put("load_before", start.loadAverage)
        .put("load_after", loadAverage)
        .put("steal_percent", 100 * stolen / all);
  }
}
