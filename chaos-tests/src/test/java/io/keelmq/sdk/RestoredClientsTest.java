package io.keelmq.sdk;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.client.ConsumedMessage;
import io.keelmq.client.Consumer;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Reader;
import io.keelmq.client.cli.CommandRun;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.ClusterFolder;
import io.keelmq.testing.Progress;
import io.keelmq.v1.ConsumerGroupDescription;
import io.keelmq.v1.QueueProgress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: after a restore, a running consumer skips nothing and does not start over. Method:
 * RocketMQ's unmodified clients and ours consume beyond a backup, which is then restored twice at
 * the same addresses. The first new cluster gets more messages than the old one has lost, and the
 * second one fewer.
 */
@Tag("chaos")
@Tag("system")
class RestoredClientsTest {

  private static final String TOPIC = "orders";
  private static final Duration WITHIN = Duration.ofMinutes(3);

  /** The groups of the programs. */
  private static final List<String> GROUPS =
      List.of("push", "orderly", "pull", "pop", "sdk", "broadcast");

  @RegisterExtension final TestClusters clusters = new TestClusters();

  @TempDir Path folder;

  private final List<String> read = new ArrayList<>();
  private final List<String> consumed = new ArrayList<>();
  private TestCluster cluster;
  private KeelClient client;
  private Reader reader;
  private Consumer consumer;

  @Test
  void consumersContinueAfterEachRestore() throws Exception {
    List<String> remoting = RemotingJava.V5_5.program("Outliving");
    List<String> sdk = Toolchain.JAVA.program("outliving");
    cluster = clusters.create().start();
    try (var keel =
            KeelClient.builder().endpoints(cluster.endpoints()).callTimeout(WITHIN).build();
        var programs = new RunningPrograms(folder.resolve("output"))) {
      client = keel;
      client.admin().createTopic(TOPIC, 2);
      reader = client.reader(TOPIC).follow(true).openTimeout(WITHIN).open();
      consumer = client.consumer().group("own").topic(TOPIC).openTimeout(WITHIN).open();
      programs.start(remoting, Toolchain.JAVA.accessPoint(cluster.nameServers()), TOPIC);
      programs.start(sdk, Toolchain.JAVA.accessPoint(cluster.nameServers()), TOPIC);
      deliver(programs, "old", 100);
      awaitCommits();
      String backup = folder.resolve("backup").toString();
      CommandRun.at(cluster.endpoints(), "backup", "create", backup).succeeded();
      deliver(programs, "lost", 20);

      restore(backup);
      deliver(programs, "first", 60);
      restore(backup);
      deliver(programs, "second", 4);

      awaitCommits();
      assertEquals(
          100L * GROUPS.size(),
          programs.lines().stream().filter(line -> line.contains(" got old-")).count());
      assertEquals(100, consumed.stream().filter(body -> body.startsWith("old-")).count());
      assertEquals(184, read.size());
    }
  }

  /** Sends messages, and waits until all consumers have got them. */
  private void deliver(RunningPrograms programs, String name, int count) {
    List<String> bodies =
        IntStream.range(0, count).mapToObj(number -> name + "-" + number).toList();
    try (var producer = client.producer().deliveryTimeout(WITHIN).open()) {
      for (int i = 0; i < count; i++) {
        producer.sendSync(OutgoingMessage.builder(TOPIC).queue(i % 2).body(bodies.get(i)).build());
      }
    }
    Progress.untilTrue(
        () -> {
          reader.poll(Duration.ofMillis(50)).forEach(message -> read.add(message.bodyText()));
          for (ConsumedMessage message : consumer.receive(count, Duration.ofMillis(50))) {
            consumed.add(message.bodyText());
            message.ack().join();
          }
          return read.containsAll(bodies) && consumed.containsAll(bodies);
        },
        () -> List.of(read, consumed));
    programs.await(
        GROUPS.stream()
            .flatMap(group -> bodies.stream().map(body -> group + " got " + body))
            .toList());
  }

  /** No group may have a lag or a missed message. A broadcast consumer commits nothing. */
  private void awaitCommits() {
    for (String group : GROUPS.subList(0, GROUPS.size() - 1)) {
      ConsumerGroupDescription done =
          Progress.until(
              () -> client.admin().describeConsumerGroup(group),
              found -> found.getQueuesList().stream().mapToLong(QueueProgress::getLag).sum() == 0);
      assertEquals(Map.of(), done.getMissedMap());
    }
  }

  private void restore(String backup) {
    // Name servers keep the id of their first cluster.
    cluster.killAll(cluster.nodes());
    cluster.brokers().forEach(broker -> ClusterFolder.deleteTree(cluster.dataDir(broker)));
    var arguments =
        new ArrayList<>(
            List.of(
                "backup",
                "restore",
                backup,
                "--to=" + cluster.dataDir(cluster.brokers().getFirst()).getParent()));
    cluster
        .brokers()
        .forEach(node ->
            arguments.add("--member=%s=%s,%s".formatted(node.id(), node.raft(), node.client())));
    CommandRun.of(arguments).succeeded();
    cluster.start();
  }
}
