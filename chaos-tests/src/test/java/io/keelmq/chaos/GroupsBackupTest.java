package io.keelmq.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.chaos.workload.Growth;
import io.keelmq.client.ConsumedMessage;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.cli.CommandRun;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.testing.Progress;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.ConsumerGroupKind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the command line saves and restores a cluster of several broker groups. Method: a FIFO
 * consumer group has consumed a part of a spread topic. In the restored cluster it must get the
 * rest, and changes of the catalogue must reach all groups.
 */
@Tag("chaos")
@Tag("long")
class GroupsBackupTest {

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  private static final int GROUPS = 3;
  private static final int MESSAGE_GROUPS = 20;
  private static final Duration WITHIN = Duration.ofMinutes(2);

  @TempDir Path folder;

  @Test
  void aRestoredClusterContinuesInAllGroups() {
    String set = folder.resolve("set").toString();
    String later = folder.resolve("later").toString();

    LocalCluster cluster = CLUSTERS.create();
    cluster.start(GROUPS, WITHIN);
    try (var client = KeelClient.connect(cluster.endpoints())) {
      client.admin().createTopic("orders", GROUPS);
      client
          .admin()
          .createConsumerGroup(
              ConsumerGroup.newBuilder()
                  .setConsumerGroup("billing")
                  .setKind(ConsumerGroupKind.LEASE)
                  .setFifo(true)
                  .build());
      send(client, 0, 100);
      consume(client, 0, 100);
      send(client, 100, 200);
      keelmq(List.of("--endpoints", cluster.endpoints(), "backup", "create", set));
      moveTo(client, "g1");
      keelmq(
          List.of("--endpoints", cluster.endpoints(), "backup", "create", later, "--group", "g0"));
    }
    cluster.killEverything();

    assertEquals(GROUPS, keelmq(List.of("backup", "verify", set)).size());
    restoreAndContinue(List.of(set));
    // The first group knows of moves that the others have not seen.
    restoreAndContinue(List.of(later, set + "/groups/g1", set + "/groups/g2"));
    restore(
        List.of(set, "--without=g1"),
        client -> {
          Progress.untilDespite(
              Exception.class,
              () -> client.admin().removeBrokerGroup("g1", true),
              group -> group.getRemoved());
          send(client, 200, 300);
        });
  }

  private void restoreAndContinue(List<String> backups) {
    restore(
        backups,
        client -> {
          send(client, 200, 300);
          moveTo(client, "g2");
          send(client, 300, 400);
          consume(client, 100, 400);
        });
  }

  private void restore(List<String> backups, Consumer<KeelClient> use) {

    LocalCluster cluster = CLUSTERS.create();
    var arguments = new ArrayList<>(List.of("backup", "restore"));
    arguments.addAll(backups);
    arguments.add("--to=" + cluster.dataDir(cluster.brokers().get(0)).getParent());
    for (Node node : cluster.brokers()) {
      arguments.add("--member=%s=%s,%s".formatted(node.id(), node.raft(), node.client()));
    }
    keelmq(arguments);
    cluster.start(WITHIN);
    try (var client = KeelClient.connect(cluster.endpoints())) {
      use.accept(client);
    }
    cluster.killEverything();
  }

  private static List<String> keelmq(List<String> arguments) {
    return CommandRun.of(arguments).succeeded();
  }

  private static void moveTo(KeelClient client, String group) {
    assertTrue(Growth.spread(client, "orders", List.of(group), WITHIN));
  }

  private static void send(KeelClient client, int from, int to) {
    try (var producer = client.producer().open()) {
      for (int i = from; i < to; i++) {
        producer.sendSync(
            OutgoingMessage.builder("orders")
                .messageGroup("k" + i % MESSAGE_GROUPS)
                .body("" + i)
                .build());
      }
    }
  }

  /** Expects exactly these messages, each message group in order. */
  private static void consume(KeelClient client, int from, int to) {
    var got = new ArrayList<Integer>();
    try (var consumer = client.consumer().group("billing").topic("orders").open()) {
      Progress.until(
          () -> {
            for (ConsumedMessage message : consumer.receive(to - from, Duration.ofSeconds(1))) {
              got.add(Integer.valueOf(message.bodyText()));
              message.ack().join();
            }
            return got.size();
          },
          found -> found >= to - from);
    }
    assertEquals(
        List.of(),
        Growth.differences(IntStream.range(from, to).boxed().toList(), got, MESSAGE_GROUPS));
  }
}
