package io.keelmq.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.ClusterStatus.GroupState;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.client.ReadMessage;
import io.keelmq.client.cli.CommandRun;
import io.keelmq.embedded.Cut;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.ClusterFolder;
import io.keelmq.local.Node;
import io.keelmq.manual.Page;
import io.keelmq.testing.Progress;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.ReplicaRoute;
import io.keelmq.v1.ReplicaStatus;
import io.keelmq.v1.Topic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a planned switch of sites loses nothing, and a disaster no more than the lag that was
 * shown. Method: the tests run the commands of docs/standby.md, with the addresses and folders of
 * their cluster, while a producer sends.
 */
@Tag("cluster")
class StandbyTest {

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  private static final Duration WITHIN = Duration.ofMinutes(3);
  private static final Pattern ADDRESS = Pattern.compile("10\\.[01]\\.0\\.(\\d):(10911|8081)");
  private static final List<String> FIRST_SITE = List.of("n1", "n2", "n3");
  private static final List<String> SECOND_SITE = List.of("n4", "n5", "n6");

  @TempDir Path folder;

  private final Page page = Page.read(Path.of("../docs/standby.md"));
  private final TestCluster cluster = CLUSTERS.create(TestClusters.PATIENT);
  private KeelClient client;

  @BeforeEach
  void addTheSecondSite() {
    cluster.start(WITHIN);
    SECOND_SITE.forEach(node -> cluster.startNode(cluster.addNode()));
    follow("cluster standby n[456] ");
    CommandRun.at(cluster.endpoints(), "cluster", "groups", "add", "g1", "--wait=3m").succeeded();
    client = KeelClient.connect(cluster.endpoints());
    client
        .admin()
        .withTimeout(WITHIN)
        .createTopic(Topic.newBuilder().setTopic("orders").setQueues(4).build());
    awaitSites(FIRST_SITE, SECOND_SITE);
  }

  @AfterEach
  void disconnect() {
    if (client != null) {
      client.close();
    }
  }

  @Test
  void aSwitchAndTheWayBackLoseNothing() {
    CommandRun even = CommandRun.at(cluster.endpoints(), "cluster", "switch", "--to=n4,n5");
    assertEquals(5, even.exitCode(), even::toString);
    var load = new Load();
    try (load) {
      load.awaitMore();
      follow("cluster switch ");
      awaitSites(SECOND_SITE, FIRST_SITE);

      // The second site needs nothing of the first one, which continues with its data.
      cluster.killAll(nodes(FIRST_SITE));
      load.awaitMore();
      nodes(FIRST_SITE).forEach(cluster::startNode);
      awaitSites(SECOND_SITE, FIRST_SITE);
      CommandRun.at(cluster.endpoints(), "cluster", "switch", "--to=n1,n2,n3").succeeded();
      awaitSites(FIRST_SITE, SECOND_SITE);
      load.awaitMore();
    }

    assertEquals(IntStream.range(0, load.acknowledged.size()).boxed().toList(), all(queues()));
  }

  @Test
  void aDisasterDuringAMoveLosesNoMoreThanTheLag() throws IOException {
    client
        .admin()
        .createTopic(Topic.newBuilder().setTopic("ledger").setQueues(1).build(), List.of("g0"));
    client.admin().createConsumerGroup("billing", ConsumerGroupKind.OFFSET);
    bookAndCommit(1);
    long bookedNanos = System.nanoTime();
    long safeNanos;
    var load = new Load();
    try (load) {
      load.awaitMore();
      long firstSendNanos = load.acknowledged.get(0);
      Progress.until(this::completeUpTo, nanos -> nanos > Math.max(bookedNanos, firstSendNanos));
      client.admin().drainBrokerGroup("g1", true);
      for (Node first : nodes(FIRST_SITE)) {
        nodes(SECOND_SITE).forEach(second -> cluster.network().cut(Cut.between(first, second)));
      }
      load.awaitMore();
      bookAndCommit(2);
      safeNanos = completeUpTo();
    }
    Map<Integer, List<Integer>> original = queues();
    cluster.killAll(nodes(SECOND_SITE));
    Files.move(cluster.dataDir(cluster.node("n4")), folder.resolve("standby"));
    CommandRun early = run(commands("cluster recover ").get(0));
    assertTrue(early.errors().get(0).contains("the old cluster works"), early::toString);

    client.close();
    cluster.killIfRunning(cluster.nodes());
    cluster.network().heal();
    cluster.brokers().forEach(node -> ClusterFolder.deleteTree(cluster.dataDir(node)));
    follow("cluster recover ");
    for (Node node : nodes(SECOND_SITE)) {
      Files.move(folder.resolve("promoted").resolve(node.id()), cluster.dataDir(node));
    }
    cluster.nodes().forEach(cluster::startNode);
    cluster.awaitReady(nodes(SECOND_SITE), WITHIN);
    client = KeelClient.connect(cluster.endpoints());

    Map<Integer, List<Integer>> promoted = queues();
    promoted.forEach(
        (queue, numbers) -> assertEquals(original.get(queue).subList(0, numbers.size()), numbers));
    List<Integer> kept = all(promoted);
    assertTrue(kept.size() < load.acknowledged.size(), "the cut has lost nothing");
    for (int i = 0; i < load.acknowledged.size(); i++) {
      assertFalse(load.acknowledged.get(i) < safeNanos && !kept.contains(i), "lost: " + i);
    }
    assertEquals(Map.of(0, 1L), client.admin().offsets("billing", "ledger").offsets());

    follow("cluster standby n[123] ");
    awaitSites(SECOND_SITE, FIRST_SITE);
  }

