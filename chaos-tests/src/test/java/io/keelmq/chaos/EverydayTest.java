package io.keelmq.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.base.Suppliers;
import io.keelmq.client.ConsumedMessage;
import io.keelmq.client.Consumer;
import io.keelmq.client.KeelClient;
import io.keelmq.client.KeelException;
import io.keelmq.client.MessageListener;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.client.ReadMessage;
import io.keelmq.client.Reader;
import io.keelmq.client.Receipt;
import io.keelmq.client.RequestRejected;
import io.keelmq.client.StartAt;
import io.keelmq.client.TransactionDecision;
import io.keelmq.client.Verdict;
import io.keelmq.client.cli.CommandRun;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.CatchUp;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.OpsProbe;
import io.keelmq.local.Waiting;
import io.keelmq.rocketmq.v2.Message;
import io.keelmq.testing.Progress;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.TopicType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Goal: everyday actions of operators and applications have the expected result. Method: each test
 * uses the client library and the command line, as a user would, on one cluster. Tests that stop
 * brokers run last.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("cluster")
class EverydayTest {

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final Duration POLL = Duration.ofMillis(500);

  private static TestCluster cluster;
  private static KeelClient client;

  @BeforeAll
  static void start() {
    cluster = CLUSTERS.create().start();
    client = KeelClient.connect(cluster.endpoints());
  }

  @AfterAll
  static void stop() {
    if (client != null) {
      client.close();
    }
  }

  private static void await(String what, Callable<Boolean> condition) {
    Progress.untilTrue(condition, () -> what + ": " + cluster.describe());
  }

  private static void send(Producer producer, String topic, int from, int to) {
    IntStream.range(from, to)
        .mapToObj(number -> producer.send(OutgoingMessage.of(topic, "m" + number)))
        .toList()
        .forEach(receipt -> receipt.join());
  }

  private static Consumer.Builder consumer(KeelClient client, String topic, String group) {
    return client.consumer().topic(topic).group(group).openTimeout(PATIENCE);
  }

  private static List<ConsumedMessage> receive(Consumer consumer, int count) {
    var messages = new ArrayList<ConsumedMessage>();
    await(
        count + " messages",
        () -> {
          messages.addAll(consumer.receive(count - messages.size(), POLL));
          return messages.size() >= count;
        });
    return messages;
  }

  private static Set<String> numbers(int from, int to) {
    var bodies = new TreeSet<String>();
    IntStream.range(from, to).forEach(number -> bodies.add("m" + number));
    return bodies;
  }

  private static CommandRun keelmq(String... words) {
    return CommandRun.at(cluster.endpoints(), words);
  }

  /** This happens when two containers take their client id from the same setting. */
  @Test
  @Order(1)
  void aConsumerGetsTheMessagesOfADeadOneWithTheSameId() {
    client.admin().createTopic("twins", 1);
    Node leader = cluster.leader();
    var dying = new PlainConsumer(leader, "worker-1", "twins", "twins");
    try (Producer producer = client.producer().open();
        var living = new PlainConsumer(leader, "worker-1", "twins", "twins")) {
      send(producer, "twins", 0, 4);
      await("the first consumer gets messages", () -> !dying.receive(4).isEmpty());
      send(producer, "twins", 4, 10);
      Set<String> got = new TreeSet<>();
      await("the second consumer gets the other messages", () -> take(living, got) >= 6);

      dying.close();

      await("the second consumer gets all messages", () -> take(living, got) >= 10);
      assertEquals(numbers(0, 10), got);
    }
  }

  private static int take(PlainConsumer consumer, Set<String> bodies) {
    for (Message message : consumer.receive(16)) {
      bodies.add(message.getBody().toStringUtf8());
      consumer.ack(message);
    }
    return bodies.size();
  }

