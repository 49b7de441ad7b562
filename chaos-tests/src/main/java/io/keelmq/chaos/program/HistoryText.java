package io.keelmq.chaos.program;

import io.keelmq.chaos.workload.History;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * Prints the merged histories of a failed run, one event per line, with the seconds since the first
 * event: {@code scripts/chaos history FOLDER/logs/history*.bin}.
 */
@Command(name = "history", description = "Histories of a chaos run as text.")
public final class HistoryText implements Callable<Integer> {

  @Parameters(arity = "1..*", paramLabel = "FILE", description = "Histories of one run.")
  List<Path> files;

  @Override
  public Integer call() {
    var firstNanos = new AtomicLong(Long.MIN_VALUE);
    History.replayAll(
        files,
        event -> {
          firstNanos.compareAndSet(Long.MIN_VALUE, event.nanos());
          System.out.printf(
              Locale.ROOT, "%10.3f %s%n", (event.nanos() - firstNanos.get()) / 1e9, event);
        });
    return 0;
  }
}
