package io.keelmq.bench.size;

import io.keelmq.bench.load.Arguments;
import io.keelmq.bench.load.Scorecard;
import io.keelmq.bench.load.Testbed;
import io.keelmq.local.Distribution;
import io.keelmq.local.ProcessStatus;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Option;

/**
 * Measures whether the work of a broker follows what changes, and not what is stored or connected.
 * Each row has a cluster of its own. The exit code is 1 if a requirement is missed. Needs Linux.
 */
@Command(
    name = "size",
    showDefaultValues = true,
    description =
        "Costs of a large cluster against those at a tenth of its size, and which requirements it meets.")
public final class SizeBench implements Callable<Integer> {

  enum Row {
    STORED,
    DELAYED,
    TIMER_KEYS,
    IDLE_REMOTING,
    IDLE_SDK,
    TOPICS,
    BACKLOG,
    STEADY;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  @Option(names = "--rows", split = ",", paramLabel = "ROW", description = "What to measure.")
  List<Row> rows = List.of(Row.values());

  @Option(
      names = "--scale",
      paramLabel = "FACTOR",
      description = "Multiplies all sizes; above 0, and at most 1.")
  double scale = 1;

  @Option(
      names = "--brokers",
      paramLabel = "N",
      description = "1, 3 or 5. With 1, failovers and rebuilds are skipped.")
  int brokers = 3;

  @Option(
      names = "--servers",
      showDefaultValue = Visibility.NEVER,
      paramLabel = "FOLDER",
      description = "Take the servers from this distribution of KeelMQ.")
  Optional<Path> servers = Optional.empty();

  @Option(names = "--set", paramLabel = "KEY=VALUE", description = "A setting of the brokers.")
  Map<String, String> settings = Map.of();

  @Option(
      names = "--seconds",
      paramLabel = "N",
      description = "Length of a measurement, and of its warm-up.")
  int seconds = 30;

  @Option(
      names = "--wait",
      paramLabel = "SECONDS",
      description = "The longest wait for one result.")
  int waitSeconds = 600;

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "table, or json: a line for each figure.")
  Scorecard.Format format = Scorecard.Format.TABLE;

  @Override
  public Integer call() {
    Arguments.require(scale > 0 && scale <= 1, "--scale must be above 0, and at most 1");
    Arguments.require(Set.of(1, 3, 5).contains(brokers), "--brokers must be 1, 3 or 5");
    Arguments.require(seconds > 0 && waitSeconds > 0, "--seconds and --wait must be 1 or more");
    Arguments.require(
        ProcessStatus.bytesRead(ProcessHandle.current().pid()).isPresent(),
        "size needs Linux, with /proc/PID/io");
    Distribution home = servers.map(Distribution::at).orElseGet(Distribution::find);
    Duration patience = Duration.ofSeconds(waitSeconds);
    var card = new Scorecard(format, System.out::println);
    for (Row row : rows) {
      try (var bed =
          Testbed.create(
              home, options -> options.withBrokers(brokers).withBrokerSettings(settings(row)))) {
        new Trial(bed, home, scale, Duration.ofSeconds(seconds), patience, card)
            .run(row.toString(), trial -> measure(row, trial));
      }
    }
    return card.allMet() ? 0 : 1;
  }

  private Map<String, String> settings(Row row) {
    var all =
        new HashMap<String, String>(
            switch (row) {
              case STORED -> StoredRow.SETTINGS;
              case BACKLOG -> BacklogRow.SETTINGS;
              default -> Map.of();
            });
    all.put("memory", Trial.MEMORY_MIB + "MiB");
    all.putAll(settings);
    return all;
  }

  private static void measure(Row row, Trial trial) {
    switch (row) {
      case STORED -> new StoredRow(trial).measure();
      case DELAYED -> new DelayedRow(trial).measure();
      case TIMER_KEYS -> new TimerKeysRow(trial).measure();
      case IDLE_REMOTING -> new IdleRow(trial, 5_000, false).measure();
      case IDLE_SDK -> new IdleRow(trial, 2_000, true).measure();
      case TOPICS -> new TopicsRow(trial).measure();
      case BACKLOG -> new BacklogRow(trial).measure();
      case STEADY -> new SteadyRow(trial).measure();
    }
  }
}
