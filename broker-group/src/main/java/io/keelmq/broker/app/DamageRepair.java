package io.keelmq.broker.app;

import io.keelmq.broker.DivergedStateException;
import io.keelmq.broker.replica.DamagedFolder;
import io.keelmq.broker.replica.DamagedFolder.Owner;
import io.keelmq.broker.replica.RaftReplicaOptions;
import io.keelmq.broker.replica.datadir.Damage;
import io.keelmq.broker.replica.datadir.UnusableFolderException;
import io.keelmq.server.Metrics;
import io.keelmq.server.Scheduler;
import io.keelmq.server.Shutdown;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs a replica with damaged data: quarantines the data and rebuilds the replica from the
 * others, like one with an empty folder. Nothing is moved until the group continues without this
 * replica. If a majority is damaged, each replica may have data that the others lack.
 *
 * <p>Used by one thread at a time, the one that opens the replica. Any thread may read the
 * counters.
 */
final class DamageRepair {

  private static final Logger LOG = LoggerFactory.getLogger(DamageRepair.class);

  static final int MOST_REPAIRS = 5;
  static final Duration REPAIRS_WITHIN = Duration.ofHours(1);

  /** An operator's override expires, because the operator may decide differently later. */
  static final Duration OVERRIDE_LASTS = Duration.ofMinutes(10);

  /** Gives the other replicas time to respond again after this replica has closed. */
  static final int POLLS_WHILE_CLOSED = 10;

  private static final long PAUSE_MILLIS = 500;
  private static final long LOG_EVERY_POLLS = 120;

  /** Opens a replica on the data folder. */
  @FunctionalInterface
  interface Opening<T> {
    T open() throws IOException, UnusableFolderException;
  }

  /** Checks whether the group can continue without one of its replicas. */
  @FunctionalInterface
  interface Others {
    /**
     * @param leader the node that must lead the group then; empty: any node
     * @return why the group cannot continue, or that it is not known; empty if it can. May block
     *     for seconds
     */
    Optional<String> lackWithout(Owner replica, Optional<String> leader);
  }

  private final RaftReplicaOptions folder;
  private final Others others;
  private final Runnable onWait;
  private final Shutdown shutdown;
  private final Scheduler scheduler;

  /** Times of the repairs, the oldest first. */
  private final Deque<Long> repaired = new ArrayDeque<>();

  /**
   * The damage because of which the replica was closed, although it could have continued to run.
   */
  private Optional<Throwable> known = Optional.empty();

  private final LongAdder found = new LongAdder();
  private final LongAdder repairs = new LongAdder();
  private volatile String waitsFor = "";

  /**
   * @param folder the options of the replica; nothing is opened with them
   * @param onWait runs when the repair of a closed replica begins to wait
   */
  DamageRepair(
      RaftReplicaOptions folder,
      Others others,
      Runnable onWait,
      Shutdown shutdown,
      Scheduler scheduler) {
    this.folder = folder;
    this.others = others;
    this.onWait = onWait;
    this.shutdown = shutdown;
    this.scheduler = scheduler;
  }

  void register(Metrics metrics) {
    metrics.counter(
        "keelmq_damage_found_total",
        "how often damaged data was found with which the replica cannot continue",
        this::found);
    metrics.counter(
        "keelmq_damage_repairs_total",
        "how often damaged data was quarantined, to rebuild the replica from the others",
        this::repairs);
    metrics.gauge(
        "keelmq_damage_waiting",
        "1 while a repair waits until the group can continue without this replica",
        () -> isWaiting() ? 1 : 0);
  }

  /** How often damage was found with which this replica cannot continue. */
  long found() {
    return found.sum();
  }

  /** How often damaged data was quarantined, to rebuild the replica from the others. */
  long repairs() {
    return repairs.sum();
  }

  boolean isWaiting() {
    return !waitsFor.isEmpty();
  }

  /** What a repair is waiting for; empty while none waits. */
  String waitsFor() {
    return waitsFor;
  }

  /**
   * Opens the replica, on an empty folder if the existing data is damaged. Waits while the group
   * cannot continue without it. A replica that ran in spite of its damage is opened again as it is,
   * because the other replicas may have stopped meanwhile, and a closed replica helps no one.
   *
   * @throws UnusableFolderException if the folder cannot be used for another reason, or if there is
   *     no other replica to rebuild from
   * @throws InterruptedIOException if the process ends meanwhile
   */
  <T> T open(Opening<T> opening) throws IOException, UnusableFolderException {
    boolean ran = known.isPresent();
    while (true) {
      if (known.isEmpty()) {
        try {
          return opening.open();
        } catch (IOException | UnusableFolderException | RuntimeException e) {
          if (shutdown.hasBegun() || Damage.in(e).isEmpty()) {
            throw e;
          }
          found.increment();
          known = Optional.of(e);
          LOG.error("this replica is damaged: {}", Damage.in(e).get());
        }
      }
      quarantine(known.get(), ran ? POLLS_WHILE_CLOSED : Long.MAX_VALUE);
      known = Optional.empty();
      ran = false;
    }
  }

