package io.keelmq.chaos.speed;

import io.keelmq.client.KeelClient;
import io.keelmq.local.LocalProgram;
import io.keelmq.local.ScratchCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures what console, index and history cost a producer. */
@Command(
    name = "inspection-bench",
    showDefaultValues = true,
    description = "Throughput with and without console, index and history, as JSON.")
public final class InspectionBench implements Callable<Integer> {
  private static final Map<String, String> OFF =
      Map.of("console", "off", "index.cpu.percent", "0", "history.bytes", "0");
  private static final String TOPIC = "bench";

  private static final Duration DEADLINE = Duration.ofMinutes(5);

  @Option(names = "--body", split = ",", description = "Bytes of a message.")
  List<Integer> bodyBytes = List.of(1_024, 256);

  @Option(names = "--rounds", description = "Each one writes 200 MiB to the disk.")
  int rounds = 70;

  public static void main(String[] args) {
    LocalProgram.main(new InspectionBench(), args);
  }

  @Override
  public Integer call() {
    try (var with = ScratchCluster.create(options -> options);
        var without = ScratchCluster.create(options -> options.withBrokerSettings(OFF));
        KeelClient on = start(with);
        KeelClient off = start(without)) {
      bodyBytes.forEach(
          bytes -> System.out.println(ShortTurns.compare(on, off, TOPIC, bytes, rounds)));
    }
    return 0;
  }

  private static KeelClient start(ScratchCluster scratch) {
    scratch.cluster().start(DEADLINE);
    KeelClient client = KeelClient.connect(scratch.cluster().endpoints());
    client.admin().createTopic(TOPIC, 4);
    return client;
  }
}
