package io.keelmq.server;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.keelmq.common.HostPort;
import io.keelmq.common.Json;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The ops HTTP port: {@code /metrics} (Prometheus text), {@code /health} (200 while the process is
 * healthy, else 503) and {@code /ready} (200 when it serves requests, else 503). The last two
 * return a line of JSON. A broker adds its console.
 *
 * <p>Thread-safe. Owns its dispatcher thread and a small pool. Closes slow and idle connections
 * after a few seconds.
 */
public final class OpsServer implements AutoCloseable {

  /** {@code reason} is empty while the process is healthy. */
  public record Health(boolean sound, String reason) {

    public static final Health SOUND = new Health(true, "");
  }

  /**
   * @param role a {@code ReplicaRole} by name, or NAME_SERVER
   * @param reason why it is not ready, or a problem that it tolerates; may be empty
   */
  public record Readiness(boolean ready, String role, String reason) {}

  /**
   * Whether a load balancer should bring new clients. Unlike readiness, it does not fail during an
   * election, which concerns all brokers alike.
   */
  public enum Standing {
    LEADS,
    SERVES,
    WITHDRAWN
  }

  /** Decides who may open a page. */
  @FunctionalInterface
  public interface PageCheck {
    /**
     * @param authorization the header; may be empty
     */
    boolean allows(String path, String authorization, InetAddress from);
  }

  /** The pages, apart from those that are mounted. */
  public static final List<String> PAGES = List.of("/metrics", "/health", "/ready");

  private static final Logger log = LoggerFactory.getLogger(OpsServer.class);

  private static final int THREADS = 4;
  private static final int MAX_CONNECTIONS = 64;
  private static final int BACKLOG = 32;
  private static final int PIECE_BYTES = 32 << 10;
  private static final int REQUEST_SECONDS = 2;
  private static final int RESPONSE_SECONDS = 15;

  private final HostPort listen;
  private final Metrics metrics;
  private final Supplier<Health> health;
  private final Supplier<Readiness> readiness;

  private volatile Optional<Map.Entry<String, HttpHandler>> mounted = Optional.empty();
  private volatile Map<String, BooleanSupplier> checks = Map.of();
  private volatile PageCheck check = (path, authorization, from) -> true;
  private Optional<SSLContext> tls = Optional.empty();
  private HttpServer server;
  private ExecutorService pool;

  /** The suppliers are called for each request, on a pool thread; they should not block. */
  public OpsServer(
      HostPort listen, Metrics metrics, Supplier<Health> health, Supplier<Readiness> readiness) {
    this.listen = listen;
    this.metrics = metrics;
    this.health = health;
    this.readiness = readiness;
  }

  /**
   * @throws IOException if the port cannot be opened; the message says what to do
   */
  public synchronized void start(Scheduler scheduler) throws IOException {
    limitConnections();
    try {
      var address = new InetSocketAddress(InetAddress.getByName(listen.host()), listen.port());
      if (tls.isPresent()) {
        HttpsServer https = HttpsServer.create(address, BACKLOG);
        https.setHttpsConfigurator(new HttpsConfigurator(tls.get()));
        server = https;
      } else {
        server = HttpServer.create(address, BACKLOG);
      }
    } catch (BindException | UnknownHostException e) {
      throw new IOException(
          "cannot listen on ops port %s: %s; stop the process that uses it or set ops.listen"
              .formatted(listen, e.getMessage()),
          e);
    }
    // One request per connection at a time: the queue cannot overflow.
    pool = scheduler.pool("ops", THREADS, MAX_CONNECTIONS);
    server.setExecutor(pool);
    server.createContext("/", this::answer);
    server.start();
  }

  /**
   * Serves {@code /ready?for=leader}, {@code /ready?for=clients} and {@code /ready?for=address}.
   *
   * @param canHoldAddress whether this machine may have the stable address
   */
  public void balanceBy(Supplier<Standing> standing, BooleanSupplier canHoldAddress) {
    checks =
        Map.of(
            "for=leader",
            () -> standing.get() == Standing.LEADS,
            "for=clients",
            () -> standing.get() != Standing.WITHDRAWN,
            "for=address",
            canHoldAddress);
  }

  /**
   * Serves the paths below {@code path}, and redirects the root there.
   *
   * @param handler must not block: its threads also answer the probes
   */
  public void mount(String path, HttpHandler handler) {
    mounted = Optional.of(Map.entry(path, handler));
  }

  /** Call this before {@link #start}. */
  public synchronized void useTls(SSLContext context) {
    tls = Optional.of(context);
  }

  public void guard(PageCheck newCheck) {
    check = newCheck;
  }

  /** The port in use, also if port 0 was configured. */
  public synchronized int port() {
    if (server == null) {
      throw new IllegalStateException("not started");
    }
    return server.getAddress().getPort();
  }

