package io.keelmq.server;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.common.HostPort;
import io.keelmq.testing.Seeds;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OpsServerTest {

  private static final HostPort ANY_PORT = new HostPort("127.0.0.1", 0);

  private final HttpClient http = HttpClient.newHttpClient();
  private final Metrics metrics = new Metrics();
  private volatile OpsServer.Health health = OpsServer.Health.SOUND;
  private volatile OpsServer.Readiness readiness =
      new OpsServer.Readiness(true, "LEADER", "says \"hi\"\n");
  private OpsServer server;

  @BeforeEach
  void start() throws IOException {
    server = new OpsServer(ANY_PORT, metrics, () -> health, () -> readiness);
    server.start(Scheduler.SYSTEM);
  }

  @AfterEach
  void stop() {
    server.close();
  }

  @Test
  void servesMetrics() throws Exception {
    metrics.counter("keelmq_sends_total", "Sends.").inc();

    var answer = get("/metrics");

    assertEquals(200, answer.statusCode());
    assertTrue(answer.body().contains("keelmq_sends_total 1.0"), answer.body());
    assertTrue(answer.headers().firstValue("Content-Type").orElseThrow().startsWith("text/plain"));
  }

  @Test
  void readinessIsAStatusAndALineOfJson() throws Exception {
    var answer = get("/ready");

    assertEquals(200, answer.statusCode());
    assertEquals(
        "{\"ready\":true,\"role\":\"LEADER\",\"reason\":\"says \\\"hi\\\"\\n\"}\n", answer.body());

    readiness = new OpsServer.Readiness(false, "CANDIDATE", "");
    assertEquals(503, get("/ready").statusCode());
  }

  @Test
  void healthIsAStatusAndALineOfJson() throws Exception {
    assertEquals(200, get("/health").statusCode());

    health = new OpsServer.Health(false, "the log is poisoned");

    assertEquals(503, get("/health").statusCode());
    assertTrue(get("/health").body().contains("the log is poisoned"));
  }

  @Test
  void unknownPathIs404AndOtherMethodsAre405() throws Exception {
    assertEquals(404, get("/nothing").statusCode());
    var post = request("/health").POST(BodyPublishers.ofString("x")).build();
    assertEquals(405, http.send(post, BodyHandlers.ofString()).statusCode());
  }

  @Test
  void aFailingSupplierFailsOnlyItsRequest() throws Exception {
    readiness = null;

    assertEquals(500, get("/ready").statusCode());
    assertTrue(get("/ready").body().contains("NullPointerException"));

    assertEquals(200, get("/health").statusCode());
  }

  @Test
  void garbageDoesNoHarm() throws Exception {
    var random = Seeds.random(42);
    for (int i = 0; i < 50; i++) {
      var bytes = new byte[1 + random.nextInt(2000)];
      random.nextBytes(bytes);
      try (Socket socket = connect()) {
        socket.getOutputStream().write(bytes);
      } catch (IOException e) {
        // The server may close the connection before it has read everything.
        assertTrue(e.getMessage() != null);
      }
    }

    assertEquals(200, get("/health").statusCode());
  }

  @ParameterizedTest
  @ValueSource(strings = {"hello\r\n\r\n", "GET /%% HTTP/1.1\r\n\r\n"})
  void aMalformedRequestIs400(String sent) throws Exception {
    try (Socket socket = connect()) {
      write(socket, sent);

      assertEquals("HTTP/1.1 400", text(socket.getInputStream().readNBytes(12)));
    }
  }

  @Test
  void closesAnIncompleteRequest() throws Exception {
    server.close();
    server.start(Scheduler.SYSTEM, Duration.ofMillis(100));

    try (Socket socket = connect()) {
      write(socket, "GET /hea");
      awaitClosed(socket);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "GET /hea", "GET /health HTTP/1.1\r\n\r\n"})
  void idleAndSlowConnectionsDoNotLockOutProbes(String sent) throws Exception {
    var sockets = new ArrayList<Socket>();
    try {
      for (int i = 0; i < 100; i++) {
        Socket socket = connect();
        sockets.add(socket);
        write(socket, sent);
        if (sent.endsWith("\n")) {
          assertEquals("HTTP/1.1 200", text(socket.getInputStream().readNBytes(12)));
        }
      }

      assertEquals(200, get("/health").statusCode());
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  @Test
  void answersPipelinedRequestsInOrderAndHeadWithoutContent() throws Exception {
    try (Socket socket = connect()) {
      write(
          socket,
          "HEAD /health HTTP/1.1\r\n\r\nGET /nothing HTTP/1.1\r\n\r\nGET /ready HTTP/1.0\r\n\r\n");

      String all = text(socket.getInputStream().readAllBytes());

      assertTrue(all.matches("(?s)HTTP/1.1 200.*HTTP/1.1 404.*HTTP/1.1 200.*LEADER.*"), all);
      assertFalse(all.contains("sound"), all);
    }
  }

  @Test
  void answersAClientThatHasEndedItsOutput() throws Exception {
    try (Socket socket = connect()) {
      write(socket, "GET /health HTTP/1.1\r\n\r\n");
      socket.shutdownOutput();

      assertTrue(text(socket.getInputStream().readAllBytes()).contains("sound"));
    }
  }

  @Test
  void aLargeBodyIsCutAndALargeResponseArrivesWhole() throws Exception {
    server.mount("/echo", call -> call.respond(200, "text/plain", call.body()));
    var body = new byte[2 * HttpCall.MAX_BODY_BYTES];
    Seeds.random(42).nextBytes(body);

    var post = request("/echo").POST(BodyPublishers.ofByteArray(body)).expectContinue(true).build();

    assertArrayEquals(
        Arrays.copyOf(body, HttpCall.MAX_BODY_BYTES + 1),
        http.send(post, BodyHandlers.ofByteArray()).body());
  }

  @Test
  void theErrorForAUsedPortNamesItAndItsSetting() {
    var second =
        new OpsServer(
            new HostPort("127.0.0.1", server.port()), metrics, () -> health, () -> readiness);

    String message =
        assertThrows(IOException.class, () -> second.start(Scheduler.SYSTEM)).getMessage();

    assertTrue(message.contains("127.0.0.1:" + server.port()), message);
    assertTrue(message.contains("ops.listen"), message);
  }

  private static void write(Socket socket, String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.US_ASCII);
  }

  private static void awaitClosed(Socket socket) throws IOException {
    socket.setSoTimeout(60_000);
    try {
      assertEquals(-1, socket.getInputStream().read());
    } catch (SocketException e) {
      // The server closed it before it had read the request.
      assertTrue(e.getMessage().contains("reset"), e.toString());
    }
  }

  private Socket connect() throws IOException {
    return new Socket(InetAddress.getLoopbackAddress(), server.port());
  }

  private HttpResponse<String> get(String path) throws IOException, InterruptedException {
    return http.send(request(path).build(), BodyHandlers.ofString());
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + path))
        .timeout(Duration.ofSeconds(60));
  }
}
