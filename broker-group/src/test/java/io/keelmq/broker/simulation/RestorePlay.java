package io.keelmq.broker.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.keelmq.broker.simulation.clients.Client;
import io.keelmq.broker.simulation.clients.Member;
import io.keelmq.broker.simulation.clients.OffsetReader;
import io.keelmq.broker.simulation.clients.Operator;
import io.keelmq.broker.simulation.clients.Poller;
import io.keelmq.broker.simulation.clients.PopConsumer;
import io.keelmq.broker.simulation.clients.RemotingConsumer;
import io.keelmq.broker.simulation.clients.Sender;
import io.keelmq.broker.simulation.clients.StreamConsumer;
import io.keelmq.broker.simulation.cluster.Cluster;
import io.keelmq.broker.simulation.cluster.Tampering;
import io.keelmq.broker.simulation.oracle.Model;
import io.keelmq.broker.simulation.oracle.ModelTopic;
import io.keelmq.broker.simulation.oracle.Promise;
import io.keelmq.broker.simulation.oracle.Stage;
import io.keelmq.broker.simulation.oracle.Subscription;
import io.keelmq.broker.simulation.oracle.Violation;
import io.keelmq.broker.simulation.world.FaultRates;
import io.keelmq.broker.simulation.world.Host;
import io.keelmq.broker.simulation.world.World;
import io.keelmq.broker.state.machine.QueueLag;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.Missed;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.v1.ConsumerGroupKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Function;

/**
 * A run in which old backups are restored under running consumers. Each kind of consumer has a
 * group of its own, on a topic in two broker groups that may have moved. A backup is taken while
 * they are at work, and is restored once or twice after they have gone further. Some consumers
 * return only after new sends.
 */
final class RestorePlay {

  private static final int SEEDS_FOR_A_FAULT = 10;
  private static final Duration PATIENCE = Duration.ofMinutes(5);

  private final World world;
  private final Model model;
  private final Cluster cluster;
  private final Client client;
  private final Operator operator;
  private final ModelTopic topic;
  private final List<Sender> senders = new ArrayList<>();
  private final List<Subscription> groups = new ArrayList<>();

  /** The consumer that keeps its offsets while it is stopped. */
  private Member reader;

  RestorePlay(long seed, Set<Promise> promises, Tampering tampering) {
    world = new World(seed);
    model = new Model(promises);
    topic = model.addTopic("orders");
    cluster = new Cluster(world, 3, 2, model, tampering);
    client = new Client(new Host(world, "app"), cluster, model);
    operator = new Operator(client);
  }

  /** The violation of a promise that one of the first seeds finds. */
  static Optional<Violation> find(Promise promise, Tampering fault) {
    for (long seed = 1; seed <= SEEDS_FOR_A_FAULT; seed++) {
      try {
        new RestorePlay(seed, EnumSet.of(promise), fault).run();
      } catch (Violation violation) {
        return Optional.of(violation);
      }
    }
    return Optional.empty();
  }

  /** A restore that deletes the committed offsets. */
  static Tampering forgetsCommits() {
    return new Tampering() {
      @Override
      public void restore(Tables rows, long nowMillis) {
        Tampering.super.restore(rows, nowMillis);
        byte[] commits = Keys.prefix('O');
        rows.range(Table.CATALOG, commits, Keys.after(commits), 1_000)
            .forEach(row -> rows.delete(Table.CATALOG, row.key()));
      }
    };
  }

  void run() {
    begin();
    for (int backups = 0; backups < 2; backups++) {
      if (world.chance(0.5)) {
        // The second move closes queues that have gaps.
        List<String> home = List.of("g" + backups);
        operator.alterTopic(topic, 0, home);
        work();
        pass(Duration.ofSeconds(30));
      }
      catchUp();
      work();
      Cluster.Backup backup = cluster.backUp();
      for (int restores = world.between(1, 2); restores > 0; restores--) {
        work();
        restore(backup);
        catchUp();
      }
    }
    for (Subscription group : groups) {
      for (StateView state : cluster.states()) {
        state
            .consumerGroup(group.consumerGroup())
            .ifPresent(its ->
                assertEquals(
                    Missed.NONE,
                    state.missed(its.id(), state.topic(topic.name()).orElseThrow().id())));
      }
    }
  }

