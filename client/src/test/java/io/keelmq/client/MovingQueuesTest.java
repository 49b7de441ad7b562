package io.keelmq.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.testing.FakeGroup;
import io.keelmq.client.testing.FakeGroup.Fate;
import io.keelmq.client.testing.MovingTopic;
import io.keelmq.testing.Progress;
import io.keelmq.testing.Seeds;
import io.keelmq.v1.Code;
import io.keelmq.v1.TopicType;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Producers while queues of their topic move to another broker group. */
class MovingQueuesTest {

  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private MovingTopic topic;
  private KeelClient client;

  private void start(int heads, TopicType type) throws IOException {
    topic = new MovingTopic(heads, type);
    client = KeelClient.connect(topic.nameServer.address());
  }

  /** The client connects last, so it never sees a route in which the key has a queue. */
  private void startDuringTheMoveOf(String key) throws IOException {
    topic = new MovingTopic(2, TopicType.NORMAL);
    topic.vacate(headOf(key));
    topic.announce();
    client = KeelClient.connect(topic.nameServer.address());
  }

  @AfterEach
  void stop() throws Exception {
    client.close();
    topic.close();
    for (FakeGroup group : topic.groups) {
      assertEquals(List.of(), group.log.breaches());
    }
  }

  // Goal: each message is stored once and in its key's order while queues move and batches fail.
  // Method: one thread sends, and at random moments makes the next step of up to three moves. The
  // steps that the client cannot rely on happen in any order: routes can lag, and a group can know
  // a
  // new queue later than the client.
  @Test
  void storesEachMessageOnceAndInOrder() throws Exception {
    var random = Seeds.random(1);
    int heads = 4;
    start(heads, TopicType.NORMAL);
    var faults = new AtomicInteger(40);
    for (FakeGroup group : topic.groups) {
      var fates = new Random(random.nextLong());
      group.fates((replica, batch) -> fate(group, fates, faults));
    }
    int messages = 3_000;
    var results = new ArrayList<CompletableFuture<Receipt>>();
    var moves = new ArrayList<Move>();
    int moved = 0;
    // The route is known then, so only a full buffer can block.
    client.admin().describeTopic("orders");

    try (Producer producer =
        client
            .producer()
            .batchMessages(10)
            .bufferBytes(64 << 10)
            .maxBlock(Duration.ofMillis(2))
            .deliveryTimeout(PATIENCE)
            .open()) {
      boolean isFull = false;
      while (results.size() < messages) {
        int position = random.nextInt(heads);
        if (moved < 40
            && random.nextInt(40) == 0
            && moves.size() < 3
            && moves.stream().noneMatch(move -> move.position == position)) {
          moves.add(new Move(position, random));
          moved++;
        }
        // A full buffer may have only messages that wait for a move.
        if (!moves.isEmpty() && (isFull || random.nextInt(20) == 0)) {
          moves.get(random.nextInt(moves.size())).steps.remove().run();
          moves.removeIf(move -> move.steps.isEmpty());
        }
        try {
          results.add(producer.send(message(results.size())));
          isFull = false;
        } catch (Overloaded e) {
          isFull = true;
        }
      }
      moves.forEach(move -> move.steps.forEach(Runnable::run));
      for (CompletableFuture<Receipt> result : results) {
        result.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
      }
      System.out.println(moved + " moves, " + producer.stats());
      assertEquals(messages, producer.stats().acknowledgedMessages());
      assertEquals(0, producer.stats().bufferedBytes());
    }

    var stored = new ArrayList<Integer>();
    for (int position = 0; position < heads; position++) {
      List<Integer> bodies = topic.bodies(position).stream().map(Integer::valueOf).toList();
      stored.addAll(bodies);
      List<Integer> keyed = bodies.stream().filter(i -> hasKey(i)).toList();
      assertEquals(keyed.stream().sorted().toList(), keyed, "position " + position);
    }
    assertEquals(IntStream.range(0, messages).boxed().toList(), stored.stream().sorted().toList());
    for (int i = 0; i < messages; i++) {
      Receipt receipt = results.get(i).get();
      assertEquals(
          Integer.toString(i), topic.bodiesOf(receipt.queue()).get((int) receipt.offset()));
    }
  }

  @Test
  void messagesWithoutAKeyAvoidAGroupThatDoesNotAnswer() throws Exception {
    start(2, TopicType.NORMAL);
    // The routes still name its leader.
    topic.groups.get(1).openNothing();

    try (Producer producer = client.producer().open()) {
      for (int i = 0; i < 20; i++) {
        assertEquals(
            0, producer.sendSync(OutgoingMessage.builder("orders").body("m").build()).queue());
      }
    }
  }

