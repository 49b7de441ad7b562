package io.keelmq.broker.simulation.clocks;

import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.simulation.clocks.ClockedGroup.Machine;
import io.keelmq.broker.simulation.world.World;
import io.keelmq.broker.state.model.HeldId;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.Placing;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Run;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.LogCommand;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * One run: applications send messages and delays, while the group restarts with wrong clocks, which
 * an operator corrects later.
 */
final class ClockPlay {

  private static final int RESTARTS = 8;
  private static final Duration RETENTION = Duration.ofHours(30);
  private static final List<Duration> ERRORS =
      List.of(Duration.ofMinutes(10), Duration.ofHours(8), Duration.ofDays(365));
  private static final List<Duration> OUTAGES =
      List.of(Duration.ofSeconds(20), Duration.ofMinutes(30), Duration.ofDays(2));
  private static final List<Duration> DELAYS =
      List.of(Duration.ofMinutes(1), Duration.ofHours(1), Duration.ofDays(3));

  /** How many clocks are wrong at a time. */
  enum Wrong {
    /** The others outvote it. */
    ONE,
    /** All are ahead by over an hour, so a delay within that time cannot be saved. */
    ALL
  }

  private record Delay(HeldId id, long dueMillis) {}

  private final World world;
  private final ClockedGroup group;
  private final Wrong wrong;
  private final NoSurprise promise;
  private final Deque<Long> storedMillis = new ArrayDeque<>();
  private final List<Delay> delays = new ArrayList<>();
  private int sends;
  private long deleted;
  private long delivered;

  ClockPlay(long seed, int machines, Wrong wrong, ClockedGroup.Fault fault) {
    this.world = new World(seed);
    this.group = new ClockedGroup(world, machines, fault);
    this.wrong = wrong;
    this.promise = new NoSurprise(world);
  }

  void run() {
    create();
    for (int i = 0; i < RESTARTS; i++) {
      restart();
      correctClocks();
      send(true);
      if (world.chance(0.2)) {
        propose(TestCommands.confirmTime(), reply -> promise.confirmed());
      }
      pass(Duration.ofSeconds(10));
      pass(world.pick(List.of(Duration.ofMinutes(2), Duration.ofHours(2), Duration.ofHours(26))));
    }
    pass(Duration.ofDays(4));
    if (!storedMillis.isEmpty() || deleted == 0 || delivered == 0) {
      throw new AssertionError(
          "%d messages are left, %d were deleted, %d delays fired"
              .formatted(storedMillis.size(), deleted, delivered));
    }
  }

  private void create() {
    if (wrong == Wrong.ONE) {
      setOneClock();
    }
    group.machines.forEach(Machine::start);
    group.elect();
    for (int level = LevelRange.FIRST + 1; level <= LevelRange.NEWEST; level++) {
      propose(TestCommands.raiseLevel(level, "simulated"), reply -> {});
    }
    propose(
        TestCommands.createTopic("kept", TopicType.NORMAL, 1, RETENTION.toMillis()), reply -> {});
    propose(TestCommands.createTopic("timers", TopicType.DELAY, 1, 0), reply -> {});
    pass(Duration.ofSeconds(10));
    send(true);
    // A running leader's wrong clock must not pull log time along.
    pass(Duration.ofHours(3));
    correctClocks();
  }

