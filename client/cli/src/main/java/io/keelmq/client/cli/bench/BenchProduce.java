package io.keelmq.client.cli.bench;

import io.keelmq.client.Producer;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.Converters;
import io.keelmq.client.cli.base.ExitCodes;
import io.keelmq.client.cli.base.FailureMessages;
import io.keelmq.client.cli.base.Limits;
import io.keelmq.client.cli.base.Session;
import io.keelmq.common.Durations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code keelmq bench produce}. */
@Command(
    name = "produce",
    description =
        "Sends messages of random bytes and reports throughput and acknowledgement latency.")
final class BenchProduce extends CliCommand {
  private static final Duration DEFAULT_TIME = Duration.ofSeconds(10);
  private static final Duration DRAIN = Duration.ofSeconds(30);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final long BUFFER_BYTES = 64L << 20;

  @Mixin BenchScope scope;

  @Mixin BenchTopic bodies;

  @Option(
      names = "--warmup",
      paramLabel = "TIME",
      defaultValue = "3s",
      converter = Converters.Length.class,
      description = "load before the measurement starts; default 3s")
  Duration warmUp;

  @Option(
      names = "--rate",
      paramLabel = "N",
      defaultValue = "0",
      description =
          "messages per second, sent on schedule even if receipts are late; default: full speed")
  double rate;

  @Option(names = "--producers", paramLabel = "N", defaultValue = "1", description = "default 1")
  int producers;

  @Option(
      names = "--in-flight",
      paramLabel = "N",
      defaultValue = "4096",
      description = "maximum messages of each producer without a receipt; default 4096")
  int inFlight;

  @Override
  public Integer call() {
    scope.check();
    bodies.check();
    Limits.check("--producers", producers, 1, 256);
    Limits.check("--in-flight", inFlight, 1, 1_000_000);
    Limits.checkTime("--warmup", warmUp);
    if (!(rate >= 0 && rate <= 1e9)) {
      throw CliError.usage("--rate " + rate + ": give messages per second, or 0 for full speed");
    }
    return withCluster(this::measure);
  }

  private int measure(Session cluster) {
    bodies.make(cluster, scope.topic);
    Supplier<ServerCost> readings = ServerCost.readings(cluster, console().clock());
    var sinks = new ArrayList<Producer>();
    for (int i = 0; i < producers; i++) {
      sinks.add(cluster.openProducer(BUFFER_BYTES, DRAIN));
    }
    var settings = new LoadRun.Settings(scope.topic, (int) bodies.size, inFlight, rate);
    try (var run = new LoadRun(settings, sinks)) {
      var progress = new Progress(console(), run);
      run.start(Long.MAX_VALUE);
      long warmUpBegan = System.nanoTime();
      watch(run, progress, () -> System.nanoTime() - warmUpBegan >= warmUp.toNanos());

      ServerCost before = readings.get();
      long acknowledgedBefore = run.acknowledged();
      long began = System.nanoTime();
      run.record(scope.countOr(Long.MAX_VALUE));
      watch(run, progress, () -> scope.isOver(began, DEFAULT_TIME));
      boolean settled = run.drain(DRAIN.toNanos());
      ServerCost after = readings.get();
      progress.clear();

      long messages = run.acknowledged() - acknowledgedBefore;
      double took = BenchScope.seconds(began, run.lastReceiptNanos());
      report(run, messages, took, after, after.since(before));
      return exit(run, settled);
    }
  }

  private void watch(LoadRun run, Progress progress, BooleanSupplier over) {
    while (!run.finished() && !console().stop().requested() && !over.getAsBoolean()) {
      LockSupport.parkNanos(POLL_NANOS);
      progress.show();
    }
  }

  private void report(
      LoadRun run,
      long messages,
      double took,
      ServerCost after,
      Optional<ServerCost.Counters> cost) {
    Histogram latency = run.takeLatencies();
    var report =
        new BenchReport("bench produce", scope.topic)
            .number("size", bodies.size)
            .number("producers", producers)
            .number("in_flight", inFlight)
            .decimal("rate", rate)
            .number("failed", run.failed())
            .throughput(messages, messages * bodies.size, took)
            .percentiles("latency_ms", latency)
            .clientCpu()
            .servers(after.brokers().size(), cost, messages, messages * bodies.size);
    out().line(json() ? report.json() : report.text());
  }

  private int exit(LoadRun run, boolean settled) {
    Throwable failure = run.firstFailure();
    if (failure != null) {
      throw new CliError(
          FailureMessages.exitCode(failure),
          FailureMessages.code(failure),
          "%d messages failed, the first one: %s"
              .formatted(run.failed(), FailureMessages.line(failure, root().endpoints())),
          failure);
    }
    if (!settled) {
      throw new CliError(
          ExitCodes.UNAVAILABLE,
          "OUTCOME_UNKNOWN",
          "some messages had no receipt %s after the last send: see `keelmq cluster status`"
              .formatted(Durations.text(DRAIN)));
    }
    return ExitCodes.OK;
  }
}