  private void begin() {
    // A backup of the last release is restored like any other.
    change(() -> cluster.start(world.between(7, LevelRange.NEWEST)));
    change(() -> operator.addGroup("g1"));
    change(() -> operator.createTopic(topic, 2, List.of("g0", "g1")));
    for (int i = 0; i < 6; i++) {
      senders.add(new Sender(client, "shop" + i, topic, OptionalInt.empty(), "order-" + i));
    }
    join(
        "streams",
        ConsumerGroupKind.LEASE,
        false,
        group -> new StreamConsumer(client, "stream", group, 0.1, false));
    join(
        "ordered",
        ConsumerGroupKind.LEASE,
        true,
        group -> new StreamConsumer(client, "fifo", group, 0.1, false));
    join("polls", ConsumerGroupKind.LEASE, false, group -> new Poller(client, "poller", group));
    join("pops", ConsumerGroupKind.LEASE, false, group -> new PopConsumer(client, "popper", group));
    join("pulls", ConsumerGroupKind.OFFSET, false, group -> new RemotingConsumer(client, group));
    join(
        "commits",
        ConsumerGroupKind.OFFSET,
        false,
        group -> new OffsetReader(client, "reader", group));
    reader =
        join(
            "own",
            ConsumerGroupKind.OFFSET,
            false,
            group -> new OffsetReader(client, "own", group).keepingOffsets());
    work();
  }

  private Member join(
      String name, ConsumerGroupKind kind, boolean fifo, Function<Subscription, Member> consumer) {
    Subscription group = model.subscribe(name, topic, new Subscription.Settings(kind, fifo, false));
    groups.add(group);
    change(() -> operator.createConsumerGroup(group));
    Member member = consumer.apply(group);
    member.join();
    // It starts at the earliest message, so it is owed all.
    model.started(group);
    return member;
  }

  private void restore(Cluster.Backup backup) {
    if (world.chance(0.5)) {
      reader.leave();
    }
    cluster.restore(backup);
    if (world.chance(0.5)) {
      pass(Duration.ofSeconds(15));
    }
    work();
    reader.join();
  }

  /** Sends under faults, and ends at any moment. */
  private void work() {
    world.setRates(GroupPlay.FAULTS);
    for (int step = world.between(5, 15); step > 0; step--) {
      world.pick(senders).send(world.between(1, 4));
      if (world.chance(0.1)) {
        cluster.changeLeader();
      }
      pass(Duration.ofNanos(world.upToMillis(600)));
    }
    world.setRates(FaultRates.NONE);
  }

  /** Requires that each group processes all messages, and has no lag then. */
  private void catchUp() {
    long endNanos = world.nowNanos() + PATIENCE.toNanos();
    do {
      pass(Duration.ofSeconds(5));
    } while ((model.unfulfilled(Stage.RELEASED).isPresent() || lag() > 0)
        && world.nowNanos() < endNanos);
    model
        .unfulfilled(Stage.RELEASED)
        .ifPresent(violation -> {
          throw violation;
        });
    assertEquals(0, lag());
    model.allCommitted();
  }

  private long lag() {
    return cluster.states().stream()
        .flatMap(state ->
            state.consumerGroups().stream().flatMap(group -> QueueLag.of(state, group).stream()))
        .mapToLong(QueueLag::lag)
        .sum();
  }

  private void change(Runnable change) {
    change.run();
    pass(Duration.ofSeconds(3));
    assertFalse(operator.isBusy());
  }

  private void pass(Duration span) {
    world.pass(span, 3_000_000);
  }
}