  /** The client library reports at once that the id is used twice. */
  @Test
  @Order(1)
  void theFirstConsumerReportsASecondOneWithTheSameId() {
    client.admin().createTopic("doubles", 1);
    try (Producer producer = client.producer().open();
        var other = KeelClient.connect(cluster.endpoints());
        Consumer first = consumer(client, "doubles", "doubles").clientId("worker-1").open()) {
      send(producer, "doubles", 0, 10);
      receive(first, 10);

      try (Consumer second = consumer(other, "doubles", "doubles").clientId("worker-1").open()) {
        assertEquals(numbers(0, 10), bodies(receive(second, 10)));
      }

      var refusal = assertThrows(RequestRejected.class, () -> first.receive(1, PATIENCE));
      assertTrue(refusal.getMessage().contains("give each consumer a client_id of its own"));
    }
  }

  private static Set<String> bodies(List<ConsumedMessage> messages) {
    var bodies = new TreeSet<String>();
    messages.forEach(message -> bodies.add(message.bodyText()));
    return bodies;
  }

  private static Set<String> union(Set<String> some, Set<String> others) {
    var all = new TreeSet<>(some);
    all.addAll(others);
    return all;
  }

  @Test
  @Order(1)
  void slowListenersKeepTheirLeases() {
    client.admin().createTopic("slow", 1);
    // The leader renews a lease after half of its time. The other half allows for a stall.
    var lease = Duration.ofSeconds(8);
    var endNanos = Suppliers.memoize(() -> System.nanoTime() + 2 * lease.toNanos());
    Queue<String> begun = new ConcurrentLinkedQueue<>();
    MessageListener slow =
        message -> {
          begun.add(message.bodyText());
          // Simulates slow processing, which ends two leases after the first delivery.
          Waiting.until(PATIENCE, () -> System.nanoTime() - endNanos.get() > 0);
          return Verdict.ACK;
        };
    try (Producer producer = client.producer().open();
        Consumer one =
            consumer(client, "slow", "slow").invisibleDuration(lease).listener(slow).open();
        Consumer other =
            consumer(client, "slow", "slow").invisibleDuration(lease).listener(slow).open()) {
      send(producer, "slow", 0, 2);

      await(
          "all messages are acknowledged",
          () -> one.stats().acknowledgedMessages() + other.stats().acknowledgedMessages() == 2);
      assertEquals(numbers(0, 2), new TreeSet<>(begun));
      assertEquals(2, begun.size(), begun::toString);
    }
  }

  @Test
  @Order(1)
  void aResetToTheLatestOffsetAppliesToRunningConsumers() {
    client.admin().createTopic("reset", 1);
    Queue<String> got = new ConcurrentLinkedQueue<>();
    var held = new CountDownLatch(1);
    MessageListener stuck =
        message -> {
          held.await();
          got.add(message.bodyText());
          return Verdict.ACK;
        };
    try (Producer producer = client.producer().open();
        Consumer consumer =
            consumer(client, "reset", "reset").maxInFlight(5).listener(stuck).open()) {
      send(producer, "reset", 0, 500);
      await("the consumer has messages", () -> consumer.stats().deliveredMessages() > 0);

      client.admin().seek("reset", "reset", StartAt.latest());
      held.countDown();
      send(producer, "reset", 500, 510);

      await("the new messages are delivered", () -> got.containsAll(numbers(500, 510)));
      assertTrue(got.size() <= 20, () -> "old messages were delivered too: " + got);
    }
  }

  @Test
  @Order(1)
  void runningClientsCanUseARecreatedTopic() {
    client.admin().createTopic("again", 2);
    Set<String> got = new TreeSet<>();
    try (Producer producer = client.producer().open();
        var consumer = new PlainConsumer(cluster.leader(), "reader", "again", "again")) {
      send(producer, "again", 0, 100);
      await("the first messages are consumed", () -> take(consumer, got) == 100);

      client.admin().deleteTopic("again");
      client.admin().createTopic("again", 2);
      for (int i = 100; i < 200; i++) {
        OutgoingMessage message = OutgoingMessage.of("again", "m" + i);
        await("message " + i + " is stored", () -> isStored(producer, message));
      }

      await("the other messages are consumed", () -> take(consumer, got) == 200);
      assertEquals(numbers(0, 200), got);
    }
  }

  private static boolean isStored(Producer producer, OutgoingMessage message) {
    try {
      producer.sendSync(message);
      return true;
    } catch (KeelException e) {
      // The topic does not exist yet.
      return false;
    }
  }

