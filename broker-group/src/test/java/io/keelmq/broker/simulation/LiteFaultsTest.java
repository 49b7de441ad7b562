package io.keelmq.broker.simulation;

import static io.keelmq.v1.SyncLiteNamesRequest.Action.ADD;
import static io.keelmq.v1.SyncLiteNamesRequest.Action.REMOVE;
import static io.keelmq.v1.SyncLiteNamesRequest.Action.REPLACE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.simulation.clients.Client;
import io.keelmq.broker.simulation.clients.Monitor;
import io.keelmq.broker.simulation.clients.Operator;
import io.keelmq.broker.simulation.clients.Poller;
import io.keelmq.broker.simulation.clients.Producer;
import io.keelmq.broker.simulation.clients.Publisher;
import io.keelmq.broker.simulation.clients.Sender;
import io.keelmq.broker.simulation.clients.StreamConsumer;
import io.keelmq.broker.simulation.cluster.Cluster;
import io.keelmq.broker.simulation.cluster.Tampering;
import io.keelmq.broker.simulation.oracle.Model;
import io.keelmq.broker.simulation.oracle.ModelTopic;
import io.keelmq.broker.simulation.oracle.Promise;
import io.keelmq.broker.simulation.oracle.Stage;
import io.keelmq.broker.simulation.oracle.Subscription;
import io.keelmq.broker.simulation.world.FaultRates;
import io.keelmq.broker.simulation.world.Host;
import io.keelmq.broker.simulation.world.World;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.testing.Seeds;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.log.LogCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Goal: a lite topic loses and reorders nothing while leaders die, broker groups are drained and
 * names change their subscribers.
 *
 * <p>Method: a shared, an exclusive and a wildcard group consume with polls and streams, and the
 * model checks its promises. Every name always has a subscriber. No subscription is repeated at the
 * end, so one that a new leader has missed leaves messages behind.
 */
class LiteFaultsTest {

  private static final List<String> NAMES = List.of("a", "b", "c", "batch-1", "batch-2");
  private static final List<String> MEMBERS = List.of("-stream", "-poll1", "-poll2");

  private final List<Producer> producers = new ArrayList<>();
  private Model model;
  private ModelTopic topic;
  private Subscription shared;
  private Subscription exclusive;
  private List<Subscription> groups;
  private World world;
  private Cluster cluster;
  private Client client;
  private Operator operator;

  static LongStream seeds() {
    return LongStream.of(Seeds.series(1, Seeds.rounds(4, 100)));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void losesAndReordersNothing(long seed) {
    model = new Model(EnumSet.complementOf(EnumSet.of(Promise.ONE_LEASE)));

    play(seed, Tampering.NONE);

    assertEquals(Optional.empty(), model.unfulfilled(Stage.RELEASED));
    assertTrue(cluster.leaderChanges() > 3);
  }

  @Test
  void findsANameThatIsNeverDelivered() {
    model = new Model(EnumSet.of(Promise.NOTHING_LOST));

    play(
        1,
        PlantedFaultsTest.commands(
            LogCommand::hasSubscribeNames,
            command -> {
              var change = command.getSubscribeNames();
              var added = change.getAddedList().stream().filter(name -> !name.equals("a")).toList();
              return Commands.of(change.toBuilder().clearAdded().addAllAdded(added));
            }));

    String found = model.unfulfilled(Stage.RELEASED).orElseThrow().getMessage();
    assertTrue(found.contains("never gets") && found.contains("message group \"a\""), found);
  }

  private void play(long seed, Tampering tampering) {
    setUp(seed, tampering);

    world.setRates(new FaultRates(0.005, 0.01, 0.02));
    // Some seeds need more steps for their leader changes.
    for (int i = 0; i < 200 || (i < 2_000 && cluster.leaderChanges() <= 3); i++) {
      act();
      pass(Duration.ofNanos(world.upToMillis(world.chance(0.4) ? 10 : 300)));
    }
    world.setRates(FaultRates.NONE);
    pass(Duration.ofSeconds(15));

    // Well before a silent client loses its names.
    var monitor = new Monitor(client);
    for (int second = 0; second < 100 && model.unfulfilled(Stage.RELEASED).isPresent(); second++) {
      monitor.queryTopics();
      groups.forEach(monitor::queryLag);
      pass(Duration.ofSeconds(1));
    }
  }

  private void setUp(long seed, Tampering tampering) {
    topic = model.addTopic("chat");
    shared = group("shared");
    exclusive = group("exclusive");
    Subscription wildcard = group("wildcard");
    groups = List.of(shared, exclusive, wildcard);
    world = new World(seed);
    cluster = new Cluster(world, world.between(3, 4), 2, model, tampering);
    client = new Client(new Host(world, "app"), cluster, model);
    operator = new Operator(client);
    complete(() -> cluster.start(LevelRange.NEWEST));
    complete(() -> operator.addGroup("g1"));
    complete(() -> operator.createLiteTopic(topic));
    complete(() -> groups.forEach(operator::createConsumerGroup));
    complete(
        () -> groups.forEach(group -> operator.bind(group, group == exclusive, group == wildcard)));
    for (Subscription group : groups) {
      String name = group.consumerGroup();
      complete(() -> operator.syncNames(group, name + MEMBERS.get(0), REPLACE, NAMES));
      new StreamConsumer(client, name + MEMBERS.get(0), group, 0.1, false).join();
      MEMBERS.subList(1, 3).forEach(member -> new Poller(client, name + member, group).join());
    }
    NAMES
        .subList(0, 3)
        .forEach(name -> producers.add(new Sender(client, name, topic, OptionalInt.empty(), name)));
    producers.add(new Publisher(client, "batch", topic, 0));
  }

  private void act() {
    List<String> name = List.of(world.pick(NAMES));
    switch (world.between(0, 19)) {
      case 0 -> cluster.crashBroker();
      case 1 -> cluster.changeLeader();
      case 2, 3 -> operator.syncNames(exclusive, "exclusive" + world.pick(MEMBERS), ADD, name);
      case 4, 5, 6 ->
          operator.syncNames(
              shared,
              "shared" + MEMBERS.get(world.between(1, 2)),
              world.pick(List.of(ADD, ADD, REMOVE, REPLACE)),
              name);
      case 7 -> new Monitor(client).queryLag(world.pick(groups));
      case 8 -> operator.drain(world.pick(cluster.groupNames()), world.chance(0.5));
      default -> world.pick(producers).send(world.between(1, 4));
    }
  }

  private Subscription group(String name) {
    return model.subscribe(
        name, topic, new Subscription.Settings(ConsumerGroupKind.LEASE, true, false));
  }

  private void complete(Runnable change) {
    change.run();
    pass(Duration.ofSeconds(3));
    assertFalse(operator.isBusy());
  }

  private void pass(Duration span) {
    world.pass(span, 3_000_000);
  }
}
