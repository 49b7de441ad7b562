package io.keelmq.bench.load;

import io.keelmq.client.KeelClient;
import io.keelmq.common.Json;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.ScratchCluster;
import io.keelmq.local.Waiting;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import picocli.CommandLine.Option;

/**
 * A program that measures a new cluster of processes on this machine and prints the figures as
 * JSON. The cluster is deleted at the end. Owned by one thread.
 */
public abstract class ClusterBench implements Callable<Integer> {

  private static final Duration RESTART_DEADLINE = Duration.ofMinutes(15);

  @Option(names = "--set", paramLabel = "KEY=VALUE", description = "A setting of the brokers.")
  private Map<String, String> settings = Map.of();

  private boolean holds = true;

  /** The options of the cluster: by default three brokers with the default settings. */
  protected ClusterOptions options(ClusterOptions standard) {
    return standard;
  }

  protected void start(LocalCluster cluster) {
    cluster.start(LocalCluster.START_DEADLINE);
  }

  /** Returns the figures. */
  protected abstract Json measure(LocalCluster cluster, KeelClient client) throws Exception;

  /** Makes the exit code 1 if the condition is false. The figures are printed in both cases. */
  protected final void require(boolean condition) {
    holds &= condition;
  }

  @Override
  public Integer call() throws Exception {
    try (var scratch = ScratchCluster.create(standard -> withSettings(options(standard)))) {
      LocalCluster cluster = scratch.cluster();
      start(cluster);
      try (var client = KeelClient.connect(cluster.endpoints())) {
        System.out.println(measure(cluster, client));
      }
    }
    return holds ? 0 : 1;
  }

  private ClusterOptions withSettings(ClusterOptions options) {
    var all = new HashMap<>(options.brokerSettings());
    all.putAll(settings);
    return options.withBrokerSettings(all);
  }

  /** Waits until a new cluster has raised its feature level as far as it can. */
  public static void awaitNewestLevel(LocalCluster cluster) {
    Waiting.require(RESTART_DEADLINE, cluster::hasNewestLevel, "the feature level was not raised");
  }

  /**
   * Ends a broker and starts it again.
   *
   * @return milliseconds from its start until it was ready
   */
  public static double restart(LocalCluster cluster, Node node, Consumer<Node> end) {
    end.accept(node);
    long began = System.nanoTime();
    cluster.startNode(node);
    cluster.awaitReady(List.of(node), RESTART_DEADLINE);
    double millis = Pauses.millis(System.nanoTime() - began);
    cluster.awaitReady(cluster.brokers(), RESTART_DEADLINE);
    return millis;
  }
}