  @Test
  void aGroupGetsMessagesAgainAfterItsStreamBroke() throws Exception {
    start(2, TopicType.NORMAL);
    OutgoingMessage message = OutgoingMessage.builder("orders").body("m").build();

    try (Producer producer = client.producer().open()) {
      for (int i = 0; i < 3; i++) {
        Progress.untilEquals(1, () -> producer.sendSync(message).queue());
        topic.groups.get(1).breakStreams();
      }
    }
  }

  private static Fate fate(FakeGroup group, Random random, AtomicInteger faults) {
    synchronized (random) {
      group.log.refusesEarly = random.nextBoolean();
      if (random.nextInt(8) != 0 || faults.getAndDecrement() <= 0) {
        return Fate.STORED;
      }
      Fate[] all = Fate.values();
      Fate fate = all[random.nextInt(all.length)];
      // A silent stream takes seconds.
      return fate == Fate.FROZEN ? Fate.STORED_AND_BROKEN : fate;
    }
  }

  /** A move of the queue at a position to a random group, in steps that can be far apart. */
  private final class Move {
    final int position;
    final ArrayDeque<Runnable> steps = new ArrayDeque<>();
    private int queue;

    Move(int position, Random random) {
      this.position = position;
      queue = topic.head(position);
      int group = random.nextInt(topic.groups.size());
      addInAnyOrder(
          random,
          () -> topic.closeQueue(queue),
          () -> {
            topic.vacate(position);
            announce(random);
          });
      steps.add(() -> queue = topic.assign(position, group));
      addInAnyOrder(random, () -> announce(random), () -> topic.openQueue(queue));
    }

    private void addInAnyOrder(Random random, Runnable one, Runnable other) {
      boolean inThisOrder = random.nextBoolean();
      steps.add(inThisOrder ? one : other);
      steps.add(inThisOrder ? other : one);
    }

    private void announce(Random random) {
      if (random.nextInt(3) == 0) {
        topic.publish();
      } else {
        topic.announce();
      }
    }
  }

  @Test
  void waitsForTheNewQueue() throws Exception {
    startDuringTheMoveOf("a");
    try (Producer producer = client.producer().open()) {
      CompletableFuture<Receipt> first = producer.send(keyed("a", "1"));
      CompletableFuture<Receipt> second = producer.send(keyed("a", "2"));

      assertFalse(producer.flush(Duration.ofMillis(100)));
      assertEquals(2, producer.stats().bufferedMessages());
      assertTrue(producer.stats().bufferedBytes() > 0);
      int queue = topic.assign(headOf("a"), 1);
      topic.openQueue(queue);
      topic.announce();

      assertTrue(producer.flush(PATIENCE));
      assertEquals(queue, first.get().queue());
      assertEquals(List.of("1", "2"), topic.bodiesOf(queue));
      assertEquals(1, second.get().offset());
      assertEquals(0, producer.stats().bufferedBytes());
    }
  }

  @Test
  void asksABrokerWhileTheRoutesLag() throws Exception {
    start(2, TopicType.NORMAL);
    try (Producer producer = client.producer().open()) {
      Receipt before = producer.sendSync(keyed("a", "1"));
      topic.closeQueue(before.queue());
      int queue = topic.assign(headOf("a"), 1 - topic.home(before.queue()));
      topic.openQueue(queue);
      topic.publish();

      assertEquals(queue, producer.sendSync(keyed("a", "2")).queue());
    }
  }

  @Test
  void waitsForAGroupThatDoesNotKnowItsNewQueue() throws Exception {
    start(2, TopicType.NORMAL);
    try (Producer producer = client.producer().open()) {
      Receipt before = producer.sendSync(keyed("a", "1"));
      topic.closeQueue(before.queue());
      int queue = topic.assign(headOf("a"), 1 - topic.home(before.queue()));
      topic.announce();
      CompletableFuture<Receipt> result = producer.send(keyed("a", "2"));
      assertFalse(producer.flush(Duration.ofMillis(100)));

      topic.openQueue(queue);

      assertEquals(queue, result.join().queue());
    }
  }

  @Test
  void namesTheMoveWhenTheDeliveryTimeoutPasses() throws Exception {
    startDuringTheMoveOf("a");
    try (Producer producer = client.producer().deliveryTimeout(Duration.ofMillis(200)).open()) {
      CompletableFuture<Receipt> result = producer.send(keyed("a", "1"));

      var failure =
          assertInstanceOf(
              Unavailable.class, assertThrows(ExecutionException.class, result::get).getCause());
      assertTrue(
          failure.getMessage().contains("the queue of the message moves to another broker group"),
          failure.getMessage());
      assertEquals(0, producer.stats().bufferedBytes());
    }
  }

