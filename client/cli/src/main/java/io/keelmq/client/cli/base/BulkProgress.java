package io.keelmq.client.cli.base;

import io.keelmq.client.bulk.BulkRun;
import io.keelmq.client.bulk.BulkWork;

/** Runs long work until it ends or the user stops it, with its progress on a terminal. */
public final class BulkProgress {

  private static final long EVERY_MILLIS = 2_000;

  private final Console console;
  private long reportedMillis;

  public BulkProgress(Console console) {
    this.console = console;
    this.reportedMillis = console.clock().millis();
  }

  public void run(BulkWork work) {
    work.run(
        () -> {
          BulkRun.Progress now = work.progress();
          report(now.total() - now.left(), now.total());
          return console.stop().requested();
        });
  }

  public void report(long done, long total) {
    long now = console.clock().millis();
    if (console.errIsTerminal() && now - reportedMillis >= EVERY_MILLIS) {
      reportedMillis = now;
      console.err().println("keelmq: %d of %d".formatted(done, total));
    }
  }
}