  @Override
  public synchronized void close() {
    if (server != null) {
      server.stop(0);
      pool.shutdownNow();
    }
  }

  /**
   * The JDK's server reads its limits from system properties. Those of the operator take
   * precedence.
   */
  private static void limitConnections() {
    setIfAbsent("sun.net.httpserver.maxReqTime", REQUEST_SECONDS);
    setIfAbsent("sun.net.httpserver.maxRspTime", RESPONSE_SECONDS);
    setIfAbsent("jdk.httpserver.maxConnections", MAX_CONNECTIONS);
    // Idle connections count too, and the pool of a proxy must leave some for the probes.
    setIfAbsent("sun.net.httpserver.maxIdleConnections", MAX_CONNECTIONS / 2);
    // Otherwise a body waits 40 ms for the acknowledgement of its headers.
    setIfAbsent("sun.net.httpserver.nodelay", true);
  }

  private static void setIfAbsent(String property, Object value) {
    if (System.getProperty(property) == null) {
      System.setProperty(property, value.toString());
    }
  }

  private void answer(HttpExchange exchange) throws IOException {
    if (mounted.isPresent()
        && (exchange.getRequestURI().getPath() + "/").startsWith(mounted.get().getKey() + "/")) {
      mounted.get().getValue().handle(exchange);
      return;
    }
    try (exchange) {
      String method = exchange.getRequestMethod();
      if (!method.equals("GET") && !method.equals("HEAD")) {
        exchange.getResponseHeaders().set("Allow", "GET, HEAD");
        send(exchange, 405, "text/plain", "405: only GET and HEAD are supported\n");
        return;
      }
      try {
        answer(exchange, exchange.getRequestURI().getPath());
      } catch (RuntimeException e) {
        log.warn("ops request failed path={}", exchange.getRequestURI().getPath(), e);
        send(exchange, 500, "text/plain", "500: %s; see the log\n".formatted(e));
      }
    }
  }

  private void answer(HttpExchange exchange, String path) throws IOException {
    if (path.equals("/") && mounted.isPresent()) {
      String home = mounted.get().getKey() + "/";
      exchange.getResponseHeaders().set("Location", "." + home);
      send(exchange, 302, "text/plain", home);
      return;
    }
    if (!PAGES.contains(path)) {
      send(exchange, 404, "text/plain", "404: expected /metrics, /health or /ready\n");
      return;
    }
    if (!check.allows(
        path,
        Objects.toString(exchange.getRequestHeaders().getFirst("Authorization"), ""),
        exchange.getRemoteAddress().getAddress())) {
      exchange.getResponseHeaders().set("WWW-Authenticate", "Basic realm=\"keelmq\"");
      send(exchange, 401, "text/plain", "401: expected a user with Get on Cluster:*\n");
      return;
    }
    switch (path) {
      case "/metrics" -> {
        var out = new ByteArrayOutputStream();
        metrics.writeText(out);
        send(exchange, 200, metrics.contentType(), out.toByteArray());
      }
      case "/health" -> {
        Health now = health.get();
        send(
            exchange,
            now.sound() ? 200 : 503,
            "application/json",
            new Json().put("sound", now.sound()).put("reason", now.reason()) + "\n");
      }
      case "/ready" -> {
        Readiness now = readiness.get();
        send(
            exchange,
            statusForBalancer(exchange.getRequestURI().getQuery()).orElse(now.ready() ? 200 : 503),
            "application/json",
            new Json().put("ready", now.ready()).put("role", now.role()).put("reason", now.reason())
                + "\n");
      }
      default -> throw new IllegalStateException("no content for " + path);
    }
  }

  /** For HAProxy, 404 means: bring no new connections, but keep those that are open. */
  private Optional<Integer> statusForBalancer(String query) {
    return Optional.ofNullable(query)
        .map(checks::get)
        .map(BooleanSupplier::getAsBoolean)
        .map(isWanted -> isWanted ? 200 : 404);
  }

  private static void send(HttpExchange exchange, int status, String type, String body)
      throws IOException {
    send(exchange, status, type, body.getBytes(StandardCharsets.UTF_8));
  }

  public static void send(HttpExchange exchange, int status, String type, byte[] body)
      throws IOException {
    exchange.getResponseHeaders().set("Content-Type", type);
    if (exchange.getRequestMethod().equals("HEAD")) {
      exchange.sendResponseHeaders(status, -1);
      return;
    }
    exchange.sendResponseHeaders(status, body.length);
    // In pieces: the JDK keeps a buffer of twice the largest write for each connection.
    for (int at = 0; at < body.length; at += PIECE_BYTES) {
      exchange.getResponseBody().write(body, at, Math.min(PIECE_BYTES, body.length - at));
    }
  }
}
