package io.keelmq.broker.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.simulation.clients.Client;
import io.keelmq.broker.simulation.clients.Operator;
import io.keelmq.broker.simulation.clients.TimerUser;
import io.keelmq.broker.simulation.cluster.Cluster;
import io.keelmq.broker.simulation.cluster.Tampering;
import io.keelmq.broker.simulation.oracle.Model;
import io.keelmq.broker.simulation.oracle.ModelTopic;
import io.keelmq.broker.simulation.oracle.Promise;
import io.keelmq.broker.simulation.oracle.TrueTimers;
import io.keelmq.broker.simulation.world.FaultRates;
import io.keelmq.broker.simulation.world.Host;
import io.keelmq.broker.simulation.world.World;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.Effect.Ending;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.testing.Seeds;
import io.keelmq.v1.SendResponse;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.RunHeader;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Goal: a timer with a key, or with a delay after its commit, ends in one way while leaders die and
 * its topic moves and grows.
 *
 * <p>Method: applications change a few keys about as often as their timers are due, so that many
 * changes race with a due time. {@link TrueTimers} then compares the topic, the receipts and the
 * history.
 */
class TimerFaultsTest {
  private static final Duration SECOND = Duration.ofSeconds(1);

  private final TrueTimers check = new TrueTimers();
  private final Model model = new Model(EnumSet.of(Promise.NO_FINAL_ERRORS));
  private final ModelTopic topic = model.addTopic("timeouts");
  private World world;
  private Cluster cluster;
  private Operator operator;
  private List<TimerUser> users;

  static LongStream seeds() {
    // With the fixed seed, a commit reaches a broker that has not heard of the message's group.
    return LongStream.concat(
        LongStream.of(Seeds.series(1, Seeds.rounds(8, 200))), LongStream.of(126640368902L));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void eachTimerIsDeliveredOrRemovedAndTheHistorySaysWhich(long seed) {
    assertEquals(Optional.empty(), play(seed, Tampering.NONE));
    for (Ending ending : List.of(Ending.REPLACED, Ending.CANCELLED, Ending.NOTHING_CANCELLED)) {
      assertTrue(check.count(ending) > 0, "the run has no " + ending);
    }
  }

  @Test
  void findsKeysThatHoldOnlyWithinAQueue() {
    assertFinds(
        2,
        "must not be delivered",
        runs(run ->
            run.setTimerKey(
                run.getTimerKey().isEmpty() ? "" : run.getTimerKey() + run.getQueue())));
  }

  @Test
  void findsATimerThatAnotherKeyRemoves() {
    assertFinds("", runs(run -> run.setTimerKey(run.getTimerKey().isEmpty() ? "" : "all")));
  }

  @Test
  void findsADelayThatTheCommitIgnores() {
    assertFinds("delivered early", runs(run -> run.setDelayMillis(0)));
  }

  @Test
  void findsACancelThatReportsAnotherOutcome() {
    assertFinds(
        "the receipt of",
        PlantedFaultsTest.messages(
            SendResponse.class,
            sent -> sent.getHeldId().isEmpty() ? sent.toBuilder().setHeldId("1-1").build() : sent));
  }

  private void assertFinds(String text, Tampering planted) {
    assertFinds(1, text, planted);
  }

  /** A fault can break several rules, and the seed decides which one comes first. */
  private void assertFinds(long seed, String text, Tampering planted) {
    String found = play(seed, planted).orElseThrow();
    assertTrue(found.contains(text), found);
  }

  private static Tampering runs(Consumer<RunHeader.Builder> change) {
    return PlantedFaultsTest.commands(
        LogCommand::hasSendMessages,
        command -> {
          var send = command.getSendMessages().toBuilder();
          send.getRunsBuilderList().forEach(change);
          return Commands.of(send);
        });
  }

  private Optional<String> play(long seed, Tampering tampering) {
    setUp(seed, tampering);
    world.setRates(new FaultRates(0.005, 0.01, 0.02));
    for (int i = 0; i < 500; i++) {
      act();
      pass(Duration.ofNanos(world.upToMillis(world.chance(0.4) ? 10 : 300)));
    }
    world.setRates(FaultRates.NONE);
    awaitAnswers();
    // Longer than any fault, delay and move.
    pass(Duration.ofSeconds(60));
    users.get(0).readTopic();
    awaitAnswers();
    return check.violation();
  }

  private void setUp(long seed, Tampering tampering) {
    world = new World(seed);
    cluster = new Cluster(world, world.between(3, 4), 3, model, tampering);
    var client = new Client(new Host(world, "app"), cluster, model);
    operator = new Operator(client);
    users =
        Stream.of("", "a", "b", "c").map(key -> new TimerUser(client, topic, key, check)).toList();
    cluster.start(LevelRange.NEWEST);
    pass(SECOND);
    for (String group : List.of("g1", "g2")) {
      operator.addGroup(group);
      awaitAnswers();
    }
    operator.createTopic(topic, 3, world.chance(0.3) ? List.of() : someGroups());
    awaitAnswers();
  }

  private void act() {
    switch (world.between(0, 59)) {
      case 0 -> cluster.crashBroker();
      case 1, 2 -> cluster.changeLeader();
      case 3 -> cluster.network().breakAnyCall();
      case 4 -> operator.alterTopic(topic, world.between(0, 1), someGroups());
      default -> world.pick(users).change();
    }
  }

  /** At least one, and often not the first. */
  private List<String> someGroups() {
    String certain = world.pick(cluster.groupNames());
    return cluster.groupNames().stream()
        .filter(group -> group.equals(certain) || world.chance(0.3))
        .toList();
  }

  private void awaitAnswers() {
    int seconds = 0;
    do {
      assertTrue(seconds++ < 150, "a call gets no answer");
      pass(SECOND);
    } while (operator.isBusy() || users.stream().anyMatch(TimerUser::isBusy));
  }

  private void pass(Duration span) {
    world.pass(span, 3_000_000);
  }
}