  @Test
  @Order(1)
  void addingQueuesKeepsTheOrderOfMessageGroupsInEachQueue() {
    int groups = 10;
    int each = 50;
    client.admin().createTopic("orders", TopicType.FIFO, 4, Duration.ZERO);
    client
        .admin()
        .createConsumerGroup(
            ConsumerGroup.newBuilder()
                .setConsumerGroup("orders")
                .setKind(ConsumerGroupKind.LEASE)
                .setFifo(true)
                .build());
    Queue<ConsumedMessage> got = new ConcurrentLinkedQueue<>();
    MessageListener listener =
        message -> {
          got.add(message);
          return Verdict.ACK;
        };
    try (Producer producer = client.producer().open();
        Consumer one = consumer(client, "orders", "orders").listener(listener).open();
        Consumer other = consumer(client, "orders", "orders").listener(listener).open()) {
      for (int i = 0; i < each; i++) {
        if (i == 20) {
          client.admin().alterTopic("orders", OptionalInt.of(8), Optional.empty());
        }
        for (int group = 0; group < groups; group++) {
          producer.send(
              OutgoingMessage.builder("orders")
                  .messageGroup("g" + group)
                  .body(group + ":" + i)
                  .build());
        }
      }
      assertTrue(producer.flush(PATIENCE));

      await(
          "all messages are acknowledged",
          () ->
              one.stats().acknowledgedMessages() + other.stats().acknowledgedMessages()
                  >= (long) each * groups);
    }

    // A message group may move to another queue when queues are added. Its order holds within each
    // queue.
    Map<String, Integer> last = new HashMap<>();
    for (ConsumedMessage message : got) {
      int number = Integer.parseInt(message.bodyText().split(":", 2)[1]);
      String sequence = message.messageGroup() + " in queue " + message.queue();
      Integer before = last.put(sequence, number);
      assertTrue(before == null || before < number, () -> sequence + ": " + before + ", " + number);
    }
    assertEquals(
        (long) each * groups, got.stream().map(ConsumedMessage::bodyText).distinct().count());
    assertEquals(each * groups, got.size());
  }

  @Test
  @Order(1)
  void namesOfTheMaximumLengthWork() {
    for (int length : List.of(120, 127)) {
      String topic = "t".repeat(length);
      String group = (length + "g".repeat(120)).substring(0, 120);
      client.admin().createTopic(topic, 1);
      client
          .admin()
          .createConsumerGroup(
              ConsumerGroup.newBuilder()
                  .setConsumerGroup(group)
                  .setKind(ConsumerGroupKind.LEASE)
                  .setMaxAttempts(1)
                  .build());
      try (Producer producer = client.producer().open();
          Consumer consumer = consumer(client, topic, group).open()) {
        send(producer, topic, 0, 1);
        receive(consumer, 1).get(0).deadLetter().join();
      }
      assertEquals(List.of("m0"), stored("%DLQ%" + group));
    }
  }

  private static List<String> stored(String topic) {
    var bodies = new ArrayList<String>();
    try (Reader reader = client.reader(topic).open()) {
      for (ReadMessage message : reader) {
        bodies.add(message.bodyText());
      }
    }
    return bodies;
  }

  @Test
  @Order(1)
  void resendReportsDeadLettersOfDeletedTopics() {
    client.admin().createTopic("gone", 1);
    client.admin().createTopic("there", 1);
    try (Producer producer = client.producer().open()) {
      for (String topic : List.of("gone", "there")) {
        try (Consumer consumer = consumer(client, topic, "buried").open()) {
          send(producer, topic, 0, 1);
          receive(consumer, 1).get(0).deadLetter().join();
        }
      }
    }
    client.admin().deleteTopic("gone");

    CommandRun resend = keelmq("dlq", "resend", "buried", "--all");
    assertEquals(5, resend.exitCode(), () -> resend.output() + "\n" + resend.errors());
    String said = resend.output() + "\n" + resend.errors();
    assertTrue(said.contains("gone") || said.contains("deleted"), said);

    assertEquals(2, stored("there").size(), "the dead letter of the existing topic must be resent");
  }

