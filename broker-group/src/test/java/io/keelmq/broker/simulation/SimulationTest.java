package io.keelmq.broker.simulation;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.simulation.cluster.Cluster;
import io.keelmq.broker.simulation.oracle.Promise;
import io.keelmq.testing.Seeds;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: applications see the same with several broker groups as with one, whatever fails.
 *
 * <p>Method: each seed plays one {@link Simulation}, in which the model of one group checks every
 * event.
 */
class SimulationTest {

  // The build plays the seeds from 1 up to these.
  static final int MANY_SEEDS = 20;
  static final int FEW_SEEDS = 4;

  static LongStream manySeeds() {
    return LongStream.of(Seeds.series(1, Seeds.rounds(MANY_SEEDS, 3_000)));
  }

  static LongStream fewSeeds() {
    return LongStream.of(Seeds.series(1, Seeds.rounds(FEW_SEEDS, 300)));
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("manySeeds")
  void keepsPromisesUnderAllFaults(long seed) {
    Runs.pass(Scenario.everything(), seed, "keepsPromisesUnderAllFaults");
  }

  /** Further seeds that have found a fault. */
  @ParameterizedTest(name = "seed {0}")
  @ValueSource(longs = {25, 48, 40140191302L, 656043998812L, 652109078609L})
  void keepsPromisesWithSeedsThatOnceFailed(long seed) {
    Runs.pass(Scenario.everything(), seed, "keepsPromisesUnderAllFaults");
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("fewSeeds")
  @ValueSource(longs = 780717221183L)
  void keepsLeasesWhileLeadersChange(long seed) {
    Runs.pass(Scenario.leaderChanges(), seed, "keepsLeasesWhileLeadersChange");
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("fewSeeds")
  void startsOnceInAllBrokerGroups(long seed) {
    Runs.pass(Scenario.slowConnects(), seed, "startsOnceInAllBrokerGroups");
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("fewSeeds")
  void sharesTheRetentionOfDeadLetters(long seed) {
    Runs.pass(Scenario.deadLetters(), seed, "sharesTheRetentionOfDeadLetters");
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("fewSeeds")
  @ValueSource(longs = 656862748092L)
  void keepsPromisesWithAnArchive(long seed) {
    for (var scenario : List.of(Scenario.everything(), Scenario.remoting(), Scenario.pops())) {
      Simulation run = Runs.pass(scenario.archived(), seed, "keepsPromisesWithAnArchive");
      assertTrue(run.cluster().archive().bodiesRead() > 0);
    }
  }

  /** The first seed has found a second copy. */
  static LongStream growthSeeds() {
    return LongStream.of(Seeds.series(30, Seeds.rounds(FEW_SEEDS, 300)));
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("growthSeeds")
  @ValueSource(longs = {568668159786L, 1026318795792L, 1026318795954L, 780717221212L})
  void storesASendOnceWhileItsTopicGrows(long seed) {
    Runs.pass(
        Scenario.everything().with(Scenario.Habit.ANY_QUEUE_WHILE_GROWING),
        seed,
        "storesASendOnceWhileItsTopicGrows");
  }

  /** The first two seeds have found skipped messages. */
  static LongStream cutOffSeeds() {
    return LongStream.of(Seeds.series(19, Seeds.rounds(2, 300)));
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("cutOffSeeds")
  @ValueSource(longs = 341306720474L)
  void skipsNothingIfBrokerGroupsAreCutOffAtTheStart(long seed) {
    Runs.pass(Scenario.cutOffStart(), seed, "skipsNothingIfBrokerGroupsAreCutOffAtTheStart");
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("manySeeds")
  @ValueSource(
      longs = {
        568668159766L,
        40140191520L,
        40140193213L,
        40140193429L,
        383019510663L,
        829080160083L
      })
  void remotingConsumersMissNothing(long seed) {
    Runs.pass(Scenario.remoting(), seed, "remotingConsumersMissNothing");
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("manySeeds")
  @ValueSource(longs = 656862749026L)
  void remotingSendsAreStoredOnceAndInOrder(long seed) {
    Runs.pass(Scenario.remotingSends(), seed, "remotingSendsAreStoredOnceAndInOrder");
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("fewSeeds")
  void popConsumersShareGroupsUnderAllFaults(long seed) {
    Runs.pass(Scenario.pops(), seed, "popConsumersShareGroupsUnderAllFaults");
  }

  /** Starting at the first message would miss nothing either. */
  @ParameterizedTest(name = "seed {0}")
  @MethodSource("fewSeeds")
  @ValueSource(longs = {520405695728L, 829080159755L})
  void remotingConsumersStartOnce(long seed) {
    Runs.pass(
        Scenario.remoting()
            .without(Action.GROW_TOPIC, Action.MOVE_TOPIC, Action.DRAIN_GROUP, Action.CONVERT)
            .checking(Promise.NOTHING_BEFORE_START, Promise.NOTHING_LOST, Promise.TRUE_PLACES),
        seed,
        "remotingConsumersStartOnce");
  }

  /** Otherwise the faults have no effect, and the runs prove nothing. */
  @Test
  void leaderChangesHitStreamsAtWork() {
    Cluster cluster =
        Runs.pass(Scenario.leaderChanges(), 2, "keepsLeasesWhileLeadersChange").cluster();

    assertTrue(cluster.leaderChanges() > 3, "leader changes");
    assertTrue(cluster.count(stats -> stats.forwards.sum()) > 3, "calls that followers forwarded");
    assertTrue(cluster.count(stats -> stats.earlyGrants.sum()) > 3, "grants with their sends");
    assertTrue(
        cluster.count(stats -> stats.republished.sum()) > 0,
        "batches that brokers published again");
    assertTrue(
        cluster.count(stats -> stats.reopenedConsumers.sum()) > 0,
        "streams that brokers opened again");
  }
}
