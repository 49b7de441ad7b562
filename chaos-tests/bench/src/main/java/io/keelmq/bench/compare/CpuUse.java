package io.keelmq.bench.compare;

import io.keelmq.bench.load.MachineLoad;
import io.keelmq.local.ClusterFailure;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The CPU times of the servers, of this process and of the machine at one instant. */
record CpuUse(long atNanos, long serverNanos, long clientNanos, MachineLoad machine) {

  static CpuUse now(List<Long> serverPids) throws IOException {
    long servers = serverPids.stream().mapToLong(CpuUse::nanosOf).sum();
    long client = nanosOf(ProcessHandle.current().pid());
    MachineLoad machine = MachineLoad.now();
    return new CpuUse(System.nanoTime(), servers, client, machine);
  }

  /** The cost of each message, and what else the machine did. */
  Map<String, Double> since(CpuUse start, long messages) {
    long servers = serverNanos - start.serverNanos;
    long client = clientNanos - start.clientNanos;
    double ownPercent =
        100.0
            * (servers + client)
            / (atNanos - start.atNanos)
            / Runtime.getRuntime().availableProcessors();
    var figures = new LinkedHashMap<String, Double>();
    figures.put(Measurement.SERVER_CPU, servers / 1e3 / messages);
    figures.put("client_cpu_us", client / 1e3 / messages);
    figures.put("others_percent", Math.max(0, machine.busyPercent(start.machine) - ownPercent));
    figures.put(Measurement.STEAL, machine.stealPercent(start.machine));
    return figures;
  }

  private static long nanosOf(long pid) {
    return ProcessHandle.of(pid)
        .flatMap(process -> process.info().totalCpuDuration())
        .orElseThrow(() -> new ClusterFailure("a server has ended"))
        .toNanos();
  }
}
