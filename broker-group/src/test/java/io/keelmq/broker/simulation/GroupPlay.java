package io.keelmq.broker.simulation;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.keelmq.broker.simulation.clients.Client;
import io.keelmq.broker.simulation.clients.Operator;
import io.keelmq.broker.simulation.clients.Sender;
import io.keelmq.broker.simulation.cluster.Cluster;
import io.keelmq.broker.simulation.cluster.Tampering;
import io.keelmq.broker.simulation.oracle.Model;
import io.keelmq.broker.simulation.oracle.ModelTopic;
import io.keelmq.broker.simulation.oracle.Promise;
import io.keelmq.broker.simulation.oracle.Sent;
import io.keelmq.broker.simulation.oracle.Subscription;
import io.keelmq.broker.simulation.world.FaultRates;
import io.keelmq.broker.simulation.world.Host;
import io.keelmq.broker.simulation.world.World;
import io.keelmq.broker.state.model.LevelRange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.OptionalInt;

/**
 * The world of a test about one consumer group. It has three brokers and two broker groups, and its
 * topic begins with one queue in the first. The order of a FIFO group is checked.
 */
final class GroupPlay {
  static final FaultRates FAULTS = new FaultRates(0.01, 0.02, 0.05);

  final Model model = new Model(EnumSet.of(Promise.DELIVERED_IN_ORDER));
  final ModelTopic topic = model.addTopic("orders");
  final List<Sent> sent = new ArrayList<>();
  final Subscription group;
  final World world;
  final Cluster cluster;
  final Client client;
  final Operator operator;

  private final List<Sender> senders = new ArrayList<>();

  GroupPlay(long seed, Subscription.Settings settings, Tampering tampering) {
    group = model.subscribe("billing", topic, settings);
    group.keepQueueOrder();
    world = new World(seed);
    cluster = new Cluster(world, 3, 2, model, tampering);
    client = new Client(new Host(world, "app"), cluster, model);
    operator = new Operator(client);
  }

  void start() {
    change(() -> cluster.start(LevelRange.NEWEST));
    change(() -> operator.addGroup("g1"));
    change(() -> operator.createTopic(topic, 1, List.of(Cluster.FIRST_GROUP)));
    change(() -> operator.createConsumerGroup(group));
    for (int i = 0; i < 12; i++) {
      String messageGroup = i < 3 ? "" : "order-" + i;
      senders.add(new Sender(client, "shop" + i, topic, OptionalInt.empty(), messageGroup));
    }
  }

  /** Makes a change while there are no faults, and waits for it. */
  void change(Runnable change) {
    change.run();
    pass(Duration.ofSeconds(3));
    assertFalse(operator.isBusy());
  }

  /** Sends a message. A quarter of them have no message group. */
  Sent send() {
    Sent message = world.pick(senders).sendOne();
    sent.add(message);
    return message;
  }

  /** Begins to move the topic's queue to the other broker group. */
  void move() {
    operator.alterTopic(topic, 0, List.of("g1"));
  }

  void passMoment() {
    pass(Duration.ofNanos(world.upToMillis(world.chance(0.6) ? 10 : 600)));
  }

  void pass(Duration span) {
    world.pass(span, 3_000_000);
  }
}
