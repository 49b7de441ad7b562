package io.keelmq.broker.app;

import io.keelmq.broker.replica.datadir.Damage;
import io.keelmq.broker.replica.datadir.StorageFailure;
import io.keelmq.broker.replica.datadir.StorageLimits;
import io.keelmq.common.Sizes;
import io.keelmq.server.Metrics;
import io.keelmq.server.Scheduler;
import io.keelmq.server.Shutdown;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restarts a replica within the process after a full disk or a single disk error. Closes
 * everything, and opens it again from the data folder when the disk accepts a forced write. No
 * failed operation is repeated; recovery reads what is on disk. The process needs no supervisor for
 * this. A damaged replica is restarted in the same way; see {@link DamageRepair}.
 *
 * <p>Thread-safe. The wait for a full disk has no limit, because a full disk is a state and not a
 * failed attempt. If the disk fails repeatedly, the process exits.
 */
final class DiskRepair {

  private static final Logger LOG = LoggerFactory.getLogger(DiskRepair.class);

  static final int MOST_ERRORS = 5;
  static final Duration ERRORS_WITHIN = Duration.ofMinutes(10);

  /** After a disk error. A group elects another leader much sooner. */
  private static final Duration STAND_AFTER_ERROR = Duration.ofSeconds(10);

  private static final int MOST_STARTS = 20;
  private static final long PAUSE_MILLIS = 250;
  private static final long LOG_EVERY_POLLS = 240;
  private static final int PROBE_BYTES = 64 << 10;
  private static final int EXIT_FATAL = 1;
  private static final String PROBE = "probe.tmp";

  /** Starts a replica that was closed. */
  interface Restart {
    void start(Duration standAfter) throws Exception;
  }

  private final Path folder;
  private final StorageLimits limits;
  private final Shutdown shutdown;
  private final Scheduler scheduler;
  private final Restart restart;
  private final DamageRepair damage;
  private final Runnable transferLeadership;

  // Guarded by this.
  private final Deque<Long> errors = new ArrayDeque<>();
  private boolean repairing;
  private Optional<Throwable> failedMeanwhile = Optional.empty();
  private final LongAdder repairs = new LongAdder();

  /**
   * @param transferLeadership transfers leadership to another replica, if this one is the leader.
   *     Blocks for seconds at most
   */
  DiskRepair(
      Path folder,
      StorageLimits limits,
      Shutdown shutdown,
      Scheduler scheduler,
      Restart restart,
      DamageRepair damage,
      Runnable transferLeadership) {
    this.folder = folder;
    this.limits = limits;
    this.shutdown = shutdown;
    this.scheduler = scheduler;
    this.restart = restart;
    this.damage = damage;
    this.transferLeadership = transferLeadership;
  }

  void register(Metrics metrics) {
    metrics.counter(
        "keelmq_disk_repairs_total", "restarts of the replica because of its disk", this::repairs);
  }

  /** How often the replica was closed and opened again. */
  long repairs() {
    return repairs.sum();
  }

  /**
   * Starts the replica for the first time, on the repair's own thread. Failures are handled like
   * those of a replica that opens again.
   */
  void start() {
    synchronized (this) {
      repairing = true;
    }
    begin(() -> {
      try {
        start(Duration.ZERO);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        shutdown.exit(EXIT_FATAL, "interrupted");
      }
    });
  }

  /**
   * Handles the failure because of which the replica left its group. Returns at once; the repair
   * runs on its own thread.
   */
  void failed(Throwable cause) {
    synchronized (this) {
      if (repairing) {
        failedMeanwhile = Optional.of(cause);
        return;
      }
      repairing = true;
    }
    if (Damage.in(cause).isPresent()) {
      begin(() -> repairDamage(cause));
      return;
    }
    StorageFailure failure = StorageFailure.of(cause);
    if (failure == StorageFailure.NONE || !mayRepair(failure)) {
      shutdown.exitLater(EXIT_FATAL, cause.toString());
      return;
    }
    begin(() -> repair(failure));
  }

  private void begin(Runnable repair) {
    scheduler.thread("disk-repair", repair).start();
  }

  private void repairDamage(Throwable cause) {
    try {
      if (!damage.mayLeave(cause, transferLeadership, this::hasFailedMeanwhile)) {
        shutdown.exit(EXIT_FATAL, cause.toString());
        return;
      }
    } catch (IOException | RuntimeException e) {
      // The root of this thread.
      LOG.error("the damage cannot be repaired", e);
      shutdown.exit(EXIT_FATAL, cause.toString());
      return;
    }
    LOG.warn("this replica closes and opens again");
    reopen(Duration.ZERO);
  }

