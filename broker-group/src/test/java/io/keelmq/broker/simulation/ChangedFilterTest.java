package io.keelmq.broker.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.simulation.clients.DeadLetterTool;
import io.keelmq.broker.simulation.clients.StreamConsumer;
import io.keelmq.broker.simulation.cluster.Tampering;
import io.keelmq.broker.simulation.oracle.Sent;
import io.keelmq.broker.simulation.oracle.Subscription;
import io.keelmq.broker.simulation.oracle.Violation;
import io.keelmq.broker.simulation.world.FaultRates;
import io.keelmq.broker.simulation.world.World;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.LeaseId;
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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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

  private final Map<Sent, DeadLetterReason> letters = new LinkedHashMap<>();
  private GroupPlay play;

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
    letters.forEach((letter, reason) -> {
      assertEquals(DeadLetterReason.DEAD_LETTER_REASON_OVERTAKEN, reason);
      assertEquals(Sent.RARE_TAG, letter.tag());
      assertTrue(moves || play.group.wasOvertaken(letter), letter + " was not overtaken");
    });
  }

  @Test
  void findsAMessageThatLeavesTheOrderOfItsQueue() {
    Tampering fault =
        grants(grant ->
            Commands.isFromCursor(grant)
                ? TestCommands.fromCursor(
                    grant.getFromOffset(),
                    grant.getToOffset(),
                    grant.getCandidatesList().stream().map(ChangedFilterTest::withOwnLock).toList(),
                    grant.getWaitsList())
                : grant);

    String found = assertThrows(Violation.class, () -> play(3, false, fault)).getMessage();

    assertTrue(found.contains("(message group \"\"") && found.contains("before it has"), found);
  }

  @Test
  void findsAMessageThatComesAfterItWasOvertaken() {
    Tampering fault =
        grants(grant ->
            grant.hasReady()
                ? TestCommands.fromReady(
                    LeaseId.of(grant.getReady()),
                    grant.getCandidatesList(),
                    OffsetSet.of(grant.getDone()),
                    grant.getWaitsList().stream().map(ChangedFilterTest::inAnotherGroup).toList())
                : grant);

    String found = assertThrows(Violation.class, () -> play(2, false, fault)).getMessage();

    assertTrue(found.contains("after a later message"), found);
  }

  private void play(long seed, boolean moves, Tampering tampering) {
    play =
        new GroupPlay(
            seed, new Subscription.Settings(ConsumerGroupKind.LEASE, true, false), tampering);
    play.group.allowPassing(Sent.RARE_TAG);
    play.start();
    World world = play.world;
    List<StreamConsumer> old = List.of(consumer("old1"), consumer("old2"));
    old.forEach(consumer -> consumer.joinFor(Sent.USUAL_TAG));
    // A new group waits for further filters, before it passes over a message.
    play.pass(Duration.ofSeconds(15));
    world.setRates(GroupPlay.FAULTS);
    int moveStep = moves ? world.between(10, STEPS - 10) : -1;
    for (int step = 0; step < STEPS; step++) {
      play.send();
      if (step == moveStep) {
        play.move();
      }
      if (step == STEPS / 2) {
        consumer("new").join();
      } else if (step == STEPS * 3 / 4) {
        old.forEach(StreamConsumer::leave);
      } else if (world.chance(0.03)) {
        play.cluster.changeLeader();
      }
      play.passMoment();
    }
    world.setRates(FaultRates.NONE);
    for (int round = 0; round < PATIENCE_ROUNDS && !open().isEmpty(); round++) {
      new DeadLetterTool(play.client, play.group).list(letters::put);
      play.pass(Duration.ofSeconds(5));
    }
  }

  private StreamConsumer consumer(String name) {
    return new StreamConsumer(play.client, name, play.group, 0.05, false);
  }

  private List<Sent> open() {
    return play.sent.stream()
        .filter(message -> !play.group.hasProcessed(message) && !letters.containsKey(message))
        .toList();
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
