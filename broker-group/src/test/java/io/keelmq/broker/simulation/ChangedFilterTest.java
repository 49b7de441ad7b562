package io.keelmq.broker.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.simulation.clients.Client;
import io.keelmq.broker.simulation.clients.DeadLetterTool;
import io.keelmq.broker.simulation.clients.Operator;
import io.keelmq.broker.simulation.clients.Sender;
import io.keelmq.broker.simulation.clients.StreamConsumer;
import io.keelmq.broker.simulation.cluster.Cluster;
import io.keelmq.broker.simulation.cluster.Tampering;
import io.keelmq.broker.simulation.oracle.Model;
import io.keelmq.broker.simulation.oracle.ModelTopic;
import io.keelmq.broker.simulation.oracle.Promise;
import io.keelmq.broker.simulation.oracle.Sent;
import io.keelmq.broker.simulation.oracle.Subscription;
import io.keelmq.broker.simulation.oracle.Violation;
import io.keelmq.broker.simulation.world.FaultRates;
import io.keelmq.broker.simulation.world.Host;
import io.keelmq.broker.simulation.world.World;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.QueueOrder;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.testing.Seeds;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.DeadLetterReason;
import io.keelmq.v1.log.Candidates;
import io.keelmq.v1.log.GrantLeases;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.Waits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Goal: a FIFO group keeps its order, with and without message groups, and loses nothing when a
 * deployment widens its filter.
 *
 * <p>Method: consumers that take only some messages are replaced by one that takes all, while
 * leaders change and calls get lost. With an odd seed the queue moves too. Each message has to be
 * processed in order, or be a dead letter because it was overtaken. All times are virtual.
 */
class ChangedFilterTest {

  private static final int STEPS = 120;
  private static final int PATIENCE_ROUNDS = 30;

  private final Model model = new Model(EnumSet.of(Promise.DELIVERED_IN_ORDER));
  private final ModelTopic topic = model.addTopic("orders");
  private final Subscription group =
      model.subscribe(
          "billing", topic, new Subscription.Settings(ConsumerGroupKind.LEASE, true, false));
  private final List<Sent> sent = new ArrayList<>();
  private final Map<Sent, DeadLetterReason> letters = new LinkedHashMap<>();
  private World world;
  private Cluster cluster;
  private Client client;
  private Operator operator;