  private void bookAndCommit(long offset) {
    try (var producer = client.producer().deliveryTimeout(WITHIN).open()) {
      producer.sendSync(OutgoingMessage.of("ledger", "entry"));
    }
    client.admin().commitOffsets("billing", "ledger", 0, Map.of(0, offset));
  }

  /** The time before which n4 claims to have everything, in all groups. */
  private long completeUpTo() {
    long askedNanos = System.nanoTime();
    String address = cluster.node("n4").client().toString();
    long lagMillis = 0;
    for (String group : List.of("g0", "g1")) {
      lagMillis =
          Math.max(
              lagMillis,
              client
                  .admin()
                  .replicaStatus(group, address)
                  .filter(ReplicaStatus::hasLagMillis)
                  .orElseThrow()
                  .getLagMillis());
    }
    return askedNanos - Duration.ofMillis(lagMillis + 1).toNanos();
  }

  /** Waits until clients are offered the voters alone, and each standby follows and has a lag. */
  private void awaitSites(List<String> voters, List<String> standbys) {
    String expected = voters + " " + standbys;
    Progress.until(
        () -> client.admin().clusterStatus().groups().stream().map(StandbyTest::sites).toList(),
        List.of(expected, expected)::equals);
  }

  private static String sites(GroupState group) {
    List<String> following =
        group.members().stream()
            .filter(member -> member.getStaysLearner() && member.getAlive())
            .map(member -> member.getNode())
            .toList();
    return group.route().getReplicasList().stream().map(ReplicaRoute::getNode).toList()
        + " "
        + group.replicas().stream()
            .flatMap(replica -> replica.status().stream())
            .filter(status -> status.hasLagMillis() && status.getReady())
            .map(ReplicaStatus::getNode)
            .filter(following::contains)
            .toList();
  }

  private void follow(String start) {
    commands(start).forEach(command -> run(command).succeeded());
  }

  /** The manual's commands whose beginning matches. */
  private List<String> commands(String start) {
    List<String> found =
        page.blocks("").stream()
            .flatMap(block -> block.replace("\\\n", "").lines())
            .map(String::strip)
            .filter(line -> line.matches("keelmq " + start + ".*"))
            .toList();
    assertFalse(found.isEmpty(), start);
    return found;
  }

  private CommandRun run(String command) {
    String here =
        ADDRESS
            .matcher(command)
            .replaceAll(address -> {
              Node node = cluster.node("n" + address.group(1));
              return (address.group(2).equals("8081") ? node.client() : node.raft()).toString();
            });
    return CommandRun.at(
        cluster.endpoints(),
        List.of(here.split(" +")).stream()
            .skip(1)
            .map(word -> word.equals("/var/lib/keelmq/data") ? "/standby" : word)
            .map(word -> word.startsWith("/") ? folder + word : word)
            .toArray(String[]::new));
  }

  private List<Node> nodes(List<String> names) {
    return names.stream().map(cluster::node).toList();
  }

  private Map<Integer, List<Integer>> queues() {
    var found = new TreeMap<Integer, List<Integer>>();
    try (var reader = client.reader("orders").open()) {
      for (ReadMessage message : reader) {
        found
            .computeIfAbsent(message.queue(), queue -> new ArrayList<>())
            .add(Integer.valueOf(message.bodyText()));
      }
    }
    return found;
  }

  private static List<Integer> all(Map<Integer, List<Integer>> queues) {
    return queues.values().stream().flatMap(List::stream).sorted().toList();
  }

  /** Sends the numbers from 0 on, one at a time. A failed send fails the test. */
  private final class Load implements AutoCloseable {

    /** The time of each receipt. */
    final List<Long> acknowledged = new CopyOnWriteArrayList<>();

    private final Producer producer = client.producer().deliveryTimeout(WITHIN).open();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final Future<?> sending =
        timer.scheduleWithFixedDelay(this::send, 0, 20, TimeUnit.MILLISECONDS);

    private void send() {
      producer.sendSync(OutgoingMessage.of("orders", Integer.toString(acknowledged.size())));
      acknowledged.add(System.nanoTime());
    }

    void awaitMore() {
      int wanted = acknowledged.size() + 40;
      Progress.until(acknowledged::size, count -> count >= wanted);
    }

    @Override
    public void close() {
      timer.shutdown();
      Progress.until(timer::isTerminated, isDone -> isDone);
      producer.close();
      assertTrue(sending.isCancelled(), sending::toString);
    }
  }
}
