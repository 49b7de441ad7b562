package io.keelmq.access;

import io.keelmq.common.Fsync;
import io.keelmq.common.Json;
import io.keelmq.server.Metrics;
import io.keelmq.server.Scheduler;
import io.keelmq.v1.ReadAuditResponse;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes and refusals at one server, as JSON lines in a rotated file. Thread-safe. A thread of its
 * own writes the waiting lines and forces them to disk together.
 */
public final class AuditLog implements AutoCloseable {

  static final int OLD_FILES = 4;
  static final int REFUSALS_PER_MINUTE = 100;

  /** So that one client with a wrong secret does not hide all others. */
  static final int REFUSALS_PER_CALLER = 5;

  private static final Logger LOG = LoggerFactory.getLogger(AuditLog.class);
  private static final int MAX_QUEUED = 1_024;
  private static final int MAX_TEXT = 2_000;
  private static final int MAX_TAIL_BYTES = 1 << 20;
  private static final int TAIL_FILES = 2;

  /** How long an answer or a stop waits for the disk. A stalled disk must not block operators. */
  private static final long WAIT_SECONDS = 2;

  private record Line(String text, CompletableFuture<Void> done) {}

  private final Optional<Path> file;
  private final long fileBytes;
  private final InstantSource wall;
  private final ExecutorService writer;
  private final ScheduledExecutorService timer;
  private final BlockingQueue<Line> waiting = new ArrayBlockingQueue<>(MAX_QUEUED);
  private final LongAdder refusals = new LongAdder();
  private final LongAdder lost = new LongAdder();

  // Guarded by this.
  private final List<String> refusedCallers = new ArrayList<>();
  private long minute;
  private long skipped;

  /** Owned by the writer. */
  private boolean failing;

  /**
   * @param file empty: only counts
   */
  public AuditLog(Optional<Path> file, long fileBytes, Scheduler scheduler) {
    this.file = file;
    this.fileBytes = fileBytes;
    this.wall = scheduler.wall();
    this.writer = scheduler.pool("audit", 1, 1);
    this.timer = scheduler.timer("audit-timer");
  }

  /**
   * @param request without secrets and message bodies
   * @return completes when the line is on disk, or is lost, or has waited too long
   */
  public CompletableFuture<Void> change(
      String user, InetAddress from, String call, String request, String result) {
    CompletableFuture<Void> done =
        write(line("change", user, from, call, result).put("request", shorten(request)));
    try {
      if (!done.isDone()) {
        Future<?> limit = timer.schedule(() -> done.complete(null), WAIT_SECONDS, TimeUnit.SECONDS);
        done.thenRun(() -> limit.cancel(false));
      }
    } catch (RejectedExecutionException e) {
      done.complete(null);
    }
    return done;
  }

  public void login(String user, InetAddress from) {
    write(line("login", user, from, "console", "OK"));
  }

  /**
   * @param user as the caller claims it
   */
  public synchronized void refusal(String user, InetAddress from, String call, String reason) {
    refusals.increment();
    long now = TimeUnit.MILLISECONDS.toMinutes(wall.millis());
    if (now != minute) {
      minute = now;
      refusedCallers.clear();
    }
    String caller = from.getHostAddress() + " " + shorten(user);
    if (refusedCallers.size() >= REFUSALS_PER_MINUTE
        || Collections.frequency(refusedCallers, caller) >= REFUSALS_PER_CALLER) {
      skipped++;
      return;
    }
    refusedCallers.add(caller);
    write(line("refusal", user, from, call, reason).put("skipped", skipped));
    skipped = 0;
  }

  /**
   * The last lines of the file and of the one before it, at most 1 MiB of each, and what they lack.
   * Blocks on the disk.
   */
  public ReadAuditResponse tail(int maxLines) throws IOException {
    var tail = ReadAuditResponse.newBuilder();
    if (lost.sum() > 0) {
      tail.addGaps("could not write %d lines since its start".formatted(lost.sum()));
    }
    if (file.isEmpty() || (Files.exists(file.get()) && !isReadable(file.get()))) {
      return tail.addGaps("has no audit.file that it can read back").build();
    }
    var lines = new ArrayList<String>();
    boolean hasOlder = false;
    for (int age = 0; age <= OLD_FILES && !hasOlder; age++) {
      Path path = numbered(file.get(), age);
      if (isReadable(path) && age < TAIL_FILES) {
        lines.addAll(0, tail(path));
        hasOlder = lines.size() > maxLines || Files.size(path) > MAX_TAIL_BYTES;
      } else {
        hasOlder = isReadable(path);
      }
    }
    tail.addAllLines(lines.subList(Math.max(0, lines.size() - maxLines), lines.size()));
    if (hasOlder) {
      tail.addGaps(
          "has older lines than its last %d in %s".formatted(tail.getLinesCount(), file.get()));
    }
    return tail.build();
  }