  static LongStream seeds() {
    return LongStream.of(Seeds.series(1, Seeds.rounds(4, 200)));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void eachMessageComesInOrderOrIsADeadLetter(long seed) {
    boolean moves = seed % 2 != 0;

    play(seed, moves, Tampering.NONE);

    assertEquals(List.of(), open());
    assertFalse(letters.isEmpty(), "no message was overtaken");
    letters.forEach(
        (letter, reason) -> {
          assertEquals(DeadLetterReason.DEAD_LETTER_REASON_OVERTAKEN, reason);
          assertEquals(Sent.RARE_TAG, letter.tag());
          assertTrue(moves || group.wasOvertaken(letter), letter + " was not overtaken");
        });
  }

  @Test
  void findsAMessageThatLeavesTheOrderOfItsQueue() {
    Tampering fault =
        grants(
            grant ->
                Commands.isFromCursor(grant)
                    ? TestCommands.fromCursor(
                        grant.getFromOffset(),
                        grant.getToOffset(),
                        grant.getCandidatesList().stream()
                            .map(ChangedFilterTest::withOwnLock)
                            .toList(),
                        grant.getWaitsList())
                    : grant);

    String found = assertThrows(Violation.class, () -> play(2, false, fault)).getMessage();

    assertTrue(found.contains("(message group \"\"") && found.contains("before it has"), found);
  }

  @Test
  void findsAMessageThatComesAfterItWasOvertaken() {
    Tampering fault =
        grants(
            grant ->
                grant.hasReady()
                    ? TestCommands.fromReady(
                        LeaseId.of(grant.getReady()),
                        grant.getCandidatesList(),
                        OffsetSet.of(grant.getDone()),
                        grant.getWaitsList().stream()
                            .map(ChangedFilterTest::inAnotherGroup)
                            .toList())
                    : grant);

    String found = assertThrows(Violation.class, () -> play(2, false, fault)).getMessage();

    assertTrue(found.contains("after a later message"), found);
  }

  private void play(long seed, boolean moves, Tampering tampering) {
    setUp(seed, tampering);
    var senders = new ArrayList<Sender>();
    for (int i = 0; i < 12; i++) {
      String messageGroup = i < 3 ? "" : "order-" + i;
      senders.add(new Sender(client, "shop" + i, topic, OptionalInt.empty(), messageGroup));
    }
    List<StreamConsumer> old = List.of(consumer("old1"), consumer("old2"));
    old.forEach(consumer -> consumer.joinFor(Sent.USUAL_TAG));
    // A new group waits for further filters, before it passes over a message.
    pass(Duration.ofSeconds(15));
    world.setRates(new FaultRates(0.01, 0.02, 0.05));
    int moveStep = moves ? world.between(10, STEPS - 10) : -1;
    for (int step = 0; step < STEPS; step++) {
      sent.add(world.pick(senders).sendOne());
      if (step == moveStep) {
        operator.alterTopic(topic, 0, List.of("g1"));
      }
      if (step == STEPS / 2) {
        consumer("new").join();
      } else if (step == STEPS * 3 / 4) {
        old.forEach(StreamConsumer::leave);
      } else if (world.chance(0.03)) {
        cluster.changeLeader();
      }
      pass(Duration.ofNanos(world.upToMillis(world.chance(0.6) ? 10 : 600)));
    }
    world.setRates(FaultRates.NONE);
    for (int round = 0; round < PATIENCE_ROUNDS && !open().isEmpty(); round++) {
      new DeadLetterTool(client, group).list(letters::put);
      pass(Duration.ofSeconds(5));
    }
  }

  private void setUp(long seed, Tampering tampering) {
    group.keepQueueOrder();
    group.allowPassing(Sent.RARE_TAG);
    world = new World(seed);
    cluster = new Cluster(world, 3, 2, model, tampering);
    client = new Client(new Host(world, "app"), cluster, model);
    operator = new Operator(client);
    List<Runnable> changes =
        List.of(
            () -> cluster.start(LevelRange.NEWEST),
            () -> operator.addGroup("g1"),
            () -> operator.createTopic(topic, 1, List.of(Cluster.FIRST_GROUP)),
            () -> operator.createConsumerGroup(group));
    for (Runnable change : changes) {
      change.run();
      pass(Duration.ofSeconds(3));
      assertFalse(operator.isBusy());
    }
  }

  private StreamConsumer consumer(String name) {
    return new StreamConsumer(client, name, group, 0.05, false);
  }

  private List<Sent> open() {
    return sent.stream()
        .filter(message -> !group.hasProcessed(message) && !letters.containsKey(message))
        .toList();
  }

  private void pass(Duration span) {
    world.pass(span, 3_000_000);
  }

  private static Candidates withOwnLock(Candidates some) {
    return some.getMessageGroupHash() == QueueOrder.HASH
        ? Commands.candidates(
            OffsetSet.of(some.getOffsets()).first() + 1, OffsetSet.of(some.getOffsets()))
        : some;
  }

  private static Waits inAnotherGroup(Waits waits) {
    return TestCommands.waits(
        waits.getMessageGroupHash() / 2, OffsetSet.of(waits.getOffsets()), waits.getFiltersList());
  }

  private static Tampering grants(UnaryOperator<GrantLeases.Grant> change) {
    return new Tampering() {
      @Override
      public LogCommand command(LogCommand proposed) {
        return proposed.hasGrantLeases()
            ? TestCommands.grantLeases(
                proposed.getGrantLeases().getConsumerGroup(),
                proposed.getGrantLeases().getTopic(),
                proposed.getGrantLeases().getQueue(),
                proposed.getGrantLeases().getGeneration(),
                proposed.getGrantLeases().getClientId(),
                proposed.getGrantLeases().getAttemptId(),
                proposed.getGrantLeases().getInvisibleMillis(),
                proposed.getGrantLeases().getGrantsList().stream().map(change).toList(),
                proposed.getGrantLeases().getJudgedUpTo())
            : proposed;
      }
    };
  }
}
