package io.keelmq.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.common.HostPort;
import io.keelmq.testing.Seeds;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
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
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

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

  /**
   * Goal: incomplete requests do not keep the threads. Method: send more of them than there are
   * threads, and wait until the server has closed them all.
   */
  @Test
  void closesIncompleteRequestsAndServesOthers() throws Exception {
    Process process = startAlone();
    var sockets = new ArrayList<Socket>();
    try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
      int port = Integer.parseInt(output.readLine());
      for (int i = 0; i < 12; i++) {
        var socket = new Socket(InetAddress.getLoopbackAddress(), port);
        sockets.add(socket);
        socket.getOutputStream().write("GET /hea".getBytes(StandardCharsets.US_ASCII));
      }

      for (Socket socket : sockets) {
        awaitClosed(socket);
      }

      assertEquals(
          200, http.send(request(port, "/health").build(), BodyHandlers.ofString()).statusCode());
    } finally {
      process.destroyForcibly();
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  @Test
  void aPoolOfIdleConnectionsDoesNotLockOutProbes() throws Exception {
    Process process =
        startAlone("-Dsun.net.httpserver.maxReqTime=-1", "-Dsun.net.httpserver.maxRspTime=-1");
    var pool = new ArrayList<Socket>();
    try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
      int port = Integer.parseInt(output.readLine());
      for (int i = 0; i < 100; i++) {
        var socket = new Socket(InetAddress.getLoopbackAddress(), port);
        pool.add(socket);
        socket
            .getOutputStream()
            .write("GET /health HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII));

        assertEquals(
            "HTTP/1.1 200",
            new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII));
      }
    } finally {
      process.destroyForcibly();
      for (Socket socket : pool) {
        socket.close();
      }
    }
  }

  /** Prints its port, and serves until its standard input ends. */
  static final class Alone {
    private Alone() {}

    public static void main(String[] arguments) throws IOException {
      var ready = new OpsServer.Readiness(true, "LEADER", "");
      try (var alone =
          new OpsServer(
              new HostPort("127.0.0.1", 0),
              new Metrics(),
              () -> OpsServer.Health.SOUND,
              () -> ready)) {
        alone.start(Scheduler.SYSTEM);
        System.out.println(alone.port());
        System.in.transferTo(OutputStream.nullOutputStream());
      }
    }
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

  /** The JDK reads its time limits once, so a server with other ones needs its own JVM. */
  private static Process startAlone(String... options) throws IOException {
    var command = new ArrayList<String>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-Xlog:disable"));
    command.addAll(List.of(options));
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Alone.class.getName()));
    return new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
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
    return request(server.port(), path);
  }

  private static HttpRequest.Builder request(int port, String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
        .timeout(Duration.ofSeconds(60));
  }
}
