package io.keelmq.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.chaos.faults.ReplicaAccess;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.ReadMessage;
import io.keelmq.client.cli.CommandRun;
import io.keelmq.common.BackupRestorer.Layout;
import io.keelmq.common.BackupRestorer.Member;
import io.keelmq.common.ClusterRecovery;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.ClusterFolder;
import io.keelmq.local.Distribution;
import io.keelmq.local.Node;
import io.keelmq.sdk.Processes;
import io.keelmq.testing.Progress;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.Topic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the folder of one broker of three is enough for a new cluster, and stays as it is. Method:
 * the test follows "Recover from one surviving broker" in docs/operations.md. The new cluster has
 * the names and addresses of the old one.
 */
@Tag("cluster")
class RecoveryTest {

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  private static final Duration WITHIN = Duration.ofMinutes(3);
  private static final Duration STOP = Duration.ofSeconds(20);
  private static final String PADDING = " ".repeat(40_000);

  @TempDir Path folder;

  private final TestCluster cluster =
      CLUSTERS.create(Map.of("log.segment.bytes", "1MiB"), TestClusters.PATIENT);

  @Test
  void oneFolderMakesAClusterThatOldMembersCannotJoin() throws Exception {
    cluster.start(2, WITHIN);
    Node survivor = cluster.node("n3");
    String oldId = clusterId(survivor);
    try (var client = KeelClient.connect(cluster.endpoints())) {
      createTopic(client, "first", "g0");
      createTopic(client, "second", "g1");
      send(client, "first", 0, 60);
      send(client, "second", 0, 60);
      // It makes the survivor take a snapshot of one group. The other one has only its log.
      client.admin().backup("g1", survivor.client().toString(), folder.resolve("b"), WITHIN);
      send(client, "second", 60, 90);
      client.admin().createConsumerGroup("billing", ConsumerGroupKind.OFFSET);
      client.admin().commitOffsets("billing", "first", 0, Map.of(0, 17L));
      awaitAllEntries(client);
    }
    assertTrue(refusal(cluster.dataDir(survivor)).contains("is in use by process"));
    cluster.killAll(cluster.nodes());
    Path survived = loseAllBut(survivor);
    Files.write(
        new DataFolder(survived).activeSegment(), new byte[] {7, 7, 7}, StandardOpenOption.APPEND);
    Map<Path, String> before = files(survived);

    assertNothingIsLeftWithoutConsent(survived);
    CommandRun run = recover(survived);

    assertEquals(before, files(survived));
    assertTrue(
        run.succeeded().get(0).startsWith("group g0: n3 has the data up to 20"), run::toString);
    assertTrue(run.output().get(1).startsWith("group g1: n3 has the data up to 20"), run::toString);
    assertTrue(run.errors().get(0).contains("may lack what the old one acknowledged after"));

    // A new folder has only a snapshot, as has a replica that dies after downloading one.
    Path errors = folder.resolve("errors");
    List<String> again = recoverInAProcess(errors, cluster.dataDir(survivor));
    assertEquals(run.output().subList(0, 2), again.subList(0, 2));
    assertEquals(run.errors().size(), Files.readAllLines(errors).size(), Files.readString(errors));

    // The survivor returns with its old folder, and its old address is that of a new member.
    ClusterFolder.deleteTree(cluster.dataDir(survivor));
    Files.move(survived, cluster.dataDir(survivor));
    List<Node> others = cluster.nodes().stream().filter(node -> !node.equals(survivor)).toList();
    others.forEach(cluster::startNode);
    cluster.awaitReady(others, WITHIN);
    cluster.startNode(survivor);
    try (var client = KeelClient.connect(cluster.endpoints())) {
      send(client, "first", 60, 70);
      send(client, "second", 90, 100);
      assertEquals(numbers(70), read(client, "first"));
      assertEquals(numbers(100), read(client, "second"));
      assertEquals(Map.of(0, 17L), client.admin().offsets("billing", "first").offsets());
    }
    assertNotEquals(oldId, clusterId(cluster.node("n1")));
    try (var old = new ReplicaAccess(survivor)) {
      assertEquals(oldId, old.status().getClusterId());
      assertFalse(old.status().getReady());
    }
  }

