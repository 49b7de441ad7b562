package io.keelmq.broker.app;

import io.keelmq.broker.memory.MemoryBudget;
import io.keelmq.broker.replica.datadir.UnusableFolderException;
import io.keelmq.broker.state.store.RocksTables;
import io.keelmq.common.Build;
import io.keelmq.common.ConfigurationException;
import io.keelmq.failpoint.Failpoint;
import io.keelmq.raftlog.disk.Disk;
import io.keelmq.raftlog.disk.RealDisk;
import io.keelmq.server.Dialer;
import io.keelmq.server.DnsCaches;
import io.keelmq.server.GrpcLog;
import io.keelmq.server.Scheduler;
import io.keelmq.server.Settings;
import io.keelmq.server.Shutdown;
import io.keelmq.server.SystemScheduler;
import io.keelmq.server.Timing;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The main class of the broker: {@code [--config FILE] [key=value ...]}. Exit codes: 0 after a
 * signal, 1 if the broker cannot start or continue, 2 if its configuration is invalid.
 */
public final class BrokerMain {

  private BrokerMain() {}

  public static void main(String[] arguments) throws InterruptedException {
    run(arguments, InstantSource.system(), new RealDisk());
  }

  /** Runs a broker that owns this process, with this wall clock and with its logs on this disk. */
  public static void run(String[] arguments, InstantSource clock, Disk disk)
      throws InterruptedException {
    if (List.of(arguments).contains("--help")) {
      System.out.print(
          "broker [--config FILE] [key=value ...]\n" + Settings.help(BrokerOptions.KEYS));
      return;
    }
    if (List.of(arguments).contains("--version")) {
      System.out.println(Build.describe(BrokerMain.class));
      return;
    }
    DnsCaches.shorten();
    GrpcLog.warningsOnly();
    MemoryGuard.endOnUncaughtError();
    Logger log = LoggerFactory.getLogger(BrokerMain.class);
    var shutdown = new Shutdown();
    BrokerOptions options;
    try {
      Settings settings = Settings.parse(BrokerOptions.KEYS, arguments);
      options = BrokerOptions.of(settings, BrokerMain::diskBytes);
      log.info(
          "broker starting version={} commit={} {}",
          version(),
          Build.commit(BrokerMain.class),
          settings.describe());
      JvmMemory.check(options.memoryBytes());
      RocksTables.useCache(MemoryBudget.cacheBytesOf(options.memoryBytes()));
    } catch (ConfigurationException e) {
      log.error("bad configuration: {}", e.getMessage());
      shutdown.exit(2, "bad configuration");
      return;
    }
    shutdown.onSignal();
    Failpoint.armed()
        .ifPresent(
            name -> log.warn("this process exits at a failpoint, as a test requested, {}", name));
    Scheduler scheduler = new SystemScheduler(clock);
    var broker =
        new Broker(options, shutdown, scheduler, Timing.DEFAULT, version(), disk, Dialer.DIRECT);
    try {
      broker.start(/* ownsProcess= */ true);
    } catch (IOException | UnusableFolderException | RuntimeException e) {
      if (!shutdown.hasBegun()) {
        log.error("broker {} did not start: {}", options.node(), reason(e));
        log.debug("broker did not start", e);
      }
      shutdown.exit(1, "did not start");
      return;
    }
    shutdown.awaitEnd();
  }

  /**
   * Starts a broker in a process that it does not own, and never ends.
   *
   * @param settings as {@code key=value}
   * @return stops the broker
   */
  public static Runnable embed(List<String> settings) throws IOException {
    var broker =
        new EmbeddedBroker(
            settings, Scheduler.SYSTEM, Timing.DEFAULT, new RealDisk(), Dialer.DIRECT);
    broker.start();
    return broker::stop;
  }

  /** The folder may not exist yet. */
  static long diskBytes(Path folder) {
    Path there = folder;
    while (!Files.exists(there) && there.getParent() != null) {
      there = there.getParent();
    }
    try {
      return Files.getFileStore(there).getTotalSpace();
    } catch (IOException e) {
      throw new ConfigurationException(
          "data.dir=%s: the size of its disk cannot be read: %s".formatted(folder, e), e);
    }
  }

  static String reason(Exception failure) {
    return failure.getMessage() == null ? failure.toString() : failure.getMessage();
  }

  static String version() {
    return Build.version(BrokerMain.class);
  }
}
