package io.keelmq.chaos.archive;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.keelmq.broker.archive.ArchiveException;
import io.keelmq.broker.archive.ArchiveOptions;
import io.keelmq.broker.archive.ObjectStore;
import io.keelmq.common.ConfigurationException;
import io.keelmq.local.Sandbox;
import io.keelmq.local.SystemCommand;
import io.keelmq.server.Settings;
import io.keelmq.testing.Progress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

/** The steps of {@link RolesTest}. One server stands in for S3 and all sources of credentials. */
final class RolesRun {
  /** The port is free, because the namespace is new. */
  static final String URL = "http://127.0.0.1:8400";

  static final String TOKEN = "token-of-the-pod";

  private static final String PROFILES = "/latest/meta-data/iam/security-credentials/";
  private static final String OBJECT = "/bucket/g/a";

  /** The path of each request, and for S3 the id and the token of its credentials. */
  private final List<String> requests = new CopyOnWriteArrayList<>();

  private volatile boolean refuses;

  private RolesRun() {}

  public static void main(String[] arguments) throws Exception {
    if (!Sandbox.isInside()) {
      System.exit(Sandbox.run(RolesRun.class, List.of()));
    }
    Sandbox.endWithOutside();
    SystemCommand.output(List.of("ip", "link", "set", "lo", "up"));
    var run = new RolesRun();
    var address = new InetSocketAddress("127.0.0.1", URI.create(URL).getPort());
    HttpServer server = HttpServer.create(address, 0, "/", run::answer);
    server.start();
    try {
      run.asksNoSourceWithoutTheSetting();
      run.assertAsks("web-identity", "/");
      run.assertAsks("container", "/container");
      run.assertAsks("instance", "/latest/api/token", PROFILES, PROFILES + "keelmq");
      run.assertBlames("web-identity", "STS gives no credentials: it answers 403 AccessDenied");
      run.assertBlames("container", "the container's agent gives no credentials: it answers 403");
      run.assertBlames("instance", "metadata service gives no credentials: it answers 403");
    } finally {
      server.stop(0);
    }
  }

  private void asksNoSourceWithoutTheSetting() throws IOException {
    assertThrows(ConfigurationException.class, () -> open("", System.getenv()));
    var withKeys = new HashMap<>(System.getenv());
    withKeys.putAll(
        Map.of(
            "AWS_ACCESS_KEY_ID", "user", "AWS_SECRET_ACCESS_KEY", "s", "AWS_SESSION_TOKEN", "t"));

    try (ObjectStore store = open("", withKeys)) {
      store.put("g/a", new byte[1]);
    }

    assertEquals(List.of(OBJECT + " user t"), requests);
  }

  /** The source is asked at the first call, and its answer serves the second one too. */
  private void assertAsks(String role, String... paths) throws IOException {
    requests.clear();
    try (ObjectStore store = open(role, System.getenv())) {
      assertEquals(List.of(), requests);
      store.put("g/a", new byte[1]);
      store.delete("g/a");
    }

    var expected = new ArrayList<>(List.of(paths));
    expected.addAll(Collections.nCopies(2, OBJECT + " " + role + " session"));
    assertEquals(expected, requests);
  }

  /** The store works again when the source does. */
  private void assertBlames(String role, String expected) throws IOException {
    try (ObjectStore store = open(role, System.getenv())) {
      refuses = true;
      var failure = assertThrows(ArchiveException.class, () -> store.delete("g/a"));
      assertEquals(ArchiveException.Kind.UNAVAILABLE, failure.kind());
      assertTrue(failure.getMessage().contains(expected), failure.getMessage());
      assertFalse(failure.getMessage().contains(TOKEN), failure.getMessage());

      refuses = false;
      Progress.untilDespite(
          ArchiveException.class,
          () -> {
            store.delete("g/a");
            return requests.getLast();
          },
          (OBJECT + " " + role + " session")::equals);
    }
  }

  private static ObjectStore open(String role, Map<String, String> environment) {
    Settings settings =
        Settings.parse(
            ArchiveOptions.KEYS,
            "archive.url=s3://bucket",
            "archive.s3.endpoint=" + URL,
            "archive.s3.role=" + role);
    return ArchiveOptions.of(settings, environment).orElseThrow().store().get();
  }

  private void answer(HttpExchange call) throws IOException {
    String path = call.getRequestURI().getPath();
    String body = new String(call.getRequestBody().readAllBytes(), UTF_8);
    String signature = "" + call.getRequestHeaders().getFirst("Authorization");
    requests.add(
        path.equals(OBJECT)
            ? String.join(
                " ",
                path,
                signature.replaceFirst(".*Credential=([^/]*)/.*", "$1"),
                call.getRequestHeaders().getFirst("X-Amz-Security-Token"))
            : path);
    boolean hasToken = body.contains(TOKEN) || signature.equals(TOKEN);
    boolean needsToken = path.equals("/") || path.equals("/container");
    boolean isAllowed = !refuses && (hasToken || !needsToken);
    String answer =
        isAllowed
            ? contentOf(path)
            : "<ErrorResponse><Error><Code>AccessDenied</Code><Message>%s</Message></Error></ErrorResponse>"
                .formatted(TOKEN);
    try (call) {
      call.sendResponseHeaders(isAllowed ? 200 : 403, answer.isEmpty() ? -1 : answer.length());
      call.getResponseBody().write(answer.getBytes(UTF_8));
    }
  }

  private static String contentOf(String path) {
    Instant end = Instant.now().plus(Duration.ofHours(6));
    String json =
        """
        {"AccessKeyId": "%s", "SecretAccessKey": "s", "Token": "session", "Expiration": "%s"}
        """;
    return switch (path) {
      case "/" ->
          """
          <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
          <AccessKeyId>web-identity</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
          <SessionToken>session</SessionToken><Expiration>%s</Expiration>
          </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
          """
              .formatted(end);
      case "/container" -> json.formatted("container", end);
      case "/latest/api/token" -> "token-of-the-machine";
      case PROFILES -> "keelmq";
      case PROFILES + "keelmq" -> json.formatted("instance", end);
      default -> "";
    };
  }
}