  private void quarantine(Throwable damage, long polls)
      throws IOException, UnusableFolderException {
    try (DamagedFolder held = DamagedFolder.take(folder)) {
      if (overrideIn(damage).isEmpty()) {
        requireFewRepairs(damage);
      }
      if (!awaitOthers(held.owner(), damage, polls)) {
        LOG.warn("the group cannot continue without this replica, so it opens again as it is");
        return;
      }
      Path remains = held.quarantine();
      repairs.increment();
      if (overrideIn(damage).isEmpty()) {
        repaired.add(scheduler.nanoTime());
      }
      LOG.warn(
          "the data of incarnation {} was quarantined in {}, and replaces data that was quarantined"
              + " earlier; the replica is rebuilt from the others as a new incarnation",
          held.incarnation(),
          remains);
    }
  }

  private void requireFewRepairs(Throwable damage) throws IOException {
    long now = scheduler.nanoTime();
    while (!repaired.isEmpty() && now - repaired.peek() > REPAIRS_WITHIN.toNanos()) {
      repaired.remove();
    }
    if (repaired.size() >= MOST_REPAIRS) {
      throw new IOException(
          "the data of this replica was damaged %d times within %s, so it is not repaired again: replace its disk"
              .formatted(MOST_REPAIRS, REPAIRS_WITHIN),
          damage);
    }
  }

  /** Returns false if the group could not continue without this replica in any of the polls. */
  private boolean awaitOthers(Owner owner, Throwable damage, long maxPolls)
      throws IOException, UnusableFolderException {
    try {
      for (long polls = 0; !shutdown.hasBegun(); polls++) {
        Optional<String> lack = others.lackWithout(owner, overrideIn(damage));
        if (lack.isEmpty()) {
          return true;
        }
        if (polls == maxPolls) {
          return false;
        }
        requireNotAlone(owner, damage);
        waitsFor = Damage.in(damage).orElse(damage.toString()) + ". Waiting: " + lack.get();
        if (polls == 0) {
          onWait.run();
        }
        if (polls % LOG_EVERY_POLLS == 0) {
          LOG.warn(
              "the damaged folder is not changed until the group can continue without this"
                  + " replica; waiting: {}",
              lack.get());
        }
        pause();
      }
      throw new InterruptedIOException("the process ends before the replica was repaired");
    } finally {
      waitsFor = "";
    }
  }

  private static void requireNotAlone(Owner owner, Throwable damage)
      throws IOException, UnusableFolderException {
    if (!owner.alone()) {
      return;
    }
    if (damage instanceof UnusableFolderException e) {
      throw e;
    }
    throw new IOException(
        Damage.in(damage).orElse(damage.toString())
            + "; its group has no other member, so nothing is quarantined: restore the folder",
        damage);
  }

  /**
   * Handles damage that was found in a running replica. Waits until the group can continue without
   * it. Until then the replica keeps running, because its vote and its intact data may be needed.
   *
   * @param transferLeadership transfers leadership to another replica, if this one is the leader
   * @param failed whether the replica has left its group meanwhile for another reason
   * @return whether to close the replica and open it with {@link #open}; false: there is no other
   *     replica to rebuild from
   */
  boolean mayLeave(Throwable damage, Runnable transferLeadership, BooleanSupplier failed)
      throws IOException {
    found.increment();
    known = Optional.of(damage);
    try {
      Owner owner = DamagedFolder.ownerOf(folder);
      boolean isOverride = overrideIn(damage).isPresent();
      long began = scheduler.nanoTime();
      for (long polls = 0; !shutdown.hasBegun(); polls++) {
        transferLeadership.run();
        Optional<String> lack = others.lackWithout(owner, overrideIn(damage));
        if (lack.isEmpty()) {
          return true;
        }
        if (isOverride && scheduler.nanoTime() - began >= OVERRIDE_LASTS.toNanos()) {
          LOG.warn(
              "the operator's override could not be applied within {} and has expired: the"
                  + " replica opens again as it is; {}",
              OVERRIDE_LASTS,
              lack.get());
          known = Optional.empty();
          return true;
        }
        if (failed.getAsBoolean()) {
          LOG.warn("the damaged replica has left its group: it opens again as it is");
          known = Optional.empty();
          return true;
        }
        if (owner.alone() && !isOverride) {
          return false;
        }
        waitsFor = lack.get();
        if (polls % LOG_EVERY_POLLS == 0) {
          LOG.warn(
              "damage was found; this replica runs until the group can continue without it:"
                  + " {}",
              lack.get());
        }
        pause();
      }
      return false;
    } catch (UnusableFolderException e) {
      throw new IOException(e.getMessage(), e);
    } finally {
      waitsFor = "";
    }
  }

  /** The node that an operator marked as correct, if an operator marked this replica as wrong. */
  private static Optional<String> overrideIn(Throwable damage) {
    return damage instanceof DivergedStateException diverged ? diverged.source() : Optional.empty();
  }

  private void pause() throws InterruptedIOException {
    scheduler.sleep(Duration.ofMillis(PAUSE_MILLIS));
    if (Thread.currentThread().isInterrupted()) {
      throw new InterruptedIOException("while waiting for the group");
    }
  }
}
