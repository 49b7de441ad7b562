package io.keelmq.client.cli.bench;

import io.keelmq.client.ClusterStatus;
import io.keelmq.client.RequestRejected;
import io.keelmq.v1.Code;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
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

  private static final int TIMEOUT_MILLIS = 1_000;

  /** A metrics page has a few hundred lines; a much longer answer is something else. */
  private static final int MAX_LINES = 50_000;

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

  static List<String> opsAddresses(Supplier<ClusterStatus> cluster) {
    ClusterStatus status;
    try {
      status = cluster.get();
    } catch (RequestRejected e) {
      if (e.code() != Code.FORBIDDEN) {
        throw e;
      }
      // A user who may not see replicas can still measure its own topics.
      return List.of();
    }
    return status.groups().stream()
        .flatMap(group -> group.replicas().stream())
        .map(replica -> replica.route().getOpsAddress())
        .filter(address -> !address.isEmpty())
        .distinct()
        .toList();
  }

  /** Reads the metrics of each broker. Omits brokers that do not answer. */
  static ServerCost now(List<String> opsAddresses) {
    var counters = new TreeMap<String, Counters>();
    for (String address : opsAddresses) {
      ask(address).ifPresent(answer -> counters.put(address, answer));
    }
    return new ServerCost(counters);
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

  private static Optional<Counters> ask(String address) {
    HttpURLConnection connection = null;
    try {
      connection =
          (HttpURLConnection) URI.create("http://" + address + "/metrics").toURL().openConnection();
      connection.setConnectTimeout(TIMEOUT_MILLIS);
      connection.setReadTimeout(TIMEOUT_MILLIS);
      try (var lines =
          new BufferedReader(
              new InputStreamReader(connection.getInputStream(), StandardCharsets.UTF_8))) {
        return Optional.of(parse(lines.lines().limit(MAX_LINES).toList()));
      }
    } catch (IOException | RuntimeException e) {
      // The benchmark runs without these figures and reports them as null.
      return Optional.empty();
    } finally {
      if (connection != null) {
        connection.disconnect();
      }
    }
  }

  /** Reads the Prometheus text format; a metric with labels is the sum over them. */
  static Counters parse(List<String> lines) {
    return new Counters(sum(lines, CPU), sum(lines, LOG_BYTES), sum(lines, WRITTEN_BYTES));
  }

  private static double sum(List<String> lines, String metric) {
    double sum = Double.NaN;
    for (String line : lines) {
      if (!line.startsWith(metric)) {
        continue;
      }
      String rest = line.substring(metric.length());
      int value = rest.startsWith("{") ? rest.lastIndexOf('}') + 1 : 0;
      if (value >= rest.length() || rest.charAt(value) != ' ') {
        continue;
      }
      double number = Double.parseDouble(rest.substring(value).strip().split(" ", 2)[0]);
      sum = Double.isNaN(sum) ? number : sum + number;
    }
    return sum;
  }
}
