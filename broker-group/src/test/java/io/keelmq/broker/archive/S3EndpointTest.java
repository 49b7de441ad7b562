package io.keelmq.broker.archive;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Lists;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.keelmq.server.Settings;
import io.keelmq.server.tls.ServerCertificate;
import io.keelmq.tls.Pem;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * HTTPS, and buckets in host names. For host names the client has a JVM of its own, which trusts
 * only the test's certificate, and finds names in a file instead of the DNS.
 */
class S3EndpointTest {

  private static final char[] PASSWORD = "password".toCharArray();

  @TempDir Path folder;

  private final List<String> requests = new CopyOnWriteArrayList<>();
  private SSLContext tls;
  private HttpsServer server;

  @BeforeEach
  void start() throws Exception {
    var own =
        ServerCertificate.fresh(
            List.of("127.0.0.1", "localhost", "bucket.localhost"), Instant.now());
    var chain = new Pem("chain", own.chainPem());
    KeyStore keys = KeyStore.getInstance("JKS");
    keys.load(null, null);
    keys.setKeyEntry(
        "server", new Pem("key", own.keyPem()).keyOf(chain), PASSWORD, chain.certificates());
    try (var out = Files.newOutputStream(folder.resolve("trusted"))) {
      keys.store(out, PASSWORD);
    }
    var managers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    managers.init(keys, PASSWORD);
    tls = SSLContext.getInstance("TLS");
    tls.init(managers.getKeyManagers(), null, null);

    server = HttpsServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(tls));
    server.createContext(
        "/",
        call -> {
          try (call) {
            String host = call.getRequestHeaders().getFirst("Host").replaceFirst(":.*", "");
            String body = new String(call.getRequestBody().readAllBytes(), UTF_8);
            requests.add(host + call.getRequestURI() + " " + body);
            call.sendResponseHeaders(200, -1);
          }
        });
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  @Test
  void namesTheBucketInEitherStyleAndChecksTheNameInTheCertificate() throws Exception {
    String output = upload("bucket path", "bucket host", "other host");

    assertEquals(
        List.of("localhost/bucket/prefix/g/a content", "bucket.localhost/prefix/g/a content"),
        requests,
        output);
    assertTrue(output.matches("(?s).*UNAVAILABLE .*s3://other/.*other\\.localhost.*"), output);
  }

  @Test
  void sendsNothingToAServerThatItsJvmDoesNotTrust() throws IOException {
    String endpoint = "https://127.0.0.1:" + server.getAddress().getPort();

    String result = Client.put(endpoint, "bucket path");

    assertTrue(result.matches("UNAVAILABLE .*certification path.*"), result);
    assertEquals(List.of(), requests);
  }

  /** The socket's buffers are smaller than the object, so the client blocks in a write. */
  @Test
  void anUploadEndsIfTheStoreStopsReading() throws Exception {
    String output = uploadTo("HTTP/1.1 100 Continue\r\n\r\n");

    assertTrue(output.matches("(?s).*UNAVAILABLE .*(Timeout|closed).*"), output);
  }

  @Test
  void anUploadThatIsRefusedBeforeItsBodyReportsTheCode() throws Exception {
    String error = "<Error><Code>KMS.DisabledException</Code></Error>";

    String output =
        uploadTo(
            "HTTP/1.1 400 Bad\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s"
                .formatted(error.length(), error));

    assertTrue(output.contains("it answers 400 KMS.DisabledException"), output);
  }

  /** Runs a {@link LargeUpload} against a store that reads the headers, answers, and freezes. */
  private String uploadTo(String answer) throws Exception {
    var connections = new CopyOnWriteArrayList<Socket>();
    try (ServerSocket store = tls.getServerSocketFactory().createServerSocket()) {
      store.setReceiveBufferSize(4_096);
      store.bind(new InetSocketAddress("127.0.0.1", 0));
      Thread.ofVirtual()
          .start(() -> {
            while (!store.isClosed()) {
              try {
                connections.add(store.accept());
                var in = new InputStreamReader(connections.getLast().getInputStream(), UTF_8);
                requests.add(
                    new BufferedReader(in)
                        .lines()
                        .takeWhile(line -> !line.isEmpty())
                        .collect(Collectors.joining("\n")));
                connections.getLast().getOutputStream().write(answer.getBytes(UTF_8));
              } catch (IOException | UncheckedIOException e) {
                requests.add(e.toString());
              }
            }
          });
      return run(LargeUpload.class, List.of("https://localhost:" + store.getLocalPort()));
    } finally {
      for (Socket connection : connections) {
        connection.close();
      }
    }
  }

  /**
   * @param targets each a bucket and a style
   * @return what the client has printed
   */
  private String upload(String... targets) throws Exception {
    return run(
        Client.class, Lists.asList("https://localhost:" + server.getAddress().getPort(), targets));
  }

  private String run(Class<?> main, List<String> arguments) throws Exception {
    Files.writeString(
        folder.resolve("hosts"), "127.0.0.1 localhost bucket.localhost other.localhost\n");
    var command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Djdk.net.hosts.file=" + folder.resolve("hosts"),
                "-Djavax.net.ssl.trustStore=" + folder.resolve("trusted"),
                "--class-path=" + System.getProperty("java.class.path"),
                main.getName()));
    command.addAll(arguments);
    Path output = folder.resolve("output");
    var builder = new ProcessBuilder(command).redirectErrorStream(true);
    // It may name a proxy.
    builder.environment().clear();
    Process client = builder.redirectOutput(output.toFile()).start();
    try {
      assertTrue(client.waitFor(3, TimeUnit.MINUTES));
      return Files.readString(output);
    } finally {
      client.destroyForcibly();
    }
  }

  /** Its argument is the endpoint. */
  static final class LargeUpload {

    private LargeUpload() {}

    public static void main(String[] arguments) {
      try (ObjectStore store = S3UploadTest.open(arguments[0], Duration.ofSeconds(1))) {
        store.put("g/a", new byte[S3Upload.PART_BYTES]);
      } catch (ArchiveException e) {
        System.out.println(e.kind() + " " + e.getMessage());
      }
    }
  }

  /** Its arguments are the endpoint and the targets. */
  static final class Client {

    private Client() {}

    public static void main(String[] arguments) {
      for (String target : List.of(arguments).subList(1, arguments.length)) {
        System.out.println(put(arguments[0], target));
      }
    }

    static String put(String endpoint, String target) {
      var keys = Map.of("AWS_ACCESS_KEY_ID", "id", "AWS_SECRET_ACCESS_KEY", "secret");
      String[] words = target.split(" ", 2);
      Settings settings =
          Settings.parse(
              ArchiveOptions.KEYS,
              List.of(
                  "archive.url=s3://" + words[0] + "/prefix",
                  "archive.s3.style=" + words[1],
                  "archive.s3.endpoint=" + endpoint));
      try (ObjectStore store = ArchiveOptions.of(settings, keys).orElseThrow().store().get()) {
        store.put("g/a", "content".getBytes(UTF_8));
        return "stored";
      } catch (ArchiveException e) {
        return e.kind() + " " + e.getMessage();
      }
    }
  }
}