  @Test
  void rejectsMessagesForAClosedQueue() throws Exception {
    start(2, TopicType.NORMAL);
    var message = OutgoingMessage.builder("orders").queue(0).body("x").build();
    try (Producer producer = client.producer().open()) {
      producer.sendSync(message);
      topic.closeQueue(0);
      topic.openQueue(topic.assign(0, 1));
      topic.publish();

      // The first one finds out; the others are not sent any more.
      for (int i = 0; i < 2; i++) {
        var failure = assertThrows(RequestRejected.class, () -> producer.sendSync(message));
        assertEquals(Code.QUEUE_MOVED, failure.code());
        assertTrue(failure.getMessage().contains("leave out the queue"), failure.getMessage());
      }
    }
  }

  @Test
  void sendsMessagesWithoutAKeyToAnyOpenQueue() throws Exception {
    start(3, TopicType.NORMAL);
    try (Producer producer = client.producer().open()) {
      producer.sendSync(OutgoingMessage.of("orders", "1"));
      for (int position = 0; position < 2; position++) {
        topic.closeQueue(topic.head(position));
        topic.vacate(position);
      }
      topic.publish();

      for (int i = 0; i < 6; i++) {
        assertEquals(2, producer.sendSync(OutgoingMessage.of("orders", "x")).queue());
      }
    }
  }

  @Test
  void movesPriorities() throws Exception {
    start(3, TopicType.PRIORITY);
    var urgent = OutgoingMessage.builder("orders").priority(1).body("x").build();
    try (Producer producer = client.producer().open()) {
      assertEquals(1, producer.sendSync(urgent).queue());
      int queue = topic.move(1);

      assertEquals(queue, producer.sendSync(urgent).queue());
    }
  }

  @Test
  void movesDelayedAndHalfMessages() throws Exception {
    start(2, TopicType.NORMAL);
    try (Producer producer = client.producer().open()) {
      Receipt before = producer.sendSync(keyed("a", "1"));
      topic.closeQueue(before.queue());
      var results = new ArrayList<CompletableFuture<Receipt>>();
      for (int i = 0; i < 10; i++) {
        results.add(
            producer.send(
                OutgoingMessage.builder("orders").key("a").delay(Duration.ofHours(1)).build()));
        results.add(producer.sendHalf(keyed("a", "half")));
      }
      int queue = topic.move(headOf("a"));

      for (CompletableFuture<Receipt> result : results) {
        Receipt receipt = result.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        assertEquals(queue, receipt.queue());
        assertTrue(receipt.isHeld());
      }
    }
  }

  @Test
  void answersTransactionChecksOfANewGroup() throws Exception {
    start(1, TopicType.TRANSACTION);
    try (Producer producer =
        client.producer().onCheck(Set.of("orders"), check -> TransactionDecision.UNKNOWN).open()) {
      Progress.untilEquals(1, () -> topic.groups.get(0).checked("orders"));
      assertEquals(0, topic.groups.get(1).checked("orders"));

      topic.move(0);

      Progress.untilEquals(1, () -> topic.groups.get(1).checked("orders"));
      assertEquals(0, producer.stats().acceptedMessages());
    }
  }

  @Test
  void failsWaitingMessagesWhenTheirTopicIsDeleted() throws Exception {
    startDuringTheMoveOf("a");
    try (Producer producer = client.producer().open()) {
      CompletableFuture<Receipt> result = producer.send(keyed("a", "1"));

      topic.groups.forEach(group -> group.log.deleteTopic("orders"));
      topic.announce();

      var failure = assertThrows(ExecutionException.class, result::get).getCause();
      assertEquals(Code.TOPIC_NOT_FOUND, assertInstanceOf(RequestRejected.class, failure).code());
    }
  }

  @Test
  void failsWaitingMessagesWhenTheClientIsClosed() throws Exception {
    startDuringTheMoveOf("a");
    Producer producer = client.producer().open();
    CompletableFuture<Receipt> result = producer.send(keyed("a", "1"));

    client.close();

    assertInstanceOf(
        ClientClosed.class, assertThrows(ExecutionException.class, result::get).getCause());
    assertEquals(1, producer.stats().failedMessages());
    assertEquals(0, producer.stats().bufferedBytes());
  }

  private int headOf(String key) {
    return QueueChoice.queueOf(key, topic.heads());
  }

  private static OutgoingMessage keyed(String key, String body) {
    return OutgoingMessage.builder("orders").key(key).body(body).build();
  }

  private static boolean hasKey(int message) {
    return message % 8 != 0;
  }

  private static OutgoingMessage message(int i) {
    // Large enough that the buffer has few messages, and the moves meet all parts of the stream.
    var message =
        OutgoingMessage.builder("orders").body(Integer.toString(i)).property("p", "x".repeat(200));
    return (hasKey(i) ? message.key("k" + i % 7) : message).build();
  }
}