  private synchronized boolean hasFailedMeanwhile() {
    return failedMeanwhile.isPresent();
  }

  private synchronized boolean mayRepair(StorageFailure failure) {
    if (failure == StorageFailure.ERROR) {
      long now = scheduler.nanoTime();
      while (!errors.isEmpty() && now - errors.peek() > ERRORS_WITHIN.toNanos()) {
        errors.remove();
      }
      if (errors.size() == MOST_ERRORS) {
        LOG.error(
            "the disk of {} has failed {} times within {}: replace it",
            folder,
            MOST_ERRORS,
            ERRORS_WITHIN);
        return false;
      }
      errors.add(now);
    }
    return true;
  }

  private void repair(StorageFailure failure) {
    LOG.warn(
        failure == StorageFailure.FULL
            ? "the disk is full: the replica closes, and opens again when there is free disk space"
            : "the disk failed: the replica closes, and opens again when the disk accepts a write");
    repairs.increment();
    reopen(failure == StorageFailure.ERROR ? STAND_AFTER_ERROR : Duration.ZERO);
  }

  private void reopen(Duration standAfter) {
    long began = scheduler.nanoTime();
    if (!shutdown.unwind()) {
      shutdown.exit(EXIT_FATAL, "the replica could not be closed");
      return;
    }
    synchronized (this) {
      // This failure belongs to the replica that was closed.
      failedMeanwhile = Optional.empty();
    }
    try {
      awaitDisk();
      start(standAfter);
      LOG.info(
          "the replica is open again after {} ms",
          TimeUnit.NANOSECONDS.toMillis(scheduler.nanoTime() - began));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      shutdown.exit(EXIT_FATAL, "interrupted");
    }
  }

  private void awaitDisk() throws InterruptedException {
    for (long polls = 0; !shutdown.hasBegun(); polls++) {
      String lack = lack();
      if (lack.isEmpty()) {
        return;
      }
      if (polls % LOG_EVERY_POLLS == 0) {
        LOG.warn("waiting for the disk of {}: {}", folder, lack);
      }
      pause();
    }
  }

  private void pause() throws InterruptedException {
    scheduler.sleep(Duration.ofMillis(PAUSE_MILLIS));
    if (Thread.interrupted()) {
      throw new InterruptedException("while waiting for the disk");
    }
  }

  /** Why the disk cannot be used; empty if it can. */
  private String lack() {
    Path probe = folder.resolve(PROBE);
    try {
      var store = Files.getFileStore(folder);
      long needed = limits.lowBelow(store.getTotalSpace());
      if (store.getUsableSpace() < needed) {
        return "%s free, %s needed: free space"
            .formatted(Sizes.text(store.getUsableSpace()), Sizes.text(needed));
      }
      try (var channel =
          FileChannel.open(
              probe,
              StandardOpenOption.CREATE,
              StandardOpenOption.WRITE,
              StandardOpenOption.TRUNCATE_EXISTING)) {
        channel.write(ByteBuffer.allocate(PROBE_BYTES));
        channel.force(true);
      }
      Files.delete(probe);
      return "";
    } catch (IOException e) {
      return e.toString();
    }
  }

  private void start(Duration standAfter) throws InterruptedException {
    for (int attempt = 1; !shutdown.hasBegun(); attempt++) {
      try {
        restart.start(standAfter);
        started();
        return;
      } catch (Exception e) {
        // The root of this thread. It closes what was started and tries again.
        if (shutdown.hasBegun()) {
          return;
        }
        LOG.warn("the replica could not be opened, attempt={}: {}", attempt, e.toString());
        boolean closed = shutdown.unwind();
        if (!closed || attempt == MOST_STARTS || StorageFailure.of(e) == StorageFailure.NONE) {
          shutdown.exit(EXIT_FATAL, "the replica could not be opened: " + e);
          return;
        }
        synchronized (this) {
          failedMeanwhile = Optional.empty();
        }
        awaitDisk();
        pause();
      }
    }
  }

  /** A failure during the start concerns the new replica only if it did start. */
  private void started() {
    Optional<Throwable> cause;
    synchronized (this) {
      repairing = false;
      cause = failedMeanwhile;
      failedMeanwhile = Optional.empty();
    }
    cause.ifPresent(this::failed);
  }
}
