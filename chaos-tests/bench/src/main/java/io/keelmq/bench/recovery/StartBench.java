package io.keelmq.bench.recovery;

import io.keelmq.bench.load.ClusterBench;
import io.keelmq.bench.load.Fill;
import io.keelmq.bench.load.Pauses;
import io.keelmq.client.KeelClient;
import io.keelmq.common.Json;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.ScratchCluster;
import io.keelmq.local.Seed;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures how long a new cluster takes to be ready, and how long a broker with a log of a given
 * size takes from its start to ready: after kill -9, and after a graceful stop, as a follower and
 * as the leader.
 */
@Command(
    name = "start",
    showDefaultValues = true,
    description =
        "Time to start a cluster, and to restart a broker with a log of a given size, as JSON.")
public final class StartBench extends ClusterBench {

  private static final String TOPIC = "fill";
  private static final int BODY_BYTES = 4096;
  private static final Duration FLUSH = Duration.ofMinutes(5);
  private static final Duration GRACEFUL = Duration.ofSeconds(30);

  @Option(names = "--starts", defaultValue = "3", description = "Number of clusters to start.")
  int starts;

  @Option(names = "--log-mib", defaultValue = "1024", description = "Size of the log, MiB.")
  long logMib;

  @Option(names = "--restarts", defaultValue = "3", description = "Restarts of each kind.")
  int restarts;

  private final List<Double> startMillis = new ArrayList<>();

  @Override
  public Integer call() throws Exception {
    for (int i = 1; i < starts; i++) {
      try (var scratch = ScratchCluster.create(this::options)) {
        start(scratch.cluster());
      }
    }
    return super.call();
  }

  @Override
  protected void start(LocalCluster cluster) {
    long began = System.nanoTime();
    super.start(cluster);
    startMillis.add(Pauses.millis(System.nanoTime() - began));
  }

  @Override
  protected Json measure(LocalCluster cluster, KeelClient client) {
    client.admin().createTopic(TOPIC, 4);
    var body = new byte[BODY_BYTES];
    // Random bytes, so that compression cannot shorten them.
    new Seed(1).random().nextBytes(body);
    // Only the producer's buffer limits the sends in flight.
    var fill = new Fill(TOPIC, body, Integer.MAX_VALUE, FLUSH);
    double fillSeconds = fill.send(client, (logMib << 20) / BODY_BYTES) / 1e9;
    Node follower = cluster.followers().get(0);
    Consumer<Node> stop = node -> cluster.stopNode(node, GRACEFUL);
    return new Json()
        .putNumbers("start_to_ready_ms", startMillis)
        .put("fill_s", fillSeconds)
        .put("log_bytes", bytesOf(cluster.dataDir(follower)))
        .putNumbers("follower_after_kill_ms", restarts(cluster, () -> follower, cluster::kill))
        .putNumbers("follower_after_stop_ms", restarts(cluster, () -> follower, stop))
        .putNumbers("leader_after_kill_ms", restarts(cluster, cluster::leader, cluster::kill));
  }

  private List<Double> restarts(LocalCluster cluster, Supplier<Node> who, Consumer<Node> end) {
    var millis = new ArrayList<Double>();
    for (int i = 0; i < restarts; i++) {
      millis.add(restart(cluster, who.get(), end));
    }
    return millis;
  }

  private static long bytesOf(Path folder) {
    try (var files = Files.walk(folder)) {
      return files.filter(Files::isRegularFile).mapToLong(file -> file.toFile().length()).sum();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot list " + folder, e);
    }
  }
}
