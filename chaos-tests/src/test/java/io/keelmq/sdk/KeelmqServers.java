package io.keelmq.sdk;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.access.Need;
import io.keelmq.bench.access.SecureSetup;
import io.keelmq.client.Admin;
import io.keelmq.client.KeelException;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.remoting.BrokerNames;
import io.keelmq.remoting.RequestCode;
import io.keelmq.testing.Progress;
import io.keelmq.testing.RemotingTestClient;
import io.keelmq.v1.AccessRule.Action;
import io.keelmq.v1.Deduplication;
import io.keelmq.v1.QueueProgress;
import io.keelmq.v1.QueueState;
import io.keelmq.v1.Spread;
import io.keelmq.v1.Topic;
import io.keelmq.v1.TopicType;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A cluster of KeelMQ for scenarios.
 *
 * @param groups the broker groups of new topics; empty: all
 * @param moves whether topics move between g0 and g1 when a scenario asks for it
 */
record KeelmqServers(LocalCluster cluster, Admin admin, List<String> groups, boolean moves)
    implements ScenarioServers {

  private static final int QUEUES = 4;

  /** These print offsets or count messages, which a client's retry must not change. */
  private static final Pattern COUNTING =
      Pattern.compile(".*(?<!lite)-(pull|receipt|assign|mqadmin|suspend|mixed)");

  static KeelmqServers atRest(LocalCluster cluster, Admin admin) {
    return new KeelmqServers(cluster, admin, List.of(), false);
  }

  @Override
  public String nameServers() {
    return Toolchain.JAVA.accessPoint(cluster.nameServers());
  }

  @Override
  public String sdkEndpoints() {
    return nameServers();
  }

  @Override
  public void createLite(LiteSetup setup) {
    setup.create(admin);
  }

  /** The first consumer creates the group. */
  @Override
  public String createFifo(String topic) {
    admin.createTopic(
        Topic.newBuilder().setTopic(topic).setType(TopicType.FIFO).setQueues(QUEUES).build(),
        groups);
    return nameServers();
  }

  @Override
  public void createTopic(String topic) {
    var wanted = Topic.newBuilder().setTopic(topic).setType(TopicType.NORMAL).setQueues(QUEUES);
    if (COUNTING.matcher(topic).matches()) {
      wanted.setDeduplication(Deduplication.DEDUPLICATION_ON);
    }
    admin.createTopic(wanted.build(), groups);
  }

  @Override
  public boolean isCommitted(String topic) {
    long committed =
        admin.describeConsumerGroup(topic).getQueuesList().stream()
            .filter(queue -> queue.getTopic().equals(topic))
            .mapToLong(QueueProgress::getCommittedOffset)
            .sum();
    // Read again, because a message becomes a retry before its queue is committed.
    return committed > 0
        && committed == messages(topic)
        && admin.describeConsumerGroup(topic).getQueuesList().stream()
            .filter(queue -> queue.getTopic().equals("%RETRY%" + topic))
            .allMatch(queue -> queue.getCommittedOffset() == queue.getEndOffset());
  }

  @Override
  public boolean hasMessages(String topic) {
    return messages(topic) > 0;
  }

  private long messages(String topic) {
    return admin.describeTopic(topic).getQueuesList().stream()
        .mapToLong(QueueState::getEndOffset)
        .sum();
  }

  @Override
  public void beginMove(String topic) {
    if (moves) {
      List<String> before = homes(spread(topic));
      String target = before.contains("g1") ? "g0" : "g1";
      admin.alterTopic(
          topic, OptionalInt.empty(), Optional.empty(), OptionalLong.empty(), List.of(target));
      ScenarioServers.awaitThat("a move of " + topic, () -> homes(spread(topic)).contains(target));
    }
  }

  @Override
  public void endMove(String topic) {
    if (moves) {
      ScenarioServers.awaitThat(
          "the end of the move of " + topic,
          () -> {
            Spread spread = spread(topic);
            return homes(spread)
                .equals(Collections.nCopies(QUEUES, spread.getGroups(spread.getTargets(0))));
          });
    }
  }

  private Spread spread(String topic) {
    return admin.describeTopic(topic).getTopic().getSpread();
  }

  /** The broker groups of the queues that take messages. */
  private static List<String> homes(Spread spread) {
    return spread.getHeadsList().stream()
        .filter(head -> head >= 0)
        .map(head -> spread.getGroups(spread.getHomes(head)))
        .toList();
  }

  /** A queue without its first message is not young. */
  @Override
  public void age(String topic) {
    for (int queue = 0; queue < QUEUES; queue++) {
      assertEquals(1, admin.purgeQueue(topic, queue, 1));
    }
  }

  /** Returns when all brokers apply the rule. */
  void denyConsuming(String user, String topic, boolean deny) {
    admin.changeAccess(SecureSetup.rules(user, deny, Action.SUB, Need.TOPIC + topic));
    long version = admin.access().getVersion();
    for (Node broker : cluster.brokers()) {
      String address = broker.client().toString();
      ScenarioServers.awaitThat(
          "the rule at " + address,
          () -> admin.describeServer(address, false).getAccessVersion() >= version);
    }
  }

  /** The brokers by their rank for the Remoting clients of this machine. */
  List<Node> ranked() throws UnknownHostException {
    Map<String, Node> brokers =
        cluster.brokers().stream()
            .collect(Collectors.toMap(node -> node.client().toString(), node -> node));
    return BrokerNames.rank(InetAddress.getByName(Node.HOST), brokers.keySet()).stream()
        .map(brokers::get)
        .toList();
  }

  /** Returns when the broker leads the first group. */
  void makeLeader(String node) {
    Progress.untilDespite(
        KeelException.class,
        () ->
            cluster.leader().id().equals(node)
                ? node
                : admin.transferLeadership("g0", node).getLeaderNode(),
        node::equals);
  }

  /** Makes the broker of the first rank a leader. Returns when all name servers name it first. */
  void routeByRank() throws UnknownHostException {
    Node first = ranked().get(0);
    for (Node nameServer : cluster.nameServers()) {
      try (var tool = RemotingTestClient.connect(nameServer.clientPort())) {
        Progress.until(
            () -> {
              makeLeader(first.id());
              return tool.call(RequestCode.GET_CLUSTER.number(), Map.of()).text();
            },
            found -> found.contains("{0:\"" + first.client()));
      }
    }
  }

  @Override
  public void restart() {
    cluster.brokers().forEach(broker -> cluster.stopNode(broker, WITHIN));
    start(cluster.brokers());
  }

  @Override
  public AutoCloseable outage() {
    List<Node> hosts =
        admin.replicas(groups.get(0)).stream()
            .map(replica -> cluster.node(replica.getNode()))
            .toList();
    cluster.killAll(hosts);
    return () -> start(hosts);
  }

  private void start(List<Node> brokers) {
    brokers.forEach(cluster::startNode);
    cluster.awaitReady(brokers, WITHIN);
  }
}
