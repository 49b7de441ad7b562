package io.keelmq.chaos.speed;

import io.keelmq.chaos.workload.Fill;
import io.keelmq.client.KeelClient;
import io.keelmq.common.Json;
import io.keelmq.local.LocalProgram;
import io.keelmq.local.ScratchCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures what console, index and history cost a producer. Two clusters take many short turns,
 * because the speed of a shared machine changes within seconds.
 */
@Command(
    name = "inspection-bench",
    showDefaultValues = true,
    description = "Throughput with and without console, index and history, as JSON.")
public final class InspectionBench implements Callable<Integer> {
  private static final Map<String, String> OFF =
      Map.of("console", "off", "index.cpu.percent", "0", "history.bytes", "0");
  private static final String TOPIC = "bench";
  private static final int WARM_UP_ROUNDS = 30;
  private static final int TURN_BYTES = 32 << 20;
  private static final int IN_FLIGHT = 8_192;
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
      bodyBytes.forEach(bytes -> System.out.println(compare(List.of(on, off), bytes)));
    }
    return 0;
  }

  private static KeelClient start(ScratchCluster scratch) {
    scratch.cluster().start(DEADLINE);
    KeelClient client = KeelClient.connect(scratch.cluster().endpoints());
    client.admin().createTopic(TOPIC, 4);
    return client;
  }

  private Json compare(List<KeelClient> onAndOff, int bytes) {
    var fill = new Fill(TOPIC, new byte[bytes], IN_FLIGHT, DEADLINE);
    List<List<Long>> millis = List.of(new ArrayList<>(), new ArrayList<>());
    for (int round = -WARM_UP_ROUNDS; round < rounds; round++) {
      for (int turn = 0; turn < 2; turn++) {
        int side = Math.floorMod(round + turn, 2);
        long nanos = fill.send(onAndOff.get(side), TURN_BYTES / bytes);
        if (round >= 0) {
          millis.get(side).add(TimeUnit.NANOSECONDS.toMillis(nanos));
        }
      }
    }
    // Sums, because a median would hide work that comes only every few seconds.
    return new Json()
        .put("body_bytes", bytes)
        .put("throughput_ratio", sum(millis.get(1)) / sum(millis.get(0)))
        .putNumbers("on_ms", millis.get(0))
        .putNumbers("off_ms", millis.get(1));
  }

  private static double sum(List<Long> values) {
    return values.stream().mapToDouble(Long::doubleValue).sum();
  }
}
