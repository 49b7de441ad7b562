package io.keelmq.broker.simulation;

import io.keelmq.broker.simulation.clients.Client;
import io.keelmq.broker.simulation.clients.ConvertedMember;
import io.keelmq.broker.simulation.clients.Member;
import io.keelmq.broker.simulation.clients.OffsetReader;
import io.keelmq.broker.simulation.clients.Operator;
import io.keelmq.broker.simulation.clients.Poller;
import io.keelmq.broker.simulation.clients.PopConsumer;
import io.keelmq.broker.simulation.clients.Producer;
import io.keelmq.broker.simulation.clients.Publisher;
import io.keelmq.broker.simulation.clients.Rejecter;
import io.keelmq.broker.simulation.clients.RemotingSender;
import io.keelmq.broker.simulation.clients.Sender;
import io.keelmq.broker.simulation.clients.StreamConsumer;
import io.keelmq.broker.simulation.cluster.Cluster;
import io.keelmq.broker.simulation.oracle.Model;
import io.keelmq.broker.simulation.oracle.ModelTopic;
import io.keelmq.broker.simulation.oracle.Subscription;
import io.keelmq.broker.simulation.world.Host;
import io.keelmq.broker.simulation.world.World;
import io.keelmq.route.TopicLayout;
import io.keelmq.v1.ConsumerGroupKind;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.IntStream;

/** The topics of a run with their producers and consumer groups, all chosen by the seed. */
final class Applications {

  private static final int CLIENTS = 3;
  private static final int MAX_PRODUCERS = 12;

  /**
   * Growth changes the queue that a broker chooses for a message group, with any number of broker
   * groups. So the producers of a topic that may grow name their queues.
   */
  record UsedTopic(ModelTopic model, boolean mayGrow, List<Producer> producers) {}

  private final World world;
  private final Model model;
  private final Set<Scenario.Habit> habits;
  private final List<Client> clients = new ArrayList<>();
  private final List<UsedTopic> topics = new ArrayList<>();
  private final List<Subscription> subscriptions = new ArrayList<>();

  /**
   * Those that an operator creates. The others have too few attempts to hold a message for long.
   */
  private final List<Subscription> created = new ArrayList<>();

  private final List<Member> members = new ArrayList<>();

  /** Members that join only after the faults, so that their group may start on a changed topic. */
  private final List<Member> latecomers = new ArrayList<>();

  private int names;

  Applications(World world, Cluster cluster, Model model, Set<Scenario.Habit> habits) {
    this.world = world;
    this.model = model;
    this.habits = habits;
    for (int i = 0; i < CLIENTS; i++) {
      clients.add(new Client(new Host(world, "app" + i), cluster, model));
    }
    for (int left = world.between(1, 2); left > 0; left--) {
      ModelTopic topic = model.addTopic(name("t"));
      topics.add(new UsedTopic(topic, world.chance(0.7), new ArrayList<>()));
      for (int groups = world.between(1, 3); groups > 0; groups--) {
        addConsumerGroup(topic);
      }
    }
  }

  private void addConsumerGroup(ModelTopic topic) {
    if (habits.contains(Scenario.Habit.REMOTING)) {
      addRemotingGroup(topic);
      return;
    }
    boolean pops = habits.contains(Scenario.Habit.POPS);
    boolean leases = pops || world.chance(0.8);
    var settings =
        new Subscription.Settings(
            leases ? ConsumerGroupKind.LEASE : ConsumerGroupKind.OFFSET,
            leases && !pops && world.chance(0.6),
            world.chance(0.5));
    Subscription group = model.subscribe(name("c"), topic, settings);
    subscriptions.add(group);
    // The first consumer creates a group with the default settings.
    if (pops || settings.fifo() || settings.fromLatest() || world.chance(0.5)) {
      created.add(group);
    }

    List<Member> its = members.isEmpty() || world.chance(0.8) ? members : latecomers;
    if (!leases) {
      its.add(new OffsetReader(world.pick(clients), name("reader"), group));
      return;
    }
    if (pops) {
      its.add(new PopConsumer(world.pick(clients), name("popper"), group));
      its.add(new PopConsumer(world.pick(clients), name("popper"), group));
      // Other consumers would make up for what pops never find.
      if (world.chance(0.5)) {
        group.leaveStartToPops();
        return;
      }
    }
    double returnRate = habits.contains(Scenario.Habit.RETURNS) ? 0.05 : 0;
    for (int left = world.between(1, 3); left > 0; left--) {
      its.add(
          new StreamConsumer(
              world.pick(clients),
              name("consumer"),
              group,
              returnRate,
              habits.contains(Scenario.Habit.SLOW_CONNECTS)));
    }
    if (habits.contains(Scenario.Habit.POLLS) && world.chance(0.5)) {
      its.add(new Poller(world.pick(clients), name("poller"), group));
    }
  }