  /** A log that goes to a device or a pipe cannot be read. */
  private static boolean isReadable(Path path) {
    return Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS);
  }

  /** The file of the given age: 0 is the one that is being written. */
  private static Path numbered(Path path, int age) {
    return age == 0 ? path : Path.of(path + "." + age);
  }

  private static List<String> tail(Path path) throws IOException {
    try (InputStream in = Files.newInputStream(path)) {
      long skipped = in.skip(Math.max(0, Files.size(path) - MAX_TAIL_BYTES));
      String text = new String(in.readNBytes(MAX_TAIL_BYTES), StandardCharsets.UTF_8);
      // The first and the last line may be incomplete.
      return text.substring(0, text.lastIndexOf('\n') + 1)
          .lines()
          .skip(skipped > 0 ? 1 : 0)
          .toList();
    }
  }

  public void register(Metrics metrics) {
    metrics.counter(
        "keelmq_access_refused_total",
        "Calls and logins without valid credentials or rights.",
        refusals::doubleValue);
    metrics.counter(
        "keelmq_audit_lost_total",
        "Lines that could not be written to the audit log.",
        lost::doubleValue);
  }

  private Json line(String event, String user, InetAddress from, String call, String result) {
    return new Json()
        .put("time", Instant.ofEpochMilli(wall.millis()).toString())
        .put("event", event)
        .put("user", shorten(user))
        .put("from", from.getHostAddress())
        .put("call", call)
        .put("result", shorten(result));
  }

  private static String shorten(String text) {
    return text.length() <= MAX_TEXT ? text : text.substring(0, MAX_TEXT) + "...";
  }

  private CompletableFuture<Void> write(Json text) {
    if (file.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    var line = new Line(text + "\n", new CompletableFuture<>());
    if (writer.isShutdown() || !waiting.offer(line)) {
      lost.increment();
      return CompletableFuture.completedFuture(null);
    }
    try {
      writer.execute(() -> writeWaiting(file.get()));
    } catch (RejectedExecutionException e) {
      LOG.trace("a task that is queued already writes this line too", e);
    }
    return line.done();
  }

  private void writeWaiting(Path path) {
    var lines = new ArrayList<Line>();
    waiting.drainTo(lines);
    int written = 0;
    try {
      for (Line line : lines) {
        append(path, line.text());
        written++;
      }
      if (written > 0) {
        force(path);
        failing = false;
      }
    } catch (IOException e) {
      lost.add(lines.size() - written);
      if (!failing) {
        LOG.warn("the audit log cannot be written file={} error={}", path, e.toString());
      }
      failing = true;
    } finally {
      lines.forEach(line -> line.done().complete(null));
    }
  }

  private void append(Path path, String line) throws IOException {
    if (!Files.exists(path)) {
      Files.createDirectories(path.toAbsolutePath().getParent());
    } else if (Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)
        && Files.size(path) >= fileBytes) {
      force(path);
      rotate(path);
    }
    Files.writeString(path, line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }

  /** Forces the folder too, because the file may be new. A device or a pipe cannot be forced. */
  private static void force(Path path) throws IOException {
    if (Files.isRegularFile(path)) {
      Fsync.force(path);
      Fsync.force(path.toAbsolutePath().getParent());
    }
  }

  private static void rotate(Path path) throws IOException {
    for (int number = OLD_FILES; number > 0; number--) {
      Path newer = numbered(path, number - 1);
      if (Files.exists(newer)) {
        Files.move(newer, numbered(path, number), StandardCopyOption.REPLACE_EXISTING);
      }
    }
  }

  @Override
  public void close() {
    writer.shutdown();
    try {
      if (!writer.awaitTermination(WAIT_SECONDS, TimeUnit.SECONDS)) {
        LOG.warn("the last lines of the audit log are not written yet");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      timer.shutdown();
    }
  }
}
