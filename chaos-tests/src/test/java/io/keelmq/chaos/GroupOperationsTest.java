package io.keelmq.chaos;

import static io.keelmq.chaos.OrderedLoad.MESSAGE_GROUPS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.KeelClient;
import io.keelmq.client.KeelException;
import io.keelmq.client.ReadMessage;
import io.keelmq.client.StartAt;
import io.keelmq.client.Verdict;
import io.keelmq.client.cli.CommandRun;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.LocalReplacement;
import io.keelmq.local.Node;
import io.keelmq.local.ReachedLevels;
import io.keelmq.local.Waiting;
import io.keelmq.testing.Progress;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.QueueState;
import io.keelmq.v1.Spread;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Goal: clients of a cluster with several broker groups do not notice what operators do. Method:
 * send all the time to all groups, with message groups, so that no message can avoid a group. No
 * send may fail.
 */
@Tag("cluster")
class GroupOperationsTest {

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  private static final int GROUPS = 4;

  private static final Duration WITHIN = Duration.ofMinutes(2);

  private LocalCluster cluster;
  private KeelClient client;
  private OrderedLoad load;

  private void start(Map<String, String> settings) {
    cluster = CLUSTERS.create(settings).start();
    cluster.addGroups(GROUPS, LocalCluster.START_DEADLINE);
    client = KeelClient.connect(cluster.endpoints());
    client.admin().createTopic("orders", 2 * GROUPS);
    load = OrderedLoad.start(client, client.producer().open());
  }

  @AfterEach
  void stop() {
    if (load != null) {
      load.close();
    }
    if (client != null) {
      client.close();
    }
  }

  /** The number of groups that each broker leads; empty while a group has no leader. */
  private Map<String, Integer> leaders() {
    List<String> leaders;
    try {
      leaders =
          client.admin().clusterStatus().groups().stream()
              .map(group -> group.route())
              .map(BrokerGroupRoute::getLeaderNode)
              .filter(node -> !node.isEmpty())
              .toList();
    } catch (KeelException e) {
      return Map.of();
    }
    if (leaders.size() < GROUPS) {
      return Map.of();
    }
    Map<String, Integer> counts = new TreeMap<>();
    cluster.brokers().forEach(broker -> counts.put(broker.id(), 0));
    leaders.forEach(node -> counts.merge(node, 1, Integer::sum));
    return counts;
  }

  private boolean areBalanced() {
    Map<String, Integer> now = leaders();
    return !now.isEmpty() && Collections.max(now.values()) - Collections.min(now.values()) <= 1;
  }

  @Test
  void balancingLeadersFailsNoSend() {
    // An election would change the number of transfers.
    start(Map.of("raft.election.timeout", "3s"));
    for (int i = 0; i < GROUPS; i++) {
      client.admin().transferLeadership("g" + i, "n1");
    }
    // The command needs groups in which every replica has found the new leader.
    Progress.untilDespite(
        Exception.class,
        () -> keelmq("cluster", "balance", "--dry-run"),
        run -> run.exitCode() == 0);

    CommandRun balance = keelmq("cluster", "balance", "-o", "json");
    assertEquals(2, balance.succeeded().size(), balance::toString);

    Progress.untilTrue(this::areBalanced, this::leaders);
    assertTrue(load.sent() > 0);
  }

  /**
   * Goal: a topic moves between broker groups, one of which is then removed, and each message is
   * stored once and in order. A topic of Remoting clients moves into that group, and out of it by
   * the drain.
   */
  @Test
  void movingATopicFailsNoSend() {
    start(Map.of());
    ReachedLevels.await(client, WITHIN);
    try (var consumer = load.consume();
        var reader = client.reader("orders").follow(true).open();
        var remoting = new RemotingLoad(client.admin(), cluster.brokers().get(0))) {
      remoting.moveTo("g1");
      remoting.runUntil(group -> group.equals("g1"));
      for (List<String> groups :
          List.of(List.of("g1"), List.of("g2", "g0"), List.of("g0", "g1", "g2", "g3"))) {
        client
            .admin()
            .alterTopic(
                "orders", OptionalInt.empty(), Optional.empty(), OptionalLong.empty(), groups);
        Progress.untilDespite(Exception.class, this::openGroups, Set.copyOf(groups)::equals);
      }

      client.admin().drainBrokerGroup("g1", true);
      remoting.runUntil(group -> !group.equals("g1"));
      remoting.assertConsumedInOrder();
      long removed = removeGroup("g1");
      remoting.runUntil(group -> true);
      remoting.assertConsumedInOrder();
      int sent = load.sent();

      load.assertConsumedInOrder(sent);
      assertEquals(sent - removed, stored("orders"), () -> consumer.stats().toString());

      var read = new ArrayList<ReadMessage>();
      Progress.until(
          () -> {
            read.addAll(reader.poll(Duration.ZERO));
            return read.size();
          },
          found -> found >= sent);
      assertEquals(sent, read.size());

      client.admin().seek("billing", "orders", StartAt.earliest());
      load.assertConsumedInOrder(sent - removed);
    }
  }

