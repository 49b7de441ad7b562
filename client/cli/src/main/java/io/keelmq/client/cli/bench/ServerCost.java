package io.keelmq.client.cli.bench;

import io.keelmq.client.ClusterStatus.ReplicaState;
import io.keelmq.client.RequestRejected;
import io.keelmq.client.cli.base.Session;
import io.keelmq.client.doctor.NetworkProbe;
import io.keelmq.client.doctor.OpsPage;
import io.keelmq.v1.Code;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * The resources that brokers have used, from their metrics. The difference between two readings is
 * the cost of the work between them. Immutable.
 *
 * @param brokers by ops address
 */
record ServerCost(TreeMap<String, Counters> brokers) {
  static final String CPU = "keelmq_process_cpu_seconds_total";
  static final String LOG_BYTES = "keelmq_log_appended_bytes_total";
  static final String WRITTEN_BYTES = "keelmq_written_bytes_total";

  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /**
   * The counters of one broker since its start. NaN if a metric is missing.
   *
   * @param writtenBytes written to all of its files
   */
  record Counters(double cpuSeconds, double logBytes, double writtenBytes) {
    Counters minus(Counters earlier) {
      return new Counters(
          cpuSeconds - earlier.cpuSeconds,
          logBytes - earlier.logBytes,
          writtenBytes - earlier.writtenBytes);
    }
  }

  /** Finds the brokers. Each call of the result reads the metrics of those that answer. */
  static Supplier<ServerCost> readings(Session cluster, InstantSource clock) {
    Map<String, ReplicaState> brokers = brokersOf(cluster);
    var probe = new NetworkProbe(cluster.admin().withTimeout(TIMEOUT), clock);
    return () -> {
      var counters = new TreeMap<String, Counters>();
      brokers.forEach((address, broker) ->
          probe.pageOf(broker).ifPresent(page -> counters.put(address, parse(page))));
      return new ServerCost(counters);
    };
  }

  private static Map<String, ReplicaState> brokersOf(Session cluster) {
    var brokers = new TreeMap<String, ReplicaState>();
    try {
      cluster.topology().status().groups().stream()
          .flatMap(group -> group.replicas().stream())
          .filter(replica -> !replica.route().getOpsAddress().isEmpty())
          .forEach(replica -> brokers.putIfAbsent(replica.route().getOpsAddress(), replica));
    } catch (RequestRejected e) {
      // A user who may not see replicas can still measure its own topics.
      if (e.code() != Code.FORBIDDEN) {
        throw e;
      }
    }
    return brokers;
  }

  /**
   * The cost of all brokers since an earlier reading. Empty unless the same brokers answered both
   * times and none restarted in between.
   */
  Optional<Counters> since(ServerCost earlier) {
    if (brokers.isEmpty() || !brokers.keySet().equals(earlier.brokers.keySet())) {
      return Optional.empty();
    }
    var sum = new Counters(0, 0, 0);
    for (var broker : brokers.entrySet()) {
      Counters used = broker.getValue().minus(earlier.brokers.get(broker.getKey()));
      if (used.cpuSeconds < 0) {
        return Optional.empty();
      }
      sum =
          new Counters(
              sum.cpuSeconds + used.cpuSeconds,
              sum.logBytes + used.logBytes,
              sum.writtenBytes + used.writtenBytes);
    }
    return Optional.of(sum);
  }

  /** A metric with labels is the sum over them. */
  static Counters parse(OpsPage page) {
    return new Counters(
        page.sum(CPU).orElse(Double.NaN),
        page.sum(LOG_BYTES).orElse(Double.NaN),
        page.sum(WRITTEN_BYTES).orElse(Double.NaN));
  }
}
