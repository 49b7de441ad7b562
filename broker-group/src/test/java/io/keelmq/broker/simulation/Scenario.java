package io.keelmq.broker.simulation;

import io.keelmq.broker.simulation.cluster.Tampering;
import io.keelmq.broker.simulation.oracle.Promise;
import io.keelmq.broker.simulation.world.FaultRates;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * What may happen in a run, and what is checked. The seed decides the rest.
 *
 * @param omitsActions whether the seed may leave some out, which lets the others go further
 * @param rates the highest ones; the seed picks lower ones too
 */
record Scenario(
    Set<Action> actions,
    boolean omitsActions,
    FaultRates rates,
    Set<Habit> habits,
    Set<Promise> promises,
    Tampering tampering) {

  /** What applications do besides sending and consuming on streams. */
  enum Habit {
    /** Consumers return some deliveries. */
    RETURNS,
    /** Consumers of RocketMQ's SDKs take part. */
    POLLS,

    /** POP consumers of the Remoting protocol take part, and no group is FIFO. */
    POPS,

    /** All groups begin with consumers of the Remoting protocol. */
    REMOTING,

    /** Producers use the Remoting protocol, and do not wait for answers. */
    REMOTING_SENDS,
    /**
     * Consumers reach the broker groups of a topic seconds apart, and their group counts as started
     * with the first answer.
     */
    SLOW_CONNECTS,
    /** The first consumers join while no broker can call another one. */
    CUT_OFF_START,
    /** Producers leave the choice of the queue to the broker, although the topic may grow. */
    ANY_QUEUE_WHILE_GROWING
  }

  static Scenario everything() {
    return new Scenario(
        EnumSet.range(Action.SEND, Action.CRASH_BROKER),
        true,
        new FaultRates(0.01, 0.02, 0.05),
        EnumSet.of(Habit.RETURNS, Habit.POLLS),
        EnumSet.complementOf(EnumSet.of(Promise.ONE_LEASE)),
        Tampering.NONE);
  }

  /**
   * Leaders change under load, and refuse proposals. Clients and their connections are flawless.
   */
  static Scenario leaderChanges() {
    return new Scenario(
        EnumSet.of(
            Action.SEND, Action.JOIN, Action.HOLD_MESSAGE, Action.QUERY_LAG, Action.CHANGE_LEADER),
        false,
        new FaultRates(0, 0, 0.05),
        EnumSet.noneOf(Habit.class),
        EnumSet.allOf(Promise.class),
        Tampering.NONE);
  }

  /**
   * Dead letters arise in several broker groups while their retention changes, and nothing fails.
   */
  static Scenario deadLetters() {
    return new Scenario(
        EnumSet.of(
            Action.SEND,
            Action.DEAD_LETTER,
            Action.SET_RETENTION,
            Action.ADD_GROUP,
            Action.MOVE_TOPIC),
        false,
        FaultRates.NONE,
        EnumSet.noneOf(Habit.class),
        EnumSet.allOf(Promise.class),
        Tampering.NONE);
  }

  /** Topics change, and nothing fails: each broker group can learn of a start in another one. */
  static Scenario slowConnects() {
    return new Scenario(
        EnumSet.range(Action.SEND, Action.DRAIN_GROUP),
        false,
        FaultRates.NONE,
        EnumSet.of(Habit.SLOW_CONNECTS, Habit.POLLS),
        EnumSet.complementOf(EnumSet.of(Promise.ONE_LEASE)),
        Tampering.NONE);
  }

  /**
   * Consumer groups start while the broker groups cannot reach each other, and under all other
   * faults. The lag is incomplete until the groups have shared a start.
   */
  static Scenario cutOffStart() {
    return everything()
        .without(Action.QUERY_LAG)
        .with(Habit.SLOW_CONNECTS)
        .with(Habit.CUT_OFF_START);
  }

  /**
   * Remoting consumers under all faults. They get no answer to commits, so copies and the lag are
   * not judged.
   */
  static Scenario remoting() {
    return new Scenario(
        EnumSet.range(Action.SEND, Action.CONVERT),
        true,
        everything().rates(),
        EnumSet.of(Habit.REMOTING),
        EnumSet.of(
            Promise.STORED_ONCE,
            Promise.STORED_IN_ORDER,
            Promise.SENDS_END,
            Promise.MOVES_END,
            Promise.NOTHING_LOST),
        Tampering.NONE);
  }

  /**
   * POP consumers under all faults. A group starts with the answer of one broker group, so its lag
   * is judged only after the faults.
   */
  static Scenario pops() {
    return everything().without(Action.QUERY_LAG).with(Habit.POPS);
  }

  /** Remoting producers under all faults. */
  static Scenario remotingSends() {
    return everything()
        .with(Habit.REMOTING_SENDS)
        .checking(
            Promise.STORED_ONCE,
            Promise.STORED_IN_ORDER,
            Promise.TRUE_PLACES,
            Promise.SENDS_END,
            Promise.MOVES_END,
            Promise.NOTHING_LOST);
  }

  /** Retention and purges take messages from consumers under all faults. */
  static Scenario losses() {
    Set<Action> actions = EnumSet.copyOf(everything().actions());
    actions.addAll(List.of(Action.PURGE, Action.SHORTEN_RETENTION));
    return new Scenario(
        actions,
        true,
        everything().rates(),
        everything().habits(),
        EnumSet.of(Promise.STORED_ONCE, Promise.SENDS_END, Promise.MISSED_IS_COUNTED),
        Tampering.NONE);
  }

  /** The same with nearly all bodies in an archive, whose store is sometimes down. */
  Scenario archived() {
    Set<Action> more = EnumSet.of(Action.STOP_ARCHIVE);
    more.addAll(actions);
    return new Scenario(more, omitsActions, rates, habits, promises, tampering);
  }

  Scenario without(Action... omitted) {
    Set<Action> rest = EnumSet.copyOf(actions);
    List.of(omitted).forEach(rest::remove);
    return new Scenario(rest, omitsActions, rates, habits, promises, tampering);
  }

  Scenario with(Habit habit) {
    Set<Habit> more = EnumSet.of(habit);
    more.addAll(habits);
    return new Scenario(actions, omitsActions, rates, more, promises, tampering);
  }

  Scenario with(Tampering planted) {
    return new Scenario(actions, omitsActions, rates, habits, promises, planted);
  }

  /** The checks do not influence a run, so it stays the same up to its first violation. */
  Scenario checking(Promise... only) {
    return new Scenario(actions, omitsActions, rates, habits, Set.of(only), tampering);
  }
}
