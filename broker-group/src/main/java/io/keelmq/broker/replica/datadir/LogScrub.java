package io.keelmq.broker.replica.datadir;

import io.keelmq.broker.state.store.RocksTables;
import io.keelmq.raftlog.Scrub;
import io.keelmq.raftlog.SegmentedLog;
import io.keelmq.raftlog.disk.DiskException;
import io.keelmq.server.Scheduler;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rereads the sealed segments and the row files of a running replica, one pass after the other, on
 * its own thread. All scrubs of the process together read at most at the rate of their {@link
 * ScrubPolicy}. After a restart, a pass continues from its {@link ScrubPosition}.
 */
public final class LogScrub {

  private static final Logger LOG = LoggerFactory.getLogger(LogScrub.class);

  private static final Duration MOMENT = Duration.ofMillis(100);

  /** The file with the position, in the log's folder. */
  static final String POSITION = "scrub";

  /** The position is stored after as many bytes as the rate permits in this time. */
  private static final long STORE_SECONDS = 30;

  /** The number of passes that are running in this process. */
  private static final AtomicInteger RUNNING = new AtomicInteger();

  private final ScrubPolicy policy;
  private final SegmentedLog log;
  private final Path positionFile;
  private final Scrub scrub;
  private final RocksTables rows;
  private final BooleanSupplier hasOthers;
  private final Consumer<Throwable> onDamage;
  private final Scheduler scheduler;
  private final Thread thread;
  private volatile boolean stopped;
  private final LongAdder bytes = new LongAdder();
  private final LongAdder passes = new LongAdder();
  private final LongAdder failures = new LongAdder();
  private final LongAdder damaged = new LongAdder();

  /** When the configured rate permits the next read. Used by the thread only. */
  private long dueNanos;

  /** The bytes that were read since the position was stored. Used by the thread only. */
  private long unstoredBytes;

  /**
   * @param hasOthers whether the group has other voters, from which damaged data can be restored
   * @param onDamage receives damage if the group has other voters
   */
  public LogScrub(
      ScrubPolicy policy,
      SegmentedLog log,
      Path logFolder,
      RocksTables rows,
      String node,
      BooleanSupplier hasOthers,
      Consumer<Throwable> onDamage,
      Scheduler scheduler) {
    this.policy = policy;
    this.log = log;
    this.positionFile = logFolder.resolve(POSITION);
    this.scrub = log.scrub(this::found);
    this.rows = rows;
    this.hasOthers = hasOthers;
    this.onDamage = onDamage;
    this.scheduler = scheduler;
    this.thread = scheduler.thread("scrub-" + node, this::run);
  }

  public void start() {
    if (policy.bytesPerSecond() > 0) {
      thread.start();
    }
  }

  public void stop() {
    stopped = true;
    thread.interrupt();
  }

  public long bytes() {
    return bytes.sum();
  }

  public long passes() {
    return passes.sum();
  }

  public long failures() {
    return failures.sum();
  }

  public long damaged() {
    return damaged.sum();
  }

  private void run() {
    try {
      Optional<ScrubPosition> stored = ScrubPosition.read(positionFile);
      while (!stopped && !Thread.currentThread().isInterrupted()) {
        // A pass has a fixed end, because the log may grow faster than it is read.
        tryPass(stored.orElseGet(() -> new ScrubPosition(0, log.last() + 1, 0)));
        stored = Optional.empty();
        // A minimum pause, because reading an empty log takes no time.
        sleep(Math.max(policy.pause().toNanos(), MOMENT.toNanos()));
      }
    } catch (InterruptedException e) {
      LOG.debug("the scrub ends");
    }
  }

  private void tryPass(ScrubPosition from) throws InterruptedException {
    RUNNING.incrementAndGet();
    try {
      pass(from);
      passes.increment();
    } catch (RuntimeException e) {
      if (stopped) {
        LOG.debug("the scrub was interrupted by the replica's shutdown", e);
        return;
      }
      // The root of a thread: if it ended, damage would not be detected any more.
      failures.increment();
      LOG.error("a pass of the scrub has failed, the next one starts after the pause", e);
    } finally {
      RUNNING.decrementAndGet();
    }
  }

  private void pass(ScrubPosition from) throws InterruptedException {
    dueNanos = scheduler.nanoTime();
    unstoredBytes = 0;
    long end = from.toIndex();
    long index = from.fromIndex();
    while (index < end) {
      index = next(index).orElse(end);
      reached(new ScrubPosition(index, end, 0));
    }
    for (RocksTables.TableFile file : rowFilesFrom(from.fromRowFile())) {
      rows.damage(file).ifPresent(this::found);
      read(file.bytes());
      reached(new ScrubPosition(end, end, number(file) + 1));
    }
    ScrubPosition.delete(positionFile);
  }

  private List<RocksTables.TableFile> rowFilesFrom(long first) {
    return rows.files().stream()
        .filter(file -> number(file) >= first)
        .sorted(Comparator.comparingLong(LogScrub::number))
        .toList();
  }

  private static long number(RocksTables.TableFile file) {
    return Long.parseLong(file.path().getFileName().toString().replace(".sst", ""));
  }

  private void reached(ScrubPosition position) {
    // Damage that waits for its repair must be found again soon after a restart.
    boolean awaitsRepair = damaged() > 0 && hasOthers.getAsBoolean();
    if (unstoredBytes / STORE_SECONDS >= policy.bytesPerSecond() && !awaitsRepair && !stopped) {
      position.write(positionFile);
      unstoredBytes = 0;
    }
  }

  private Optional<Long> next(long from) throws InterruptedException {
    try {
      return scrub.next(from, this::read);
    } catch (DiskException e) {
      // This does not mean that the bytes are damaged; the writers report a failing disk.
      LOG.warn("a segment could not be read again, the pass ends: {}", e.getMessage());
      return Optional.empty();
    }
  }

  private void read(long count) throws InterruptedException {
    bytes.add(count);
    unstoredBytes += count;
    long now = scheduler.nanoTime();
    // In floating point: a high rate and a long pass must not overflow.
    double seconds = (double) count / policy.bytesPerSecond() * RUNNING.get();
    dueNanos = Math.max(now, dueNanos) + (long) (seconds * 1e9);
    sleep(dueNanos - now);
  }

  private void sleep(long nanos) throws InterruptedException {
    scheduler.sleep(Duration.ofNanos(nanos));
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
  }

  private void found(RuntimeException damage) {
    damaged.increment();
    if (hasOthers.getAsBoolean()) {
      onDamage.accept(damage);
    } else {
      LOG.error(
          "damage was found, and there is no other replica to repair it from: restore {}",
          damage.getMessage());
    }
  }
}
