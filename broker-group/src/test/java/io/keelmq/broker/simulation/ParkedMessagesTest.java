package io.keelmq.broker.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.simulation.clients.DeadLetterTool;
import io.keelmq.broker.simulation.clients.Member;
import io.keelmq.broker.simulation.clients.Poller;
import io.keelmq.broker.simulation.clients.PopConsumer;
import io.keelmq.broker.simulation.clients.RemotingConsumer;
import io.keelmq.broker.simulation.clients.StreamConsumer;
import io.keelmq.broker.simulation.cluster.Tampering;
import io.keelmq.broker.simulation.oracle.Sent;
import io.keelmq.broker.simulation.oracle.Subscription;
import io.keelmq.broker.simulation.world.FaultRates;
import io.keelmq.broker.simulation.world.World;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.common.Misses;
import io.keelmq.testing.Seeds;
import io.keelmq.v1.ConsumerGroupDescription;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.WithdrawMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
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
 * Goal: a message that an operator parks or skips holds up nothing, is counted once, and is the
 * only message that its group does not process.
 *
 * <p>Method: consumers never finish some messages, and the operator withdraws those and others,
 * while leaders change, calls get lost and the queue moves. Then the operator withdraws messages of
 * a backlog while the consumers are away. All times are virtual.
 */
class ParkedMessagesTest {
  private static final int STEPS = 100;
  private static final int BACKLOG = 12;

  enum Kind {
    FIFO,
    LEASE,
    OFFSET
  }

  private final Set<Sent> tried = new HashSet<>();
  private final Set<Sent> parked = new HashSet<>();
  private final Set<Sent> skipped = new HashSet<>();
  private GroupPlay play;

  static Stream<Arguments> runs() {
    return LongStream.of(Seeds.series(1, Seeds.rounds(2, 100)))
        .boxed()
        .flatMap(seed -> Stream.of(Kind.values()).map(kind -> Arguments.of(kind, seed)));
  }

  @ParameterizedTest
  @MethodSource("runs")
  void onlyTheWithdrawnMessagesAreLeftOut(Kind kind, long seed) {
    assertEquals(List.of(), faults(kind, seed, Tampering.NONE));
  }

  @Test
  void findsAParkedMessageWithoutALetter() {
    List<String> found = faults(Kind.FIFO, 1, withdrawals(command -> command.setPark(false)));

    assertTrue(found.toString().contains("dead letters"), found::toString);
    assertTrue(found.toString().contains("counts"), found::toString);
  }

  @Test
  void findsThatAnotherMessageWasWithdrawn() {
    Tampering fault =
        withdrawals(command -> command.setOffset(Math.max(0, command.getOffset() - 1)));

    List<String> found = faults(Kind.OFFSET, 1, fault);

    assertTrue(found.toString().contains("never processed"), found::toString);
    assertTrue(found.toString().contains("delivered although"), found::toString);
  }

  private List<String> faults(Kind kind, long seed, Tampering tampering) {
    var stored = kind == Kind.OFFSET ? ConsumerGroupKind.OFFSET : ConsumerGroupKind.LEASE;
    play =
        new GroupPlay(seed, new Subscription.Settings(stored, kind == Kind.FIFO, false), tampering);
    play.start();
    List<Member> members = members(kind);
    members.forEach(Member::join);
    play.pass(Duration.ofSeconds(15));
    withdrawUnderFaults(kind);
    finish();
    members.forEach(Member::leave);
    play.pass(Duration.ofSeconds(30));
    List<Sent> unseen = withdrawFromBacklog();
    members.forEach(Member::join);
    finish();

    var faults = new ArrayList<String>();
    unseen.stream()
        .filter(play.group::wasDelivered)
        .forEach(message -> faults.add(message + " was delivered although it was withdrawn"));
    play.sent.stream()
        .filter(message -> !play.group.hasProcessed(message))
        .forEach(message -> faults.add(message + " was never processed"));
    checkCounts(faults);
    return faults;
  }

  private List<Member> members(Kind kind) {
    if (kind == Kind.OFFSET) {
      return List.of(new RemotingConsumer(play.client, play.group));
    }
    return List.of(
        new StreamConsumer(play.client, "stream", play.group, 0.05, false),
        kind == Kind.FIFO
            ? new Poller(play.client, "poller", play.group)
            : new PopConsumer(play.client, "pop", play.group));
  }

  private void withdrawUnderFaults(Kind kind) {
    World world = play.world;
    world.setRates(GroupPlay.FAULTS);
    int moveStep = world.between(10, STEPS - 10);
    for (int step = 0; step < STEPS; step++) {
      Sent message = play.send();
      if (step == moveStep) {
        play.move();
      } else if (world.chance(0.03)) {
        play.cluster.changeLeader();
      } else if (world.chance(0.1)) {
        withdrawHeld();
      } else if (kind != Kind.OFFSET && world.chance(0.1)) {
        play.group.holdNext();
      }
      play.passMoment();
      // This races with the delivery and the acknowledgement.
      if (message.place().isPresent() && world.chance(0.1)) {
        withdraw(message);
      }
    }
    world.setRates(FaultRates.NONE);
  }

  private List<Sent> withdrawFromBacklog() {
    List<Sent> backlog = Stream.generate(play::send).limit(BACKLOG).toList();
    play.pass(Duration.ofSeconds(3));
    List<Sent> chosen = backlog.stream().filter(each -> each.tag().equals(Sent.RARE_TAG)).toList();
    play.change(() -> chosen.forEach(this::withdraw));
    return chosen;
  }

  private void finish() {
    for (int round = 0; round < 8; round++) {
      withdrawHeld();
      play.pass(Duration.ofSeconds(5));
    }
  }

  private void withdrawHeld() {
    play.sent.stream().filter(play.group::isHeld).forEach(this::withdraw);
  }

  /** Later messages may come before the operator has the answer. */
  private void withdraw(Sent message) {
    if (tried.add(message)) {
      boolean parks = tried.size() % 2 == 0;
      play.model.processed(play.group, message);
      play.operator.withdraw(
          play.group, message, parks, () -> (parks ? parked : skipped).add(message));
    }
  }

  private void checkCounts(List<String> faults) {
    var letters = new ArrayList<Sent>();
    var parts = new ArrayList<ConsumerGroupDescription>();
    var tool = new DeadLetterTool(play.client, play.group);
    tool.list((letter, reason) -> letters.add(letter));
    tool.describe(parts::add);
    play.pass(Duration.ofSeconds(5));
    if (letters.size() != parked.size() || !parked.containsAll(letters) || parked.isEmpty()) {
      faults.add("the dead letters are " + letters + ", expected " + parked.size());
    }
    long counted =
        parts.stream()
            .flatMap(part -> part.getMissedMap().values().stream())
            .mapToLong(Misses::total)
            .sum();
    if (counted != skipped.size() || skipped.isEmpty()) {
      faults.add("the group counts " + counted + " missed messages, expected " + skipped.size());
    }
    parts.stream()
        .flatMap(part -> part.getQueuesList().stream())
        .filter(queue -> queue.getLag() > 0)
        .forEach(queue -> faults.add("a lag is left in " + queue));
  }

  private static Tampering withdrawals(UnaryOperator<WithdrawMessage.Builder> change) {
    return new Tampering() {
      @Override
      public LogCommand command(LogCommand proposed) {
        return proposed.hasWithdrawMessage()
            ? Commands.of(change.apply(proposed.getWithdrawMessage().toBuilder()))
            : proposed;
      }
    };
  }
}
