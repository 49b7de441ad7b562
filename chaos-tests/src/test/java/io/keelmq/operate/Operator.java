package io.keelmq.operate;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.Admin;
import io.keelmq.local.Distribution;
import io.keelmq.sdk.Processes;
import io.keelmq.testing.Progress;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;

/** What an operator does from outside: HTTP requests and command lines. */
final class Operator {
  static final Duration DEADLINE = Duration.ofMinutes(2);

  /** A check often runs a whole command, and takes CPU time from the brokers that it waits for. */
  private static final Duration POLL = Duration.ofMillis(200);

  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private Operator() {}

  static void eventually(ThrowingRunnable check) {
    await()
        .pollInterval(POLL)
        .atMost(DEADLINE)
        .ignoreExceptionsInstanceOf(IOException.class)
        .untilAsserted(check);
  }

  static void addGroup(Admin admin, String group, String node) {
    admin.addBrokerGroup(group, List.of(node), 1, DEADLINE);
  }

  static void awaitHighestLevel(Admin admin, String group) {
    Progress.untilTrue(() -> hasHighestLevel(admin, group), admin::clusterStatus);
  }

  private static boolean hasHighestLevel(Admin admin, String group) {
    return admin.clusterStatus().groups().stream()
        .filter(each -> each.route().getBrokerGroup().equals(group))
        .flatMap(each -> each.replicas().stream())
        .flatMap(replica -> replica.status().stream())
        .anyMatch(status ->
            status.getReady() && status.getFeatureLevel() == status.getFeatureLevelMost());
  }

  static void assertHas(String text, String... parts) {
    for (String part : parts) {
      assertTrue(text.contains(part), () -> part + " is not in " + text);
    }
  }

  static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return HTTP.send(request.timeout(DEADLINE).build(), HttpResponse.BodyHandlers.ofString());
  }

  static String get(URI address) throws Exception {
    return send(HttpRequest.newBuilder(address)).body();
  }

  static HttpRequest.Builder call(URI console, String name, String json) {
    return HttpRequest.newBuilder(console.resolve("api/" + name))
        .header("X-KeelMQ-Session", "none")
        .POST(HttpRequest.BodyPublishers.ofString(json));
  }

  /** Fails unless the program ends with 0. */
  static String run(Path folder, String... command) throws Exception {
    return String.join(
        "\n",
        Processes.run(
            folder,
            Map.of(),
            Files.createTempFile(Path.of("target").toAbsolutePath(), "operator", ".log"),
            DEADLINE.multipliedBy(3),
            List.of(command)));
  }

  static String keelmq(String endpoints, String line) throws Exception {
    return run(
        Path.of("."),
        Stream.concat(
                Stream.of(
                    Distribution.find().home().resolve("bin/keelmq").toString(),
                    "--endpoints",
                    endpoints,
                    "--timeout",
                    "60s"),
                Stream.of(line.split(" ", -1)))
            .toArray(String[]::new));
  }
}
