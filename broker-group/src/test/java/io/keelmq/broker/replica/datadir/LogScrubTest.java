package io.keelmq.broker.replica.datadir;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.store.RocksTables;
import io.keelmq.broker.state.table.Table;
import io.keelmq.raftlog.LogRecord;
import io.keelmq.raftlog.SegmentedLog;
import io.keelmq.raftlog.SegmentedLogOptions;
import io.keelmq.raftlog.disk.RealDisk;
import io.keelmq.server.Scheduler;
import io.keelmq.testing.Progress;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogScrubTest {

  private static final ScrubPolicy FAST = new ScrubPolicy(1L << 30, Duration.ZERO);

  @TempDir Path folder;
  private final List<Throwable> reported = new CopyOnWriteArrayList<>();
  private SegmentedLog log;
  private RocksTables rows;

  @BeforeEach
  void begin() {
    log =
        SegmentedLog.open(
            SegmentedLogOptions.in(folder.resolve("log"))
                .withSegmentBytes(SegmentedLogOptions.LEAST_SEGMENT_BYTES)
                .withNanos(System::nanoTime),
            new RealDisk());
    rows = RocksTables.open(folder.resolve("store"));
    rows.put(Table.META, new byte[] {1}, new byte[1_000]);
    rows.commit();
    rows.flushAndWait();
    for (long i = 1; i <= 20; i++) {
      log.append(List.of(new LogRecord(i, 1, LogRecord.Type.DATA, ByteBuffer.allocate(1_000))));
    }
  }

  @AfterEach
  void end() {
    log.close();
    rows.close();
  }

  private LogScrub scrub(ScrubPolicy policy, boolean hasOthers) {
    var scrub =
        new LogScrub(
            policy,
            log,
            folder.resolve("log"),
            rows,
            "n1",
            () -> hasOthers,
            reported::add,
            Scheduler.SYSTEM);
    scrub.start();
    return scrub;
  }

  private static void flip(Path file) throws Exception {
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length / 2] ^= 4;
    Files.write(file, bytes);
  }

  private Path sealedSegment() {
    return log.sealedSegments().get(1).file();
  }

  private static void awaitPasses(LogScrub scrub, long passes) {
    Progress.until(scrub::passes, found -> found >= passes);
  }

  @Test
  void aPassThatFailsIsNotTheLast() throws Exception {
    flip(sealedSegment());
    var scrub =
        new LogScrub(
            FAST,
            log,
            folder.resolve("log"),
            rows,
            "n1",
            () -> true,
            damage -> {
              reported.add(damage);
              if (reported.size() == 1) {
                throw new IllegalStateException("planted");
              }
            },
            Scheduler.SYSTEM);
    scrub.start();
    try {
      awaitPasses(scrub, 1);
    } finally {
      scrub.stop();
    }
    assertEquals(1, scrub.failures());
  }

  @Test
  void readsSoundSegmentsAgainAndAgain() {
    LogScrub scrub = scrub(FAST, true);
    awaitPasses(scrub, 2);
    scrub.stop();

    long sealed = log.sealedSegments().stream().mapToLong(each -> each.bytes()).sum();
    assertTrue(scrub.bytes() >= 2 * sealed, () -> scrub.bytes() + " of " + sealed);
    assertEquals(List.of(), reported);
  }

  @Test
  void reportsDamageAndReadsOn() throws Exception {
    flip(sealedSegment());

    LogScrub scrub = scrub(FAST, true);
    awaitPasses(scrub, 1);
    scrub.stop();

    assertTrue(Damage.in(reported.get(0)).isPresent(), reported::toString);
    assertTrue(scrub.damaged() >= 1);
  }

  @Test
  void reportsDamagedRows() throws Exception {
    assertEquals(2, rows.files().size(), "the format's and ours");
    for (RocksTables.TableFile file : rows.files()) {
      byte[] sound = Files.readAllBytes(file.path());
      flip(file.path());
      // One pass only: a second one could report this file during the next round.
      LogScrub scrub = scrub(new ScrubPolicy(1L << 30, Duration.ofHours(1)), true);
      awaitPasses(scrub, 1);
      scrub.stop();

      assertTrue(Damage.in(reported.get(0)).isPresent(), reported::toString);
      assertTrue(reported.get(0).getMessage().contains(file.path().getFileName().toString()));
      Files.write(file.path(), sound);
      reported.clear();
    }
  }

  @Test
  void onlyCountsDamageWhereNobodyElseHasIt() throws Exception {
    flip(sealedSegment());

    LogScrub scrub = scrub(FAST, false);
    awaitPasses(scrub, 2);
    scrub.stop();

    assertTrue(scrub.damaged() >= 2);
    assertEquals(List.of(), reported);
  }

  @Test
  void takesItsTime() {
    long began = System.nanoTime();
    long sealed = log.sealedSegments().stream().mapToLong(each -> each.bytes()).sum();

    LogScrub scrub = scrub(new ScrubPolicy(4 * sealed, Duration.ofHours(1)), true);
    awaitPasses(scrub, 1);
    scrub.stop();

    // A quarter of a second, less a margin for the clock's resolution.
    assertTrue(System.nanoTime() - began > 200_000_000);
    assertEquals(1, scrub.passes());
  }

  @Test
  void doesNothingWhenItIsSwitchedOff() {
    LogScrub scrub = scrub(new ScrubPolicy(0, Duration.ZERO), true);
    scrub.stop();

    assertEquals(0, scrub.bytes());
  }

  /**
   * Reads a byte a second in no time, on this thread, and calls the listener instead of sleeping.
   */
  private LogScrub runUntil(Predicate<LogScrub> stops) {
    var scrub = new AtomicReference<LogScrub>();
    var task = new AtomicReference<Runnable>();
    InvocationHandler calls =
        (proxy, method, arguments) -> {
          if (method.getName().equals("thread")) {
            task.set((Runnable) arguments[1]);
          } else if (method.getName().equals("sleep")) {
            if (stops.test(scrub.get())) {
              Thread.currentThread().interrupt();
            }
            return null;
          }
          return method.invoke(Scheduler.SYSTEM, arguments);
        };
    var scheduler =
        (Scheduler)
            Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Scheduler.class}, calls);
    scrub.set(
        new LogScrub(
            new ScrubPolicy(1, Duration.ZERO),
            log,
            folder.resolve("log"),
            rows,
            "n1",
            () -> true,
            reported::add,
            scheduler));
    task.get().run();
    return scrub.get();
  }

  private long bytesOfAPass() {
    return runUntil(scrub -> scrub.passes() == 1).bytes();
  }

  @Test
  void continuesAfterARestart() {
    long whole = bytesOfAPass();
    long segment = log.sealedSegments().get(0).bytes();

    for (long before : List.of(whole / 2, whole)) {
      runUntil(scrub -> scrub.bytes() >= before);
      long again = before + bytesOfAPass() - whole;

      assertTrue(again > 0 && again < 2 * segment, again + " bytes were read twice");
    }
    assertEquals(whole, bytesOfAPass());
  }

  @Test
  void endsAPassWhileTheLogGrowsFasterThanItIsRead() {
    LogScrub ended =
        runUntil(scrub -> {
          log.append(
              List.of(
                  new LogRecord(
                      log.last() + 1, 1, LogRecord.Type.DATA, ByteBuffer.allocate(3_000))));
          return scrub.passes() == 1 || log.last() == 100;
        });

    assertEquals(1, ended.passes());
  }

  @Test
  void readsAPositionOfFormatOneAndIgnoresADamagedOne() throws Exception {
    long whole = bytesOfAPass();
    Path file = folder.resolve("log").resolve(LogScrub.POSITION);
    Files.writeString(file, "keelmq-scrub 1\nlog 7 21\nrows 3\ncrc32c 0c09e8ea\n");
    assertEquals(Optional.of(new ScrubPosition(7, 21, 3)), ScrubPosition.read(file));

    flip(file);

    assertEquals(whole, bytesOfAPass());
  }
}
