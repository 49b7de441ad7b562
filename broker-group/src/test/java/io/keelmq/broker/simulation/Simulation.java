package io.keelmq.broker.simulation;

import io.keelmq.broker.simulation.clients.Client;
import io.keelmq.broker.simulation.clients.Monitor;
import io.keelmq.broker.simulation.clients.Operator;
import io.keelmq.broker.simulation.cluster.Cluster;
import io.keelmq.broker.simulation.oracle.Model;
import io.keelmq.broker.simulation.oracle.Stage;
import io.keelmq.broker.simulation.oracle.Subscription;
import io.keelmq.broker.simulation.oracle.Violation;
import io.keelmq.broker.simulation.world.FaultRates;
import io.keelmq.broker.simulation.world.Host;
import io.keelmq.broker.simulation.world.World;
import io.keelmq.broker.state.model.LevelRange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * One run. It sets up a cluster, plays random actions under faults, ends the faults, and then
 * requires progress in each {@link Stage}. All times are virtual.
 */
final class Simulation {

  private static final int ACTIONS = 250;
  private static final long MAX_PAUSE_MILLIS = 250;
  private static final long MAX_STEPS = 3_000_000;

  /** Longer than any fault lasts, plus the time in which brokers complete a change. */
  private static final Duration CALM = Duration.ofSeconds(15);

  /** Longer than the longest pause between attempts to move a queue, and than any lease. */
  private static final Duration PATIENCE = Duration.ofSeconds(150);

  /** Most of the play, so that slow consumers reach further broker groups in this time. */
  private static final Duration CUT_OFF = Duration.ofSeconds(12);

  private static final Duration CHECK_EVERY = Duration.ofSeconds(1);

  private final Scenario scenario;
  private final World world;
  private final Model model;
  private final Cluster cluster;
  private final Applications applications;
  private final Operator operator;
  private final Monitor monitor;
  private final Changes changes;

  Simulation(Scenario scenario, long seed) {
    this.scenario = scenario;
    this.world = new World(seed);
    this.model = new Model(scenario.promises());
    // Runs with one group show that the model describes one group.
    int groups = world.pick(List.of(1, 2, 2, 3, 3, 3));
    int brokers = groups == 1 ? 3 : world.between(3, 4);
    this.cluster = new Cluster(world, brokers, groups, model, scenario.tampering());
    this.applications = new Applications(world, cluster, model, scenario.habits());
    var tools = new Client(new Host(world, "tools"), cluster, model);
    this.operator = new Operator(tools);
    this.monitor = new Monitor(tools);
    this.changes = new Changes(world, model, operator, cluster.groupNames(), applications);
  }

  /**
   * @throws Violation if a promise is broken
   */
  void run() {
    setUp();
    play();
    heal();
    consumeEverything();
  }

  private void setUp() {
    applications.subscriptions().forEach(Subscription::keepQueueOrder);
    if (scenario.actions().contains(Action.STOP_ARCHIVE)) {
      cluster.archive().turnOn();
    }
    cluster.start(LevelRange.NEWEST);
    pass(CHECK_EVERY);
    changes.addFirstGroups();
    awaitOperator();
    changes.createTopicsAndConsumerGroups();
    awaitOperator();
  }

  /**
   * Each run has rates and weights of its own, so that some runs are calm, and others one-sided.
   */
  private void play() {
    FaultRates most = scenario.rates();
    world.setRates(new FaultRates(some(most.loss()), some(most.delay()), some(most.overload())));
    var choices = new ArrayList<>(List.of(Action.SEND));
    for (Action action : scenario.actions()) {
      int factor = world.between(scenario.omitsActions() ? 0 : 1, 4);
      choices.addAll(Collections.nCopies(action.weight() * factor, action));
    }
    if (scenario.habits().contains(Scenario.Habit.CUT_OFF_START)) {
      cluster.cutAllLinks(CUT_OFF);
      applications.joinAll();
    }
    var parts = new Action.Parts(cluster, applications, changes, monitor);
    for (int i = 0; i < ACTIONS; i++) {
      Action action = world.pick(choices);
      world.note("action", action);
      action.take(parts);
      // A short pause lets the next action hit the work of this one.
      pass(Duration.ofNanos(world.upToMillis(world.chance(0.4) ? 10 : MAX_PAUSE_MILLIS)));
    }
  }

  private double some(double rate) {
    return rate * world.pick(List.of(0.0, 0.1, 0.3, 1.0));
  }

  private void heal() {
    world.setRates(FaultRates.NONE);
    awaitOperator();
    pass(CALM);
    require(await(Stage.HEALED));
    applications.sendEverywhere();
    pass(CALM);
    model.changesAreComplete();
    require(await(Stage.HEALED));
  }

  private void consumeEverything() {
    applications.joinAll();
    pass(CHECK_EVERY);
    applications.sendEverywhere();
    Optional<Violation> whileHolding = await(Stage.HOLDING);
    applications.subscriptions().forEach(Subscription::release);
    // A message that does not come now either is lost. It did not wait for a held one.
    require(await(Stage.RELEASED));
    require(whileHolding);
  }

  /** Returns a promise that is still unfulfilled when the time is over. */
  private Optional<Violation> await(Stage stage) {
    world.note("stage", stage);
    long endNanos = world.nowNanos() + PATIENCE.toNanos();
    Optional<Violation> unfulfilled;
    do {
      monitor.queryTopics();
      applications.subscriptions().forEach(monitor::queryLag);
      pass(CHECK_EVERY);
      unfulfilled = model.unfulfilled(stage);
    } while (unfulfilled.isPresent() && world.nowNanos() < endNanos);
    return unfulfilled;
  }

  private static void require(Optional<Violation> violation) {
    if (violation.isPresent()) {
      throw violation.get();
    }
  }

  private void awaitOperator() {
    long endNanos = world.nowNanos() + PATIENCE.toNanos();
    do {
      if (world.nowNanos() > endNanos) {
        throw new AssertionError("a change of the operator gets no answer");
      }
      pass(CHECK_EVERY);
    } while (operator.isBusy());
  }

  private void pass(Duration span) {
    world.pass(span, MAX_STEPS);
  }

  World world() {
    return world;
  }

  Cluster cluster() {
    return cluster;
  }
}
