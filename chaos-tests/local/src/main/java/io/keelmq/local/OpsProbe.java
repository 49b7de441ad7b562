package io.keelmq.local;

import io.keelmq.client.doctor.OpsPage;
import io.keelmq.common.HostPort;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Queries a node at its ops port. Stateless; blocks up to its timeout. */
public final class OpsProbe {

  /**
   * @param role LEADER, FOLLOWER, CANDIDATE, UNINITIALIZED, NAME_SERVER, or empty if the response
   *     does not contain it
   */
  record Readiness(boolean ready, String role, String reason) {}

  private static final int MAX_ANSWER_BYTES = 64 * 1024;
  private static final Duration METRICS_TIMEOUT = Duration.ofSeconds(10);
  private static final int MAX_METRICS = 1_000_000;
  private static final Pattern ROLE = Pattern.compile("\"role\"\\s*:\\s*\"([A-Z_]*)\"");
  private static final Pattern REASON =
      Pattern.compile("\"reason\"\\s*:\\s*\"((?:[^\"\\\\]|\\\\.)*)\"");

  private OpsProbe() {}

  /** Empty if there is no response in time. */
  static Optional<Readiness> readiness(HostPort ops, Duration timeout) {
    return get(
        ops,
        "/ready",
        timeout,
        (status, in) -> {
          String body = new String(in.readNBytes(MAX_ANSWER_BYTES), StandardCharsets.UTF_8);
          return new Readiness(status == 200, find(ROLE, body), find(REASON, body));
        });
  }

  /**
   * Whether the broker leads the first broker group. The role of a broker without a replica of that
   * group is its role in another one.
   */
  static boolean leadsFirstGroup(HostPort ops, Duration timeout) {
    // The metrics of other groups have a label.
    return metrics(ops, timeout).contains("keelmq_leader 1.0");
  }

  /**
   * The sum of all lines of a metric.
   *
   * @throws IllegalStateException if the node does not answer, or has no such line
   */
  public static double metric(Node node, String name) {
    return metric(node, name, "");
  }

  /** The same for the lines with a label, such as {@code group="billing"}. */
  public static double metric(Node node, String name, String label) {
    return sum(node, name, label)
        .orElseThrow(() -> new IllegalStateException(node.id() + " does not report " + name));
  }

  /** As {@link #metric}, but empty instead of failing, for example while the node starts. */
  public static OptionalDouble ifAnswered(Node node, String name) {
    return sum(node, name, "");
  }

  private static OptionalDouble sum(Node node, String name, String label) {
    List<String> lines =
        metrics(node.ops(), METRICS_TIMEOUT).stream().filter(line -> line.contains(label)).toList();
    return new OpsPage(lines, 0, 0).sum(name);
  }

  private static List<String> metrics(HostPort ops, Duration timeout) {
    return get(
            ops,
            "/metrics",
            timeout,
            (status, in) ->
                new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8))
                    .lines()
                    .limit(MAX_METRICS)
                    .toList())
        .orElse(List.of());
  }

  /** Reads the body of a response. */
  private interface Reader<T> {
    T read(int status, InputStream body) throws IOException;
  }

  private static <T> Optional<T> get(
      HostPort ops, String path, Duration timeout, Reader<T> reader) {
    HttpURLConnection connection = null;
    try {
      connection = (HttpURLConnection) URI.create("http://" + ops + path).toURL().openConnection();
      connection.setConnectTimeout((int) timeout.toMillis());
      connection.setReadTimeout((int) timeout.toMillis());
      int status = connection.getResponseCode();
      try (InputStream in =
          status < 400 ? connection.getInputStream() : connection.getErrorStream()) {
        return Optional.of(reader.read(status, in == null ? InputStream.nullInputStream() : in));
      }
    } catch (IOException | UncheckedIOException e) {
      return Optional.empty();
    } finally {
      if (connection != null) {
        connection.disconnect();
      }
    }
  }

  private static String find(Pattern pattern, String body) {
    Matcher matcher = pattern.matcher(body);
    return matcher.find() ? matcher.group(1).replace("\\\"", "\"").replace("\\\\", "\\") : "";
  }
}