  private void restart() {
    group.stopAll();
    Duration outage = world.pick(OUTAGES);
    world.pass(outage, Long.MAX_VALUE);
    boolean restored = world.chance(0.2);
    if (restored) {
      group.restore();
    }
    if (restored || outage.toHours() > 1) {
      promise.wasDown(outage);
    }
    var starting = new ArrayList<>(group.machines);
    if (wrong == Wrong.ALL) {
      long error = world.pick(ERRORS.subList(1, ERRORS.size())).toMillis();
      starting.forEach(machine -> machine.setClock(error));
      delays.removeIf(delay -> delay.dueMillis() <= now() + error + Duration.ofHours(1).toMillis());
    } else {
      setOneClock();
      if (world.chance(0.4)) {
        starting.remove(world.pick(starting));
      }
    }
    starting.forEach(Machine::start);
    group.elect();
    for (int i = 0; i < 3; i++) {
      send(false);
      pass(Duration.ofSeconds(world.between(1, 20)));
      if (world.chance(0.3)) {
        group.elect();
      }
    }
    group.machines.stream().filter(machine -> !machine.isUp()).forEach(Machine::start);
    pass(Duration.ofSeconds(10));
    if (wrong == Wrong.ONE) {
      send(true);
      pass(Duration.ofSeconds(10));
    }
  }

  private void setOneClock() {
    world
        .pick(group.machines)
        .setClock(world.pick(ERRORS).toMillis() * (world.chance(0.5) ? 1 : -1));
  }

  private void correctClocks() {
    group.machines.forEach(machine -> machine.setClock(0));
    pass(Duration.ofSeconds(2));
    delays.forEach(delay -> promise.stillPending(delay.dueMillis()));
  }

  /**
   * @param isRight whether a majority of right clocks is running
   */
  private void send(boolean isRight) {
    propose(batch(StateScript.run("kept", 0, 1)), reply -> storedMillis.add(now()));
    long delay = world.pick(DELAYS).toMillis();
    if (isRight) {
      // Any broker turns a relative delay into a time of day.
      sendDelayed(world.pick(group.running()).clockMillis() + delay, now() + delay);
    } else if (wrong == Wrong.ONE) {
      sendDelayed(now() + delay, now() + delay);
    }
  }

  private void sendDelayed(long deliverAtMillis, long dueMillis) {
    propose(
        batch(StateScript.held("timers", 0, 100, Placing.at(deliverAtMillis))),
        reply -> {
          Optional<HeldId> id =
              StateScript.expect(Reply.Stored.class, reply).held().stream()
                  .flatMap(Optional::stream)
                  .findFirst();
          id.ifPresentOrElse(
              held -> delays.add(new Delay(held, dueMillis)), () -> promise.delivered(dueMillis));
        });
  }

  private LogCommand batch(Run run) {
    return StateScript.batch("p" + ++sends, 1, run).command();
  }

  private void propose(LogCommand command, Consumer<Reply> applied) {
    group.propose(
        command,
        outcome -> {
          if (outcome instanceof ProposalOutcome.Applied done) {
            applied.accept(done.reply());
          }
        });
  }

  /** A long time passes in large steps, so that weeks take few events. */
  private void pass(Duration time) {
    long end = now() + time.toMillis();
    while (now() < end) {
      group.work();
      check();
      long left = end - now();
      world.pass(
          Duration.ofMillis(left > 30_000 ? Math.min(left / 2, 300_000) : 200), Long.MAX_VALUE);
    }
  }

  private void check() {
    group.view.topic("kept").ifPresent(topic -> checkDeleted(topic.id()));
    group.view.topic("timers").ifPresent(topic -> checkDelivered(topic.id()));
  }

  private void checkDeleted(long topicId) {
    long firstOffset = group.view.bounds(topicId, 0).firstOffset();
    for (long all = group.view.holes(topicId, 0).countOutside(0, firstOffset);
        deleted < all;
        deleted++) {
      promise.deleted(storedMillis.remove(), RETENTION);
    }
  }

  private void checkDelivered(long topicId) {
    for (Delay delay : List.copyOf(delays)) {
      if (group.view.held(topicId, delay.id()).isEmpty()) {
        promise.delivered(delay.dueMillis());
        delays.remove(delay);
        delivered++;
      }
    }
  }

  private long now() {
    return world.wallClock().toEpochMilli();
  }

  String lastSteps() {
    return String.join("\n", world.trace().last(100));
  }
}