  private CommandRun keelmq(String... words) {
    return CommandRun.at(cluster.endpoints(), words);
  }

  /** Each broker group has its own part of a topic of dead letters. */
  @Test
  void deadLettersOfAllGroupsAreResentAndDeleted() {
    start(Map.of());
    Progress.untilDespite(
        Exception.class, () -> stored("orders"), messages -> messages > MESSAGE_GROUPS);
    int sent = load.sent();
    try (var consumer =
        client
            .consumer()
            .group("billing")
            .topic("orders")
            .listener(message -> Verdict.deadLetter())
            .open()) {
      Progress.untilTrue(
          () -> client.admin().topics().size() == 2 && stored("%DLQ%billing") == sent,
          consumer::stats);
    }

    keelmq("dlq", "resend", "billing", "--all").succeeded();
    client.admin().deleteTopic("%DLQ%billing");

    assertEquals(2L * sent, stored("orders"));
    assertEquals(1, client.admin().topics().size());
  }

  private long stored(String topic) {
    return client.admin().describeTopic(topic).getQueuesList().stream()
        .mapToLong(QueueState::getEndOffset)
        .sum();
  }

  /** Returns the number of messages that the group had. */
  private long removeGroup(String group) {
    Progress.untilDespite(Exception.class, this::openGroups, open -> open.size() == GROUPS - 1);
    long messages =
        client.admin().describeTopic("orders").getQueuesList().stream()
            .filter(queue -> queue.getBrokerGroup().equals(group))
            .mapToLong(QueueState::getEndOffset)
            .sum();
    List<Path> folders =
        cluster.brokers().stream()
            .map(broker -> cluster.dataDir(broker).resolve("groups").resolve(group))
            .toList();
    assertTrue(folders.stream().allMatch(Files::exists));

    keelmq("cluster", "groups", "remove", group).succeeded();

    Progress.untilDespite(
        Exception.class, () -> folders.stream().filter(Files::exists).toList(), List::isEmpty);
    assertEquals(GROUPS - 1, client.admin().clusterStatus().groups().size());
    return messages;
  }

  /** The broker groups that take new messages; empty while a queue moves. */
  private Set<String> openGroups() {
    Spread spread = client.admin().describeTopic("orders").getTopic().getSpread();
    return spread.getHeadsList().contains(-1)
        ? Set.of()
        : spread.getHeadsList().stream()
            .map(queue -> spread.getGroups(spread.getHomes(queue)))
            .collect(Collectors.toSet());
  }

  /** The brokers wait for a minute after the restart. */
  @Test
  @Tag("chaos")
  @Tag("long")
  void aRestartedBrokerLeadsAgain() {
    start(Map.of());
    Node restarted = cluster.leader();
    cluster.stopNode(restarted, Duration.ofSeconds(40));
    cluster.startNode(restarted);
    cluster.awaitReady(List.of(restarted), LocalCluster.START_DEADLINE);
    assertEquals(0, leaders().getOrDefault(restarted.id(), 0));

    assertTrue(
        Waiting.until(Duration.ofMinutes(4), this::areBalanced),
        () -> leaders().entrySet().stream().map(Object::toString).collect(Collectors.joining(" ")));
    assertTrue(leaders().get(restarted.id()) > 0);
    assertTrue(load.sent() > 0);
  }

  @Test
  @Tag("chaos")
  @Tag("system")
  void replacingABrokerFailsNoSend() {
    start(Map.of());
    Node leader = cluster.leader();

    Node coming =
        new LocalReplacement(cluster, client.admin())
            .run(leader, Duration.ofMinutes(1), node -> {}, step -> {});

    assertEquals(List.of(), client.admin().clusterStatus().groupsOf(leader.id()));
    assertEquals(GROUPS, client.admin().clusterStatus().groupsOf(coming.id()).size());
    assertTrue(load.sent() > 0);
  }
}
