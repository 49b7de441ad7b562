package io.keelmq.local.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.keelmq.local.ClusterFailure;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Job's decisions, with a double of the API server. KubernetesTest has the real one. */
class KubernetesJobTest {

  private static final String RUNS = "state: {running: {}}, started: true, restartCount: 0";
  private static final String FAILS = "state: {running: {}}, started: false, restartCount: 3";
  private static final String WAITS = "state: {waiting: {}}, started: false, restartCount: 0";

  @TempDir Path folder;

  private final Map<String, String> objects = new ConcurrentHashMap<>();
  private final List<String> changes = new CopyOnWriteArrayList<>();
  private final List<String> lines = new ArrayList<>();
  private volatile int statusOfChanges = 200;
  private HttpServer server;
  private Servers brokers;
  private KubernetesJob job;

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext("/", this::answer);
    server.start();
    Files.writeString(folder.resolve("namespace"), "mq");
    Files.writeString(folder.resolve("token"), "token");
    URI address = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
    var api = new ApiServer(HttpClient.newHttpClient(), address, folder);
    brokers = new Servers(api, "keelmq", lines::add);
    job = new KubernetesJob(() -> api, lines::add);
    statefulSet("keelmq", 2);
    statefulSet("keelmq-ns", 2);
    created("configmaps/keelmq-cluster", "12:00:00");
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  @Test
  void evictsOneOutdatedBrokerWhenAllAreReady() throws IOException {
    pod(0, "new", RUNS, true);
    pod(1, "old", RUNS, true);
    pod(2, "old", RUNS, true);

    assertFalse(brokers.continueUpdate());

    assertEquals(List.of("POST pods/keelmq-1/eviction"), changes);
  }

  @Test
  void stopsNoBrokerWhileAnotherIsNotReadyOrMissing() throws IOException {
    pod(0, "old", RUNS, true);
    pod(1, "old", RUNS, true);

    assertFalse(brokers.continueUpdate());
    pod(2, "new", WAITS, false);
    assertFalse(brokers.continueUpdate());

    assertEquals(List.of(), changes);
    assertEquals("waiting for keelmq-2 to become ready", lines.get(1));
  }

  @Test
  void replacesTheBrokerThatIsNotReadyFirst() throws IOException {
    pod(0, "old", RUNS, true);
    pod(1, "old", RUNS, true);
    pod(2, "old", RUNS, false);

    brokers.continueUpdate();

    assertEquals(List.of("POST pods/keelmq-2/eviction"), changes);
  }

  @Test
  void bypassesTheBudgetOnlyForOutdatedBrokersThatDoNotRun() throws IOException {
    pod(0, "old", FAILS, false);
    pod(1, "old", RUNS, false);
    pod(2, "old", WAITS, false);

    brokers.continueUpdate();

    assertEquals(List.of("DELETE pods/keelmq-0", "DELETE pods/keelmq-2"), changes);
  }

  @Test
  void isCompleteOnlyWhenKubernetesHasReadTheNewTemplate() throws IOException {
    List.of(0, 1, 2).forEach(number -> pod(number, "new", RUNS, true));
    assertTrue(brokers.continueUpdate());

    statefulSet("keelmq", 1);

    assertThrows(IOException.class, brokers::continueUpdate);
  }

  @Test
  void waitsForTheBudgetButNotForAMissingRight() {
    List.of(0, 1, 2).forEach(number -> pod(number, "old", RUNS, true));

    statusOfChanges = 429;
    assertThrows(IOException.class, brokers::continueUpdate);
    statusOfChanges = 403;
    assertEquals(
        "POST /api/v1/namespaces/mq/pods/keelmq-0/eviction: 403 the reason",
        assertThrows(ClusterFailure.class, brokers::continueUpdate).getMessage());
  }

  @Test
  void createsAClusterOnNewVolumesOnlyOnce() throws Exception {
    created("persistentvolumeclaims/data-keelmq-0", "12:00:00");

    assertTrue(creates(false));
    assertFalse(creates(false));
    assertFalse(creates(true));
  }

  @Test
  void createsNoClusterOnTheClaimsOfAnEarlierInstallationOrAfterTheirLoss() throws Exception {
    created("persistentvolumeclaims/data-keelmq-1", "11:59:59");
    assertFalse(creates(false));

    created("persistentvolumeclaims/data-keelmq-1", "13:00:00");

    assertFalse(creates(false));
  }

  @Test
  void completesARestoreWhoseClaimIsOlder() throws Exception {
    created("persistentvolumeclaims/data-keelmq-0", "11:00:00");

    assertTrue(creates(true));
  }

  @Test
  void repeatsACreationThatHasFailed() throws Exception {
    assertEquals(4, job.create(false, "keelmq", List.of("sh", "-c", "exit 4")));

    assertTrue(creates(false));
  }

  private boolean creates(boolean restored) throws Exception {
    Path sign = folder.resolve("created");
    assertEquals(0, job.create(restored, "keelmq", List.of("touch", sign.toString())));
    return Files.deleteIfExists(sign);
  }

  private void statefulSet(String name, int observed) {
    objects.put(
        "statefulsets/" + name,
        "{metadata: {generation: 2}, spec: {replicas: 3}, status: {observedGeneration: %d, updateRevision: new}}"
            .formatted(observed));
  }

  private void pod(int number, String revision, String container, boolean ready) {
    objects.put(
        "pods/keelmq-" + number,
        """
        {metadata: {uid: u, labels: {controller-revision-hash: %s}},
         status: {containerStatuses: [{name: keelmq, %s}], conditions: [{type: Ready, status: '%s'}]}}\
        """
            .formatted(revision, container, ready ? "True" : "False"));
  }

  private void created(String object, String time) {
    objects.put(object, "{metadata: {creationTimestamp: '2027-01-05T" + time + "Z'}}");
  }

  private void answer(HttpExchange exchange) throws IOException {
    String object = exchange.getRequestURI().getPath().replaceFirst(".*/namespaces/mq/", "");
    String method = exchange.getRequestMethod();
    String request = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
    int status = objects.containsKey(object) ? 200 : 404;
    if (!method.equals("GET")) {
      changes.add(method + " " + object);
      status = statusOfChanges;
    }
    if (method.equals("PATCH")) {
      objects.put(object, request);
    }
    byte[] body = objects.getOrDefault(object, "{message: 'the reason'}").getBytes(UTF_8);
    // Otherwise the body would wait for the acknowledgement of its headers.
    exchange.getResponseHeaders().set("Connection", "close");
    try (exchange) {
      exchange.sendResponseHeaders(status, body.length);
      exchange.getResponseBody().write(body);
    }
  }
}
