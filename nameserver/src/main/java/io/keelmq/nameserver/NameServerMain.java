package io.keelmq.nameserver;

import io.keelmq.common.Build;
import io.keelmq.common.ConfigurationException;
import io.keelmq.edge.guard.EdgeSecurity;
import io.keelmq.edge.guard.ProductionGaps;
import io.keelmq.server.Dialer;
import io.keelmq.server.DnsCaches;
import io.keelmq.server.GrpcLog;
import io.keelmq.server.Metrics;
import io.keelmq.server.Scheduler;
import io.keelmq.server.Settings;
import io.keelmq.server.Shutdown;
import io.keelmq.server.Timing;
import io.keelmq.server.tls.Certificates;
import io.keelmq.server.tls.Identity;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The name server's process: {@code [--config FILE] [key=value ...]}. Exit codes: 0 after a signal,
 * 1 if it cannot start, 2 if its configuration is invalid.
 */
public final class NameServerMain {

  private static final Duration STOP_WITHIN = Duration.ofSeconds(5);

  private NameServerMain() {}

  public static void main(String[] arguments) throws InterruptedException {
    if (List.of(arguments).contains("--help")) {
      System.out.print(
          "nameserver [--config FILE] [key=value ...]\n" + Settings.help(NameServerOptions.KEYS));
      return;
    }
    if (List.of(arguments).contains("--version")) {
      System.out.println(Build.describe(NameServerMain.class));
      return;
    }
    DnsCaches.shorten();
    GrpcLog.warningsOnly();
    Logger log = LoggerFactory.getLogger(NameServerMain.class);
    var shutdown = new Shutdown();
    NameServerOptions options;
    EdgeSecurity security;
    try {
      Settings settings = Settings.parse(NameServerOptions.KEYS, arguments);
      options = NameServerOptions.from(settings);
      log.info(
          "name server starting version={} commit={} {}",
          Build.version(NameServerMain.class),
          Build.commit(NameServerMain.class),
          settings.describe());
      ProductionGaps.warning(
              options.security(),
              Map.of("listen", options.listen(), "ops.listen", options.opsListen()))
          .ifPresent(log::warn);
      security = security(options);
    } catch (ConfigurationException e) {
      log.error("bad configuration: {}", e.getMessage());
      shutdown.exit(2, "bad configuration");
      return;
    } catch (IOException e) {
      log.error("name server did not start: {}", e.getMessage());
      shutdown.exit(1, "did not start");
      return;
    }
    var nameServer =
        new NameServer(options, security, Scheduler.SYSTEM, Timing.DEFAULT, new Metrics());
    shutdown.step("nameserver", STOP_WITHIN, nameServer::close);
    shutdown.onSignal();
    try {
      nameServer.start();
    } catch (IOException e) {
      if (!shutdown.hasBegun()) {
        log.error("name server did not start: {}", e.getMessage());
      }
      shutdown.exit(1, "did not start");
      return;
    }
    log.info(
        "name server ready listen={}:{} ops={}:{}",
        options.listen().host(),
        nameServer.port(),
        options.opsListen().host(),
        nameServer.opsPort());
    shutdown.awaitEnd();
  }

  /**
   * Starts a name server in a process that it does not own.
   *
   * @param settings as {@code key=value}
   * @return stops the name server
   */
  public static Runnable embed(List<String> settings) throws IOException {
    return embed(settings, Dialer.DIRECT, new Metrics());
  }

  /** The same, with a dialer for its connections to brokers, and a place for its metrics. */
  public static Runnable embed(List<String> settings, Dialer dialer, Metrics metrics)
      throws IOException {
    return embed(settings, dialer, Timing.DEFAULT, metrics);
  }

  /** The same, with a timing. */
  public static Runnable embed(List<String> settings, Dialer dialer, Timing timing, Metrics metrics)
      throws IOException {
    NameServerOptions options =
        NameServerOptions.from(Settings.parse(NameServerOptions.KEYS, settings));
    var server =
        new NameServer(
            options, security(options).through(dialer), Scheduler.SYSTEM, timing, metrics);
    try {
      server.start();
    } catch (IOException e) {
      server.close();
      throw e;
    }
    return server::close;
  }

  /**
   * A name server keeps nothing on disk, so a generated certificate is valid only until it stops.
   */
  private static EdgeSecurity security(NameServerOptions options) throws IOException {
    var certificates = new Certificates(options.security().tls(), Identity.Role.NAMESERVER, "");
    certificates.load();
    return EdgeSecurity.open(
        options.security(),
        certificates,
        Optional.empty(),
        List.of(options.listen().host()),
        Scheduler.SYSTEM);
  }
}
