package io.keelmq.broker.replica.replication;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.machine.BrokerState;
import io.keelmq.broker.state.model.Applied;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.PlacedCommand;
import io.keelmq.broker.state.model.StateRecords.DigestAt;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.store.RocksTables;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowHash;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads.Row;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.server.Scheduler;
import io.keelmq.server.SystemScheduler;
import io.keelmq.testing.Progress;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RowSumsTest {

  private static final long MINUTE = RowSums.PERIOD_MILLIS;

  @TempDir Path folder;

  /** With this clock a reading takes no time, so no pause follows it. */
  private static Scheduler noTime() {
    return new SystemScheduler(InstantSource.system(), () -> 0);
  }

  private static Applied at(long millis) {
    return new Applied(millis, 1, millis, 0);
  }

  private static BrokerState withTopics(RocksTables store, int count) {
    var state = new BrokerState(store);
    for (int i = 1; i <= count; i++) {
      var entry = new LogEntryInfo(i, 1, i);
      state.apply(
          entry,
          Optional.empty(),
          new PlacedCommand(TestCommands.createTopic("t" + i, TopicType.NORMAL, 3, 0)));
      state.finish(entry);
    }
    store.commit();
    return state;
  }

  private static List<DigestAt> sumOf(RowSums sums, Applied applied) {
    long before = sums.taken();
    sums.advance(applied, applied, false);
    Progress.untilEquals(before + 1, sums::taken);
    return sums.sums();
  }

  @Test
  void theSameRowsHaveTheSameSumHoweverTheyLieInTheirFiles() {
    try (var one = RocksTables.open(folder.resolve("one"));
        var other = RocksTables.open(folder.resolve("other"))) {
      BrokerState state = withTopics(one, 3_000);
      withTopics(other, 1_000);
      other.flushAndWait();
      var rest = new BrokerState(other);
      for (int i = 1_001; i <= 3_000; i++) {
        var entry = new LogEntryInfo(i, 1, i);
        rest.apply(
            entry,
            Optional.empty(),
            new PlacedCommand(TestCommands.createTopic("t" + i, TopicType.NORMAL, 3, 0)));
        rest.finish(entry);
      }
      other.commit();

      var first = sumOf(new RowSums(one, "one", noTime()), state.applied());

      assertEquals(first, sumOf(new RowSums(other, "other", noTime()), state.applied()));
      assertEquals(3_000, first.get(0).index());
    }
  }

  @Test
  void showsARowThatTheStoreHasWrongAndNoEntryHasRead() {
    try (var store = RocksTables.open(folder.resolve("store"))) {
      Applied applied = withTopics(store, 5_000).applied();
      var sums = new RowSums(store, "n", noTime());
      long sound = sumOf(sums, applied).get(0).digest();
      for (Table table : Table.values()) {
        List<Row> rows = store.range(table, new byte[] {0}, new byte[] {(byte) 0xff}, 20_000);
        if (rows.isEmpty()) {
          continue;
        }
        Row last = rows.getLast();
        byte[] flipped = last.value().clone();
        flipped[flipped.length - 1] ^= 1;
        store.put(table, last.key(), flipped);
        store.commit();

        var found = sumOf(sums, applied);

        assertNotEquals(sound, found.getLast().digest(), table.name());
        store.put(table, last.key(), last.value());
        store.commit();
        found = sumOf(sums, applied);
        assertEquals(sound, found.getLast().digest(), table.name());
      }
      assertEquals(5, sums.taken(), "of META and CATALOG");
    }
  }

  @Test
  void howManyDigestsAreKeptIsNoPartOfIt() {
    try (var store = RocksTables.open(folder.resolve("store"))) {
      Applied applied = withTopics(store, 2_100).applied();
      var sums = new RowSums(store, "n", noTime());
      long sound = sumOf(sums, applied).get(0).digest();
      List<Row> kept = store.range(Table.META, new byte[] {'D'}, new byte[] {'E'}, 10);
      assertEquals(2, kept.size());
      kept.forEach(row -> store.delete(Table.META, row.key()));
      store.commit();

      assertEquals(sound, sumOf(sums, applied).get(1).digest());
    }
  }

  @Test
  void rowsThatComeLaterAreNoPartOfIt() {
    try (var store = RocksTables.open(folder.resolve("store"))) {
      Applied applied = withTopics(store, 100).applied();
      var sums = new RowSums(store, "n", noTime());
      long sound = sumOf(sums, applied).get(0).digest();

      sums.advance(applied, applied, false);
      store.put(Table.CATALOG, new byte[] {'Z'}, new byte[] {1});
      store.commit();

      Progress.untilEquals(2, sums::taken);
      assertEquals(sound, sums.sums().get(1).digest());
    }
  }

  @Test
  void rowsThatAreReplacedHaveNoSumAnyMore() {
    try (var store = RocksTables.open(folder.resolve("store"))) {
      Applied applied = withTopics(store, 20_000).applied();
      store.checkpoint(folder.resolve("checkpoint"));
      var sums = new RowSums(store, "n", noTime());
      sumOf(sums, applied);

      sums.advance(applied, applied, false);
      sums.clear();
      store.restore(folder.resolve("checkpoint"));

      Progress.untilTrue(() -> sums.isDue(at(MINUTE - 1), at(64 * MINUTE)), sums::taken);
      assertEquals(List.of(), sums.sums());
      assertEquals(1, sumOf(sums, applied).size());
    }
  }

  @Test
  void aReadingOfRowsThatWereReplacedSinceCountsForNothing() {
    try (var store = RocksTables.open(folder.resolve("store"))) {
      Applied applied = withTopics(store, 20_000).applied();
      var sums = new RowSums(store, "n", noTime());

      sums.advance(applied, applied, false);
      sums.clear();

      Progress.untilTrue(() -> sums.isDue(at(MINUTE - 1), at(64 * MINUTE)), sums::taken);
      assertEquals(1, sums.taken(), "it came to its end");
      assertEquals(List.of(), sums.sums());
    }
  }

  @Test
  void keepsTheLastFew() {
    try (var store = RocksTables.open(folder.resolve("store"))) {
      withTopics(store, 1);
      var sums = new RowSums(store, "n", noTime());
      for (int i = 1; i <= RowSums.KEPT + 3; i++) {
        sumOf(sums, at(i));
      }

      assertEquals(RowSums.KEPT, sums.sums().size());
      assertEquals(4, sums.sums().get(0).index());
    }
  }

  @Test
  void whoNeedsLongTakesEachSecondMinuteOrFourthOrEighth() {
    try (var store = RocksTables.open(folder.resolve("store"))) {
      withTopics(store, 1);
      var now = new AtomicLong();
      // Each table takes two seconds.
      var sums =
          new RowSums(
              store,
              "n",
              new SystemScheduler(InstantSource.system(), () -> now.getAndAdd(SECONDS.toNanos(1))));
      assertTrue(sums.isDue(at(MINUTE - 1), at(MINUTE)));
      assertFalse(sums.isDue(at(MINUTE), at(2 * MINUTE - 1)));

      sumOf(sums, at(MINUTE));
      Progress.until(sums::lastMillis, found -> found > 0);

      assertFalse(sums.isDue(at(4 * MINUTE - 1), at(4 * MINUTE)), "it has to rest");
      now.addAndGet(SECONDS.toNanos(3_600));
      assertTrue(sums.lastMillis() > 7_500 && sums.lastMillis() <= 15_000, "" + sums.lastMillis());
      assertFalse(sums.isDue(at(MINUTE - 1), at(MINUTE)));
      assertFalse(sums.isDue(at(2 * MINUTE - 1), at(2 * MINUTE)));
      Progress.untilTrue(() -> sums.isDue(at(4 * MINUTE - 1), at(4 * MINUTE)), sums::taken);
      assertTrue(sums.isDue(at(3 * MINUTE), at(64 * MINUTE)), "a minute without entries");
    }
  }

  /** Applies the first entry of each of these minutes, and waits for its step. */
  private static void minutes(RowSums sums, int from, int to) {
    for (int minute = from; minute <= to; minute++) {
      Applied before = at(minute * MINUTE - 1);
      if (sums.isDue(before, at(minute * MINUTE))) {
        sums.advance(before, at(minute * MINUTE), true);
        Progress.untilEquals(0, sums::openSteps);
      }
    }
  }

  private RocksTables with35Rows() {
    var store = RocksTables.open(folder.resolve("store"));
    for (byte key = 0; key < 35; key++) {
      store.put(Table.RUNS, new byte[] {key}, new byte[1]);
    }
    store.commit();
    return store;
  }

  @Test
  void readsABoundedNumberOfRowsEachMinuteAndMissesNone() {
    try (var store = with35Rows()) {
      var sound = new RowSums(store, "n", noTime(), 10);
      minutes(sound, 4, 6);
      assertEquals(0, sound.taken());
      minutes(sound, 7, 7);
      assertEquals(4 * MINUTE, sound.sums().get(0).index());

      for (byte key : new byte[] {0, 9, 10, 34}) {
        store.put(Table.RUNS, new byte[] {key}, new byte[] {1});
        store.commit();
        var wrong = new RowSums(store, "n", noTime(), 10);
        minutes(wrong, 4, 7);
        assertNotEquals(sound.sums().get(0).digest(), wrong.sums().get(0).digest());
        store.put(Table.RUNS, new byte[] {key}, new byte[1]);
      }
    }
  }

  @Test
  void replicasBeginTogetherWheneverTheyStarted() {
    try (var store = with35Rows()) {
      var first = new RowSums(store, "n", noTime(), 10);
      minutes(first, 4, 11);
      store.put(Table.META, Keys.digest(1), new byte[1]);
      store.commit();

      for (int start = 5; start <= 8; start++) {
        var later = new RowSums(store, "n", noTime(), 10);
        minutes(later, start, 11);
        assertEquals(first.sums().subList(1, 2), later.sums());
      }
    }
  }

  @Test
  void endsAlthoughAQueueGrowsFasterThanItReads() {
    try (var store = RocksTables.open(folder.resolve("store"))) {
      var sums = new RowSums(store, "n", noTime(), 10);

      for (int minute = 4; minute <= 7; minute++) {
        for (int i = 0; i < 35; i++) {
          store.put(Table.RUNS, Keys.run(1, 0, minute * 35L + i), new byte[1]);
        }
        store.commit();
        minutes(sums, minute, minute);
      }

      assertEquals(1, sums.taken());
    }
  }

  private static List<DigestAt> afterRestart(RocksTables store, String node, int minute) {
    var sums = new RowSums(store, node, noTime(), 10);
    sums.resume(at(minute * MINUTE + 1));
    minutes(sums, minute + 1, minute + 2);
    return sums.sums();
  }

  @Test
  void continuesAfterARestartAndGetsTheSumOfTheOthers() {
    DigestAt expected;
    try (var store = with35Rows()) {
      var sums = new RowSums(store, "n", noTime(), 10);
      minutes(sums, 8, 9);
      store.flushAndWait();
      minutes(sums, 10, 11);
      expected = sums.sums().get(0);
    }

    try (var store = RocksTables.open(folder.resolve("store"))) {
      assertEquals(List.of(expected), afterRestart(store, "n", 9));
    }
  }

  @Test
  void doesNotContinueAfterAMissedStepOrFromTheSnapshotOfAnotherNode() {
    try (var store = with35Rows()) {
      minutes(new RowSums(store, "n", noTime(), 10), 8, 9);
      assertEquals(List.of(), afterRestart(store, "n", 10));

      minutes(new RowSums(store, "n", noTime(), 10), 8, 9);
      assertEquals(List.of(), afterRestart(store, "other", 9));
    }
  }

  @Test
  void readsAPositionOfVersion1AndIgnoresOtherVersions() {
    byte[] row =
        HexFormat.of()
            .parseHex(
                "0100016e0000000000000009" // version, node, minute
                    + "000000000000002a000000000000000803" // first index, first minute, rank
                    // backward, hash, count, table, key
                    + "0100000000000000070000000000000014020e");
    var expected = new RowHash(7);
    for (byte key = 14; key >= 0; key--) {
      if (key % 10 == 4) {
        expected.addDigest(0);
      }
      expected.add(Table.RUNS, new byte[] {key}, new byte[1]);
    }
    try (var store = with35Rows()) {
      store.local().write(List.of(new Row(Keys.prefix('Z'), row)), false);
      assertEquals(List.of(new DigestAt(42, expected.value())), afterRestart(store, "n", 9));

      row[0] = 2;
      store.local().write(List.of(new Row(Keys.prefix('Z'), row)), false);
      assertEquals(List.of(), afterRestart(store, "n", 9));
    }
  }

  @Test
  void readsAllRowsAtOnceBelowTheLevelOfSteps() {
    try (var store = with35Rows()) {
      var ascending = new RowHash();
      for (byte key = 0; key < 35; key++) {
        ascending.add(Table.RUNS, new byte[] {key}, new byte[1]);
      }

      assertEquals(
          List.of(new DigestAt(MINUTE, ascending.value())),
          sumOf(new RowSums(store, "n", noTime(), 10), at(MINUTE)));
    }
  }
}
