package io.keelmq.bench.load;

import io.keelmq.local.ClusterFailure;
import io.keelmq.local.ProcessStatus;
import java.util.List;

/**
 * What some processes have used together.
 *
 * @param seconds on the clock
 * @param bytesRead includes the page cache; 0 on other systems than Linux
 */
public record Usage(double seconds, double cpuSeconds, long bytesRead) {

  /** Reads the counters. Only the difference between two readings has a meaning. */
  public static Usage of(List<Long> pids) {
    return new Usage(
        System.nanoTime() / 1e9,
        pids.stream().mapToLong(Usage::cpuNanos).sum() / 1e9,
        pids.stream().mapToLong(pid -> ProcessStatus.bytesRead(pid).orElse(0)).sum());
  }

  public Usage since(Usage start) {
    return new Usage(
        seconds - start.seconds, cpuSeconds - start.cpuSeconds, bytesRead - start.bytesRead);
  }

  public double cores() {
    return cpuSeconds / seconds;
  }

  private static long cpuNanos(long pid) {
    return ProcessHandle.of(pid)
        .flatMap(process -> process.info().totalCpuDuration())
        .orElseThrow(() -> new ClusterFailure("a server has ended"))
        .toNanos();
  }
}
