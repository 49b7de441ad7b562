package io.keelmq.bench;

import com.google.gson.JsonObject;
import io.keelmq.bench.compare.Alternation;
import io.keelmq.bench.compare.Measurement;
import io.keelmq.client.KeelClient;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.Distribution;
import io.keelmq.local.ScratchCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Three brokers, measured by the programs of their own distribution. Owned by one thread. */
final class MeasuredCluster implements Alternation.Participant<Scenario>, AutoCloseable {

  private static final Duration DEADLINE = Duration.ofMinutes(5);
  private static final String TOPIC = "bench";
  private static final int QUEUES = 4;
  private static final String FULL_SPEED = "produce --in-flight 20000 --size ";
  private static final int MESSAGES_PER_SECOND = 100_000;

  private final String name;
  private final Distribution distribution;
  private final int groups;
  private final Map<String, String> settings;
  private final ScratchCluster scratch;

  MeasuredCluster(
      String name, Distribution distribution, int groups, Map<String, String> settings) {
    this.settings = settings;
    this.name = name;
    this.distribution = distribution;
    this.groups = groups;
    this.scratch =
        ScratchCluster.create(
            options ->
                new ClusterOptions(options.dir(), distribution, options.ports())
                    .withBrokerSettings(settings));
  }

  void start(int warmUpSeconds) {
    scratch.cluster().start(groups, DEADLINE);
    // Small entries: the code that runs once for an entry takes longest to be compiled.
    measure(Scenario.SYNC, warmUpSeconds);
    measure(Scenario.LARGE, 1 + warmUpSeconds / 3);
  }

  /** The failover has a cluster of its own, with one group, and this program's client. */
  boolean supports(Scenario scenario) {
    return !scenario.needsHarness() && (scenario != Scenario.FAILOVER || groups == 1);
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public Measurement measure(Scenario scenario, int seconds) {
    try (var client = KeelClient.connect(scratch.cluster().endpoints())) {
      client.admin().createTopic(TOPIC, QUEUES);
      JsonObject result = run(scenario, seconds);
      // Frees the disk for the next measurement.
      client.admin().deleteTopic(TOPIC);
      return scenario.measurement(result);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private JsonObject run(Scenario scenario, int seconds) throws IOException {
    String time = " --seconds " + seconds;
    String count = " --messages " + (long) seconds * MESSAGES_PER_SECOND;
    return switch (scenario) {
      case LARGE -> bench(FULL_SPEED + 1024 + time);
      case SMALL -> bench(FULL_SPEED + 256 + time);
      case SINGLE -> bench("produce --size 1024 --in-flight 1" + time);
      case DELIVERY, BACKLOG -> throw new IllegalArgumentException(scenario + " needs a harness");
      case SYNC -> bench("produce --size 1024 --in-flight 64" + time);
      case LATENCY -> bench("produce --size 1024 --rate 2000" + time);
      case READ -> {
        bench(FULL_SPEED + 1024 + " --warmup 0s" + count);
        yield bench("read --from earliest" + count);
      }
      case LEASES -> bench("consume --group bench --prefill --size 256" + count);
      case FAILOVER -> {
        var command =
            new ArrayList<>(
                Distribution.find()
                    .javaCommand(BenchMain.class, List.of("-Dkeelmq.home=" + distribution.home())));
        command.addAll(List.of("failover", "--kills", "1"));
        settings.forEach((key, value) -> command.add("--set=" + key + "=" + value));
        yield JsonLines.of(command).get(0);
      }
    };
  }

  private JsonObject bench(String arguments) throws IOException {
    var command =
        new ArrayList<>(List.of(distribution.home().resolve("bin/keelmq").toString(), "bench"));
    command.addAll(List.of(arguments.split(" ", -1)));
    command.addAll(
        List.of("--topic", TOPIC, "--endpoints", scratch.cluster().endpoints(), "-o", "json"));
    return JsonLines.of(command).get(0);
  }

  @Override
  public void close() {
    scratch.close();
  }
}
