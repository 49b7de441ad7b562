package io.keelmq.chaos.report;

import java.io.PrintStream;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The progress line. On a terminal it is rewritten every second; elsewhere it is printed every 30
 * s. Thread-safe.
 */
public final class Progress implements AutoCloseable {

  private static final int LOG_SECONDS = 30;

  private final PrintStream out;
  private final boolean terminal;
  private final long beganNanos = System.nanoTime();
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private volatile Supplier<String> status = () -> "starting";

  public Progress(PrintStream out, boolean terminal) {
    this.out = out;
    this.terminal = terminal;
  }

  public void start() {
    int seconds = terminal ? 1 : LOG_SECONDS;
    var _ =
        timer.scheduleAtFixedRate(
            () -> print(status.get(), !terminal), seconds, seconds, TimeUnit.SECONDS);
  }

  /**
   * @param status called by another thread
   */
  public void status(Supplier<String> status) {
    this.status = status;
  }

  /** Prints a line that stays. */
  public void line(String text) {
    print(text, true);
  }

  @Override
  public void close() {
    timer.shutdownNow();
    out.print(erase());
  }

  private void print(String text, boolean stays) {
    Duration time = Duration.ofNanos(System.nanoTime() - beganNanos);
    out.print(
        String.format(
            Locale.ROOT,
            "%s%3d:%02d %s%s",
            erase(),
            time.toMinutes(),
            time.toSecondsPart(),
            text,
            stays ? "\n" : ""));
    out.flush();
  }

  private String erase() {
    return terminal ? "\r\033[K" : "";
  }
}
