package io.keelmq.client.cli.bench;

import io.keelmq.client.MessagesTrimmed;
import io.keelmq.client.ReadMessage;
import io.keelmq.client.Reader;
import io.keelmq.client.StartAt;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.Converters;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code keelmq bench read}. */
@Command(name = "read", description = "Reads a topic at full speed and reports the throughput.")
final class BenchRead extends CliCommand {
  private static final Duration POLL = Duration.ofMillis(200);
  private static final long MAX_WAIT_NANOS = TimeUnit.MINUTES.toNanos(10);
  private static final int MAX_POLL = 4_096;

  @Mixin BenchScope scope;

  @Option(
      names = "--from",
      paramLabel = "PLACE",
      defaultValue = "earliest",
      description = "earliest (default), latest, an offset, a time, or -5m")
  String from;

  @Option(names = "--follow", description = "wait for new messages at the end")
  boolean follow;

  @Override
  protected void run() {
    scope.check();
    StartAt start = Converters.startAt("--from", from, console().clock());

    Supplier<ServerCost> readings = ServerCost.readings(cluster(), console().clock());
    var waits = new Histogram(MAX_WAIT_NANOS, 3);
    long most = scope.countOr(Long.MAX_VALUE);
    long messages = 0;
    long bytes = 0;
    long lost = 0;
    ServerCost before = readings.get();
    long began = System.nanoTime();
    long first = 0;
    long last = began;
    Reader.Builder reading =
        client().reader(scope.topic).from(start).follow(follow).maxPoll(MAX_POLL);
    try (Reader source = reading.open()) {
      while (messages < most && !console().stop().requested() && !scope.isOver(began, null)) {
        long asked = System.nanoTime();
        List<ReadMessage> batch;
        try {
          batch = source.poll(POLL);
        } catch (MessagesTrimmed e) {
          lost += e.toOffset() - e.fromOffset();
          continue;
        }
        long now = System.nanoTime();
        if (batch.isEmpty()) {
          if (source.atEnd()) {
            break;
          }
          continue;
        }
        waits.recordValue(Math.min(MAX_WAIT_NANOS, now - asked));
        first = first == 0 ? now : first;
        last = now;
        messages += batch.size();
        for (ReadMessage message : batch) {
          bytes += message.bodySize();
        }
      }
    }
    ServerCost after = readings.get();
    double took = BenchScope.seconds(began, last);
    var report =
        new BenchReport("bench read", scope.topic)
            .number("trimmed", lost)
            .decimal("first_message_ms", first == 0 ? Double.NaN : (first - began) / 1e6)
            .throughput(messages, bytes, took)
            .percentiles("poll_ms", waits)
            .clientCpu()
            .servers(after.brokers().size(), after.since(before), messages, 0);
    printResult(report.json(), report.text());
  }
}