  @Test
  void noGroupGetsAheadOfTheCatalogue() throws IOException {
    cluster.start(2, WITHIN);
    Node survivor = cluster.node("n3");
    Path behind = folder.resolve("behind");
    try (var client = KeelClient.connect(cluster.endpoints())) {
      createTopic(client, "early", "g1");
      send(client, "early", 0, 5);
      awaitAllEntries(client);
      cluster.stopNode(survivor, STOP);
      new DataFolder(cluster.dataDir(survivor)).copyTo(behind);
      send(client, "early", 5, 10);
      createTopic(client, "late", "g1");
      send(client, "late", 0, 5);
    }
    cluster.killIfRunning(cluster.nodes());
    Path complete = loseAllBut(cluster.node("n1"));

    assertFalse(recover(behind, complete).succeeded().toString().contains("n3 has the data"));

    // Only the first group stays behind, as if its disk had been slower.
    ClusterFolder.deleteTree(behind.resolve("groups"));
    assertTrue(refusal(behind).contains("give up its messages with --without g1"));
    Files.move(complete.resolve("groups"), behind.resolve("groups"));
    cluster.brokers().forEach(node -> ClusterFolder.deleteTree(cluster.dataDir(node)));
    assertTrue(recover(behind).succeeded().get(2).contains("later entries are left out"));

    cluster.start(WITHIN);
    try (var client = KeelClient.connect(cluster.endpoints())) {
      assertEquals(numbers(10), read(client, "early"));
      createTopic(client, "late", "g1");
      send(client, "late", 0, 3);
      assertEquals(numbers(3), read(client, "late"));
    }
  }

  private void assertNothingIsLeftWithoutConsent(Path survived) throws IOException {
    Path target = folder.resolve("cancelled");
    var layout = new Layout(List.of(new Member("n1", "h:1", "h:2")), Map.of(), Set.of());
    ClusterRecovery recovery = ClusterRecovery.find().orElseThrow();

    assertThrows(
        CancellationException.class,
        () ->
            recovery.recover(
                List.of(survived),
                target,
                "new",
                layout,
                groups -> {
                  throw new CancellationException();
                }));

    assertEquals(Set.of(target), files(target).keySet());
  }

  /** Returns the new place of the one folder that is left. */
  private Path loseAllBut(Node survivor) throws IOException {
    Path survived = cluster.dir().resolve("survived");
    Files.move(cluster.dataDir(survivor), survived);
    cluster.brokers().forEach(node -> ClusterFolder.deleteTree(cluster.dataDir(node)));
    return survived;
  }

  private CommandRun recover(Path... survived) {
    return recoverTo(cluster.dataDir(cluster.node("n1")).getParent(), survived);
  }

  private String refusal(Path survived) {
    CommandRun run = recoverTo(folder.resolve("refused"), survived);
    assertEquals(1, run.exitCode(), run::toString);
    return run.errors().get(0);
  }

  /** Only a process of its own shows what libraries print. Returns its output. */
  private List<String> recoverInAProcess(Path errors, Path survived) throws Exception {
    var command = new ArrayList<>(arguments(folder.resolve("again"), survived));
    command.add(0, Distribution.find().home().resolve("bin/keelmq").toString());
    return Processes.run(folder, Map.of(), errors, WITHIN, command);
  }

  private CommandRun recoverTo(Path target, Path... survived) {
    return CommandRun.of(arguments(target, survived));
  }

  private List<String> arguments(Path target, Path... survived) {
    var arguments = new ArrayList<>(List.of("cluster", "recover", "--to=" + target));
    Arrays.stream(survived).map(Path::toString).forEach(arguments::add);
    for (Node node : cluster.brokers()) {
      arguments.add("--member=%s=%s,%s".formatted(node.id(), node.raft(), node.client()));
    }
    return arguments;
  }

  /** The time of the last change and the content of all files and folders. */
  private static Map<Path, String> files(Path tree) throws IOException {
    var found = new TreeMap<Path, String>();
    try (var all = Files.walk(tree)) {
      for (Path file : all.toList()) {
        int content = Files.isRegularFile(file) ? Arrays.hashCode(Files.readAllBytes(file)) : 0;
        found.put(file, Files.getLastModifiedTime(file) + " " + content);
      }
    }
    return found;
  }

  private static String clusterId(Node node) {
    try (var replica = new ReplicaAccess(node)) {
      return replica.status().getClusterId();
    }
  }

  private static void awaitAllEntries(KeelClient client) {
    Progress.until(
        () ->
            client.admin().clusterStatus().groups().stream()
                .map(group ->
                    group.replicas().stream()
                        .map(replica -> replica.status().map(each -> each.getAppliedIndex()))
                        .distinct()
                        .toList())
                .toList(),
        groups -> groups.stream().allMatch(indexes -> indexes.size() == 1));
  }

  private static void createTopic(KeelClient client, String topic, String group) {
    client
        .admin()
        .withTimeout(WITHIN)
        .createTopic(Topic.newBuilder().setTopic(topic).setQueues(1).build(), List.of(group));
  }

  private static void send(KeelClient client, String topic, int from, int to) {
    try (var producer = client.producer().deliveryTimeout(WITHIN).open()) {
      for (int i = from; i < to; i++) {
        producer.sendSync(OutgoingMessage.of(topic, i + PADDING));
      }
    }
  }

  private static List<Integer> read(KeelClient client, String topic) {
    var found = new ArrayList<Integer>();
    try (var reader = client.reader(topic).open()) {
      for (ReadMessage message : reader) {
        found.add(Integer.valueOf(message.bodyText().strip()));
      }
    }
    return found;
  }

  private static List<Integer> numbers(int count) {
    return IntStream.range(0, count).boxed().toList();
  }
}