  @Test
  @Order(2)
  void onlyUndecidedTransactionsOfADeadProducerAreChecked() {
    client.admin().createTopic("payments", TopicType.TRANSACTION, 2, Duration.ZERO);
    Set<String> toTheDead = new ConcurrentSkipListSet<>();
    var dying = KeelClient.connect(cluster.endpoints());
    Producer first = checked(dying, toTheDead, TransactionDecision.UNKNOWN);
    for (int i = 0; i < 9; i++) {
      Receipt half =
          first.sendHalfSync(
              OutgoingMessage.builder("payments")
                  .body("m" + i)
                  .firstCheck(Duration.ofSeconds(15))
                  .build());
      if (i < 3) {
        first.commit(half).join();
      } else if (i < 6) {
        first.rollback(half).join();
      }
    }
    dying.close();

    cluster.killAll(cluster.brokers());
    cluster.start(LocalCluster.START_DEADLINE);
    Set<String> asked = new ConcurrentSkipListSet<>();
    try (var later = KeelClient.connect(cluster.endpoints())) {
      checked(later, asked, TransactionDecision.COMMIT);
      await("the producer was only asked about " + asked, () -> asked.size() >= 3);
      await("the undecided transactions are committed", () -> stored("payments").size() >= 6);
    }

    assertEquals(numbers(6, 9), asked);
    assertEquals(union(numbers(0, 3), numbers(6, 9)), new TreeSet<>(stored("payments")));
    assertEquals(6, stored("payments").size());
  }

  private static Producer checked(
      KeelClient client, Set<String> asked, TransactionDecision decision) {
    return client
        .producer()
        .onCheck(
            Set.of("payments"),
            check -> {
              asked.add(check.message().bodyText());
              return decision;
            })
        .maxBlock(PATIENCE)
        .open();
  }

  @Test
  @Order(2)
  void aGroupWithoutConsumersKeepsItsLag() {
    client.admin().createTopic("watched", 2);
    try (Producer producer = client.producer().deliveryTimeout(PATIENCE).open()) {
      send(producer, "watched", 0, 10);
      try (Consumer consumer = consumer(client, "watched", "watched").open()) {
        receive(consumer, 10).forEach(message -> message.ack().join());
      }
      send(producer, "watched", 10, 35);
    }
    assertLag();

    Node leader = cluster.leader();
    cluster.kill(leader);
    cluster.startNode(leader);
    cluster.awaitReady(List.of(leader), LocalCluster.START_DEADLINE);

    assertLag();
  }

  private void assertLag() {
    // Only the leader has the metric, and it can lose its role before the request arrives.
    double reported =
        Progress.untilDespite(
            IllegalStateException.class,
            () -> OpsProbe.metric(cluster.leader(), "keelmq_group_lag", "group=\"watched\""),
            any -> true);
    assertEquals(25, reported);
    CommandRun lag = keelmq("group", "lag", "watched", "--output", "json");
    assertEquals(0, lag.exitCode(), () -> lag.errors().toString());
    assertTrue(
        String.join("", lag.output()).replace(" ", "").contains("\"lag\":25,"),
        () -> lag.output().toString());
  }

  /** If the wiped replica starts first, it must not mistake the group for a new one. */
  @Test
  @Order(3)
  void aWipedBrokerThatStartsFirstCreatesNoEmptyGroup() throws IOException {
    client.admin().createTopic("kept", 4);
    try (Producer producer = client.producer().open()) {
      send(producer, "kept", 0, 2_000);
    }
    Node wiped = cluster.brokers().get(0);
    List<Node> others = cluster.brokers().subList(1, 3);
    cluster.killAll(cluster.nodes());
    try (var files = Files.walk(cluster.dataDir(wiped))) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }

    cluster.nameServers().forEach(cluster::startNode);
    cluster.startNode(wiped);
    await(
        "the wiped broker answers", () -> !cluster.status(wiped).reason().startsWith("no answer"));
    others.forEach(cluster::startNode);
    cluster.awaitReady(others, PATIENCE);

    assertEquals(numbers(0, 2_000), new TreeSet<>(stored("kept")));
    cluster.awaitVoter(wiped, PATIENCE);
    new CatchUp(client).await(wiped, PATIENCE);
    assertEquals(2_000, stored("kept").size());
  }
}
