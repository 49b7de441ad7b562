package io.keelmq.broker.archive;

import static io.keelmq.broker.archive.FileStoreTest.assertFails;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.keelmq.broker.archive.ArchiveException.Kind;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The answers that a real store gives only on a bad day, from a server of the test. */
class S3StoreTest {
  private record Request(String line, Headers headers, String body) {}

  @TempDir Path folder;
  private final List<Request> requests = new CopyOnWriteArrayList<>();
  private volatile HttpHandler answer;
  private HttpServer server;
  private ObjectStore store;

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        "/",
        call -> {
          String body = new String(call.getRequestBody().readAllBytes(), UTF_8);
          String line = call.getRequestMethod() + " " + call.getRequestURI();
          requests.add(new Request(line, call.getRequestHeaders(), body));
          answer.handle(call);
        });
    server.start();
    keys("first");
    store = open(Duration.ofMinutes(1));
  }

  @AfterEach
  void stop() {
    store.close();
    server.stop(0);
  }

  @Test
  void sendsPlainSignedBytesWithTheCurrentCredentials() throws IOException {
    answer = call -> send(call, 200, "");
    byte[] content = "content".getBytes(UTF_8);

    store.put("g/a", content);
    keys("second");
    store.put("g/b", content);

    Request put = requests.get(0);
    assertEquals("PUT /bucket/prefix/g/a", put.line());
    assertEquals("content", put.body());
    assertFalse(put.headers().keySet().toString().contains("checksum"));
    assertTrue(put.headers().getFirst("Authorization").contains("Credential=first/"));
    assertTrue(requests.get(1).headers().getFirst("Authorization").contains("Credential=second/"));
  }

  @Test
  void readsARange() throws IOException {
    answer = call -> sendRange(call, "2-4/9", "abc");

    assertArrayEquals("abc".getBytes(UTF_8), store.get("g/a", 2, 3));
    assertEquals("bytes=2-4", requests.get(0).headers().getFirst("Range"));
  }

  @Test
  void blamesAnObjectOnlyIfTheStoreDoes() {
    refuse(404, "NoSuchKey", Kind.MISSING);
    refuse(416, "InvalidRange", Kind.DAMAGED);
    refuse(404, "NoSuchBucket", Kind.UNAVAILABLE);
    refuse(403, "AccessDenied", Kind.UNAVAILABLE);

    answer = call -> sendRange(call, "2-3/4", "ab");
    assertFails(Kind.DAMAGED, () -> store.get("g/a", 2, 3));
    answer = call -> send(call, 404, "<html>a proxy</html>");
    assertFails(Kind.UNAVAILABLE, () -> store.get("g/a", 2, 3));
    answer = call -> send(call, 200, "the whole object");
    assertFails(Kind.UNAVAILABLE, () -> store.get("g/a", 2, 3));
  }

  @Test
  void knowsAShortObjectThatOssSendsWhole() throws IOException {
    answer = call -> sendWhole(call, S3Upload.CONTENT_TYPE, "abcd");

    assertFails(Kind.DAMAGED, () -> store.get("g/a", 2, 3));
    assertFails(Kind.DAMAGED, () -> store.get("g/a", 9, 3));
    assertArrayEquals("abcd".getBytes(UTF_8), store.get("g/a", 0, 4));
    assertEquals(4, store.size("g/a"));
    assertFails(Kind.UNAVAILABLE, () -> store.get("g/a", 1, 2));
  }

  @Test
  void takesNoPageOfAProxyForAShortObject() {
    answer = call -> sendWhole(call, "text/html", "<html>log in</html>");
    assertFails(Kind.UNAVAILABLE, () -> store.get("g/a", 100, 3));
    answer = call -> send(call, 200, "ok");
    assertFails(Kind.UNAVAILABLE, () -> store.get("g/a", 100, 3));
  }

  @Test
  void readsTheSizeOfAnObject() throws IOException {
    answer = call -> sendRange(call, "0-0/5000000000", "a");
    assertEquals(5_000_000_000L, store.size("g/a"));
    answer = call -> send(call, 416, "<Error><Code>InvalidRange</Code></Error>");
    assertEquals(0, store.size("g/a"));
    answer = call -> send(call, 404, "<Error><Code>NoSuchKey</Code></Error>");
    assertFails(Kind.MISSING, () -> store.size("g/a"));
    answer = call -> send(call, 404, "<Error><Code>NoSuchBucket</Code></Error>");
    assertFails(Kind.UNAVAILABLE, () -> store.size("g/a"));
  }

  @Test
  void repeatsAnAnswerThatBreaksOffAndThenGivesUp() {
    answer = call -> sendRange(call, "2-4/9", "a");

    assertFails(Kind.UNAVAILABLE, () -> store.get("g/a", 2, 3));

    assertEquals(S3Calls.MAX_ATTEMPTS, requests.size());
  }

  @Test
  void givesUpOnASilentStore() {
    answer = call -> {};

    try (ObjectStore impatient = open(Duration.ofMillis(50))) {
      assertFails(Kind.UNAVAILABLE, () -> impatient.get("g/a", 0, 1));
      assertFails(Kind.UNAVAILABLE, () -> impatient.delete("g/a"));
    }
  }

  private void refuse(int status, String code, Kind expected) {
    String error = "<Error><Code>%s</Code><Message>hunter2</Message></Error>".formatted(code);
    answer = call -> send(call, status, error);

    ArchiveException failure = assertFails(expected, () -> store.get("g/a", 2, 3));

    assertFalse(failure.getMessage().contains("hunter2"), failure.getMessage());
  }

  private void keys(String id) throws IOException {
    Files.writeString(
        folder.resolve("keys"), "AWS_ACCESS_KEY_ID=" + id + "\nAWS_SECRET_ACCESS_KEY=hunter2\n");
  }

  private ObjectStore open(Duration attemptTime) {
    var endpoint = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
    var keys = new S3Identity.Keys(S3Keys.source(Optional.of(folder.resolve("keys")), Map.of()));
    return S3Store.open(
        new S3Bucket(endpoint, "us-east-1", true, "bucket", "prefix/", keys), attemptTime);
  }

  private static void sendRange(HttpExchange call, String range, String body) throws IOException {
    call.getResponseHeaders().add("Content-Range", "bytes " + range);
    send(call, 206, body);
  }

  private static void sendWhole(HttpExchange call, String type, String body) throws IOException {
    call.getResponseHeaders().add("ETag", "\"tag\"");
    call.getResponseHeaders().add("Content-Type", type);
    send(call, 200, body);
  }

  private static void send(HttpExchange call, int status, String body) throws IOException {
    try (call) {
      call.sendResponseHeaders(status, body.isEmpty() ? -1 : body.length());
      call.getResponseBody().write(body.getBytes(UTF_8));
    }
  }
}
