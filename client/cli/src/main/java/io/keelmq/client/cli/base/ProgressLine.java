package io.keelmq.client.cli.base;

import io.keelmq.common.Daemons;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * A line on standard error that shows how far a long task is. It appears only on a terminal, and a
 * thread of its own rewrites it. Thread-safe: the monitor guards the line.
 */
public final class ProgressLine implements AutoCloseable {
  private static final long EVERY_MILLIS = 500;
  private static final String CLEAR = "\r\u001b[K";

  /** A line that wraps cannot be rewritten. */
  private static final int MAX_CHARACTERS = 79;

  private final Console console;
  private final Supplier<String> text;
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(Daemons.named("keelmq-progress"));
  private boolean shown;

  private ProgressLine(Console console, Supplier<String> text) {
    this.console = console;
    this.text = text;
  }

  /**
   * @param text called on any thread
   */
  public static ProgressLine start(Console console, Supplier<String> text) {
    return startIf(true, console, text);
  }

  /**
   * @param wanted false: the line never appears
   */
  public static ProgressLine startIf(boolean wanted, Console console, Supplier<String> text) {
    var line = new ProgressLine(console, text);
    if (wanted && console.errIsTerminal()) {
      line.show();
      var _ =
          line.timer.scheduleWithFixedDelay(
              line::show, EVERY_MILLIS, EVERY_MILLIS, TimeUnit.MILLISECONDS);
    }
    return line;
  }

  /** Removes the line while other output is printed. */
  public synchronized void without(Runnable print) {
    clear();
    print.run();
  }

  @Override
  public synchronized void close() {
    timer.shutdown();
    clear();
  }

  private synchronized void show() {
    if (!timer.isShutdown()) {
      String line = Table.printable(text.get());
      console.err().print(CLEAR + line.substring(0, Math.min(line.length(), MAX_CHARACTERS)));
      console.err().flush();
      shown = true;
    }
  }

  private void clear() {
    if (shown) {
      console.err().print(CLEAR);
      console.err().flush();
      shown = false;
    }
  }
}