  private void addRemotingGroup(ModelTopic topic) {
    Subscription group =
        model.subscribe(
            name("c"),
            topic,
            new Subscription.Settings(ConsumerGroupKind.OFFSET, false, world.chance(0.8)));
    subscriptions.add(group);
    created.add(group);
    members.add(new ConvertedMember(world.pick(clients), name("consumer"), group));
  }

  void convert(Operator operator) {
    if (anyMember() instanceof ConvertedMember member) {
      member.convert(operator);
    }
  }

  /** Lets a producer send some messages. It may be a new one. */
  void send() {
    UsedTopic topic = world.pick(topics);
    List<Producer> producers = topic.producers();
    if (producers.isEmpty() || (producers.size() < MAX_PRODUCERS && world.chance(0.15))) {
      Client client = world.pick(clients);
      TopicLayout layout = client.layout(topic.model());
      layout
          .head(world.between(0, layout.heads() - 1))
          .ifPresent(queue -> addProducer(topic, client, queue));
    }
    if (!producers.isEmpty()) {
      world.pick(producers).send(world.chance(0.05) ? 40 : world.between(1, 4));
    }
  }

  /** Lets every producer send, and a new one for each open queue. */
  void sendEverywhere() {
    for (UsedTopic topic : topics) {
      Client client = world.pick(clients);
      TopicLayout layout = client.layout(topic.model());
      IntStream.range(0, layout.queues())
          .filter(layout::takes)
          .forEach(queue -> addProducer(topic, client, queue));
      topic.producers().forEach(producer -> producer.send(1));
    }
  }

  private void addProducer(UsedTopic topic, Client client, int queue) {
    String name = name("producer");
    Producer producer;
    if (habits.contains(Scenario.Habit.REMOTING_SENDS)) {
      int position = client.layout(topic.model()).positionOf(queue);
      producer = new RemotingSender(client, name, topic.model(), position);
    } else if (world.chance(0.5)) {
      producer = new Publisher(client, name, topic.model(), queue);
    } else if (!topic.mayGrow()) {
      producer =
          new Sender(
              client, name, topic.model(), OptionalInt.empty(), world.chance(0.8) ? name : "");
    } else if (habits.contains(Scenario.Habit.ANY_QUEUE_WHILE_GROWING)) {
      producer = new Sender(client, name, topic.model(), OptionalInt.empty(), "");
    } else {
      producer = new Sender(client, name, topic.model(), OptionalInt.of(queue), name);
    }
    topic.producers().add(producer);
  }

  void deadLetter() {
    new Rejecter(world.pick(clients), name("rejecter")).rejectOne(world.pick(topics).model());
  }

  void holdMessage() {
    Subscription group = anySubscription();
    if (created.contains(group)) {
      group.holdNext();
    }
  }

  void joinAll() {
    members.forEach(Member::join);
    latecomers.forEach(Member::join);
  }

  void leaveAll() {
    members.forEach(Member::leave);
  }

  Member anyMember() {
    return world.pick(members);
  }

  Subscription anySubscription() {
    return world.pick(subscriptions);
  }

  List<UsedTopic> topics() {
    return topics;
  }

  List<Subscription> subscriptions() {
    return subscriptions;
  }

  List<Subscription> createdByOperator() {
    return created;
  }

  private String name(String kind) {
    return kind + ++names;
  }
}
