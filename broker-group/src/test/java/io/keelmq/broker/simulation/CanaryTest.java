package io.keelmq.broker.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.simulation.clients.Member;
import io.keelmq.broker.simulation.clients.PopConsumer;
import io.keelmq.broker.simulation.clients.StreamConsumer;
import io.keelmq.broker.simulation.cluster.Tampering;
import io.keelmq.broker.simulation.oracle.Sent;
import io.keelmq.broker.simulation.oracle.Subscription;
import io.keelmq.broker.simulation.world.FaultRates;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.testing.Seeds;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.log.LogCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Goal: a canary gets the messages of its filter while it is there, the other consumers get them
 * while it is away, and a FIFO group keeps its order meanwhile.
 *
 * <p>Method: the canary comes and goes while messages flow, leaders change, calls get lost and the
 * queue moves. In a FIFO group, most message groups have messages for both. All times are virtual.
 */
class CanaryTest {
  private static final int STAYS = 3;
  private static final int STEPS = 40;
  private static final String CANARY = "canary";

  private GroupPlay play;

  static Stream<Arguments> runs() {
    return LongStream.of(Seeds.series(1, Seeds.rounds(2, 100)))
        .boxed()
        .flatMap(seed -> Stream.of(true, false).map(fifo -> Arguments.of(fifo, seed)));
  }

  @ParameterizedTest
  @MethodSource("runs")
  void eachMessageGoesToTheCanaryOrInItsAbsenceToTheOthers(boolean fifo, long seed) {
    assertEquals(List.of(), faults(fifo, seed, Tampering.NONE));
  }

  @Test
  void findsAMessageThatPassesTheCanary() {
    Tampering fault =
        commands(command ->
            command.hasAlterConsumerGroup()
                ? Commands.of(command.getAlterConsumerGroup().toBuilder().clearCanary())
                : command);

    String found = faults(true, 1, fault).toString();

    assertTrue(found.contains("although the canary was there"), found);
  }

  @Test
  void findsMessagesThatWaitForACanaryThatHasLeft() {
    Tampering fault =
        commands(command ->
            command.hasUpdateFilters()
                ? Commands.of(command.getUpdateFilters().toBuilder().clearLeft())
                : command);

    String found = faults(false, 1, fault).toString();

    assertTrue(found.contains("was not processed"), found);
  }

  /** A group that is not FIFO gets POP consumers. */
  private List<String> faults(boolean fifo, long seed, Tampering tampering) {
    play =
        new GroupPlay(
            seed, new Subscription.Settings(ConsumerGroupKind.LEASE, fifo, false), tampering);
    play.start();
    play.change(() -> play.operator.allowCanaries(play.group));
    new StreamConsumer(play.client, "stable", play.group, 0.05, false).join();
    if (!fifo) {
      new PopConsumer(play.client, "stable-pop", play.group).join();
    }
    var faults = new ArrayList<String>();
    for (int stay = 0; stay < STAYS; stay++) {
      Member canary = joinCanary(fifo || stay == 1);
      play.pass(Duration.ofSeconds(2));
      for (Sent message : sendUnderFaults(stay == 1)) {
        boolean isForCanary = message.tag().equals(Sent.RARE_TAG);
        Set<String> consumers = play.group.consumersOf(message);
        if (consumers.stream().anyMatch(name -> name.equals(CANARY) != isForCanary)) {
          faults.add(message + " went to " + consumers + " although the canary was there");
        }
      }
      // It leaves with messages that it has not finished.
      Stream.generate(play::send).limit(STEPS).forEach(message -> play.pass(Duration.ofMillis(2)));
      canary.leave();
      sendUnderFaults(false);
      play.sent.stream()
          .filter(message -> !play.group.hasProcessed(message))
          .forEach(message -> faults.add(message + " was not processed"));
    }
    return faults;
  }

  private Member joinCanary(boolean hasStream) {
    if (hasStream) {
      var stream = new StreamConsumer(play.client, CANARY, play.group, 0.05, false);
      stream.joinFor(Sent.RARE_TAG);
      return stream;
    }
    var pops = new PopConsumer(play.client, CANARY, play.group);
    pops.joinFor(Sent.RARE_TAG);
    return pops;
  }

  /** Returns when the consumers have had the time for these messages. */
  private List<Sent> sendUnderFaults(boolean moves) {
    var sent = new ArrayList<Sent>();
    play.world.setRates(GroupPlay.FAULTS);
    for (int step = 0; step < STEPS; step++) {
      sent.add(play.send());
      if (moves && step == STEPS / 2) {
        play.move();
      } else if (play.world.chance(0.04)) {
        play.cluster.changeLeader();
      }
      play.passMoment();
    }
    play.world.setRates(FaultRates.NONE);
    for (int round = 0;
        round < 18 && !play.sent.stream().allMatch(play.group::hasProcessed);
        round++) {
      play.pass(Duration.ofSeconds(5));
    }
    return sent;
  }

  private static Tampering commands(UnaryOperator<LogCommand> change) {
    return new Tampering() {
      @Override
      public LogCommand command(LogCommand proposed) {
        return change.apply(proposed);
      }
    };
  }
}
