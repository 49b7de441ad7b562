package io.keelmq.bench.growth;

import io.keelmq.bench.compare.Alternation;
import io.keelmq.bench.load.Sends;
import io.keelmq.bench.load.Testbed;
import io.keelmq.common.Json;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures how the throughput of one producer grows with the number of broker groups, each on three
 * brokers of its own. The disk of each broker has a fixed speed, far below that of this machine, so
 * that the brokers behave like machines with a disk each. All clusters run at the same time, and
 * are measured in turn.
 */
@Command(
    name = "scaling",
    showDefaultValues = true,
    description = "Throughput with 1, 2 and 4 broker groups on brokers of their own, as JSON.")
public final class ScalingBench implements Callable<Integer> {

  private static final String TOPIC = "scaling";
  private static final int BROKERS_PER_GROUP = 3;
  private static final int QUEUES_PER_GROUP = 4;
  private static final int MAX_IN_FLIGHT = 8_192;

  @Option(names = "--groups", split = ",", description = "Numbers of broker groups.")
  List<Integer> groups = List.of(1, 2, 4);

  @Option(names = "--disk-kib", description = "What a broker's disk writes in a second, KiB.")
  int diskKib = 2_048;

  @Option(names = "--body", description = "Bytes of a message.")
  int bodyBytes = 1_024;

  @Option(names = "--seconds", description = "About how long one measurement takes.")
  int seconds = 10;

  @Option(names = "--rounds")
  int rounds = 3;

  private final Map<Integer, Testbed> beds = new HashMap<>();

  @Override
  public Integer call() {
    try {
      groups.forEach(count -> beds.computeIfAbsent(count, this::start));
      // The first measurement warms up.
      groups.forEach(this::measure);
      Alternation.inTurn(
          groups, rounds, (count, round) -> System.out.println(measure(count).put("round", round)));
      return 0;
    } finally {
      beds.values().forEach(Testbed::close);
    }
  }

  private Testbed start(int count) {
    List<String> slow = List.of("-D" + SlowDisk.BYTES_PER_SECOND + "=" + diskKib * 1_024L);
    var bed =
        Testbed.started(
            count,
            options ->
                options
                    .withBrokers(count * BROKERS_PER_GROUP)
                    .withBrokerJvm(slow)
                    .withBrokerMain(SlowDisk.class));
    bed.client().admin().createTopic(TOPIC, count * QUEUES_PER_GROUP);
    System.err.println(count + " groups are ready");
    return bed;
  }

  private Json measure(int count) {
    long messages = (long) count * seconds * diskKib * 1_024 / bodyBytes;
    long nanos =
        new Sends(TOPIC, new byte[bodyBytes], MAX_IN_FLIGHT)
            .fill(beds.get(count).client(), messages);
    return new Json().put("groups", count).put("messages_per_second", messages / (nanos / 1e9));
  }
}
