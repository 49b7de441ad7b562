package io.keelmq.broker.state.rows;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.keelmq.broker.state.model.CheckSchedule;
import io.keelmq.broker.state.model.Checks;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.DeadLetterReason;
import io.keelmq.broker.state.model.Hole;
import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.RemovalStage;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.model.StateRecords.BrokerGroups;
import io.keelmq.broker.state.model.StateRecords.Source;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.model.TimerOptions;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.model.Unanswered;
import io.keelmq.broker.state.rows.Deadlines.Deadline;
import io.keelmq.broker.state.rows.Deadlines.Kind;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.OldestRows;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.testing.MapTables;
import io.keelmq.broker.state.testing.TestRuns;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Rows in existing stores: this version must read the bytes of older versions and write them
 * unchanged.
 */
class RowsTest {

  @ParameterizedTest
  @CsvSource({
    // The row of feature level 7: index, time, position, size and count.
    "EXPIRED, 5, ffffffffffffffff 0000000000000009 00000000 00000000 00000005",
    "LOST, 5, fffffffffffffffe 0000000000000009 00000000 0000000000000005",
    "GAP, 77309411328, fffffffffffffffd 0000000000000009 00000000 0000001200000000"
  })
  void theRowOfAHoleKeepsItsBytes(Hole.Kind kind, long size, String hex) {
    var hole = StateRecords.StoredRun.of(new Hole(kind, 3, 3 + size), 9);
    byte[] row = HexFormat.of().parseHex(hex.replace(" ", ""));

    assertArrayEquals(row, Rows.run(hole));
    assertEquals(hole, Rows.run(3, row));
  }

  private static byte[] hex(String bytes) {
    return HexFormat.of().parseHex(bytes.replace(" ", ""));
  }

  @Test
  void readsAndWritesGroupsOfBeforeThereWereSettings() {
    byte[] offset = hex("0000000000000007 01");
    var row = Rows.group(offset);

    assertEquals(7, row.id());
    assertEquals(ConsumerGroupSettings.of(ConsumptionKind.OFFSET), row.settings());
    assertArrayEquals(offset, Rows.group(row));
    assertEquals(
        ConsumerGroupSettings.of(ConsumptionKind.LEASE),
        Rows.group(hex("0000000000000007 02")).settings());
  }

  @Test
  void writesSettingsOfLeaseGroups() {
    byte[] bytes = hex("0000000000000007 02 01 00000003 01");
    var row = new Rows.GroupRow(7, new ConsumerGroupSettings(ConsumptionKind.LEASE, true, 3, true));

    assertArrayEquals(bytes, Rows.group(row));
    assertEquals(row, Rows.group(bytes));
  }

  @Test
  void writesRetryDelaysAfterTheFilterTime() {
    byte[] bytes =
        hex(
            "0000000000000007 02 01 00000003 01 00000000000927c0 00000000000003e8 0000000000001388");
    var row =
        new Rows.GroupRow(
            7,
            new ConsumerGroupSettings(
                ConsumptionKind.LEASE, true, 3, true, 600_000, List.of(1_000L, 5_000L)));

    assertArrayEquals(bytes, Rows.group(row));
    assertEquals(row, Rows.group(bytes));
  }

  @Test
  void readsAndWritesTopicsOfBeforeTheyCouldBeSpread() {
    byte[] narrow = hex("0000000000000007 02 00000003 0000000000000064");
    var topic = new Topic(7, "orders", TopicType.FIFO, 3, 100, 0, Optional.empty());
    assertEquals(topic, Rows.topic("orders", narrow));
    assertArrayEquals(narrow, Rows.topic(topic));

    byte[] limited = hex("0000000000000007 02 00000003 0000000000000064 0000000000000400");
    var small = new Topic(7, "orders", TopicType.FIFO, 3, 100, 1_024, Optional.empty());
    assertEquals(small, Rows.topic("orders", limited));
    assertArrayEquals(limited, Rows.topic(small));
  }

  @Test
  void writesHowATopicIsSpreadBehindItsOtherSettings() {
    byte[] bytes =
        hex(
            "0000000000000007 02 00000003 0000000000000064 0000000000000000"
                + "0000000000000009 02 02 0002 6730 0002 6731 03 01 02 00 02 01 00");
    var spread = new Spread(9, List.of("g0", "g1"), List.of(0, 1, -1), List.of(0, -1), 1);
    var topic = new Topic(7, "orders", TopicType.FIFO, 3, 100, 0, Optional.of(spread));

    assertArrayEquals(bytes, Rows.topic(topic));
    assertEquals(topic, Rows.topic("orders", bytes));
    var reply = new Reply.TopicSettings(topic);
    assertEquals(reply, Rows.reply(Rows.reply(reply)));
    var moves = new Spread.Moves(List.of(-1, -1, 0), List.of(1), 2, true);
    var moving =
        new Topic(
            7,
            "orders",
            TopicType.FIFO,
            3,
            100,
            0,
            Optional.of(
                new Spread(9, spread.groups(), List.of(0, 1, 1), List.of(-1, 1), 1, moves)));
    assertArrayEquals(
        hex(
            "0000000000000007 02 00000003 0000000000000064 0000000000000000"
                + "0000000000000009 02 02 0002 6730 0002 6731 03 01 02 02 02 00 02"
                + "03 00 00 01 01 02 03 01"),
        Rows.topic(moving));
    assertEquals(moving, Rows.topic("orders", Rows.topic(moving)));
    List<Integer> many = Collections.nCopies(1_024, 255);
    var wide = new Spread(1L << 40, List.of("g0"), many, Collections.nCopies(1_024, 1_023), -1);
    var large = new Topic(7, "orders", TopicType.FIFO, 1_024, 0, 5, Optional.of(wide));
    assertEquals(large, Rows.topic("orders", Rows.topic(large)));
  }

  @Test
  void rowsOfTheCatalogueStayAsTheyAre() {
    var tables = new MapTables();
    byte[] groups = hex("0001 0002 0002 6730 0002 6731");
    byte[] progress =
        hex("0000000000000001 0000000000000009 0000000000000003 0000000000000002 00000004");
    tables.put(Table.CATALOG, hex("42"), groups);
    tables.put(Table.CATALOG, hex("4b"), progress);

    var known = new BrokerGroups(List.of("g0", "g1"), 1, Map.of());
    assertEquals(known, CatalogueRows.groups(tables));
    assertArrayEquals(groups, CatalogueRows.groups(known));
    byte[] drained = hex("0001 0002 0002 6730 0002 6731 0001");
    assertArrayEquals(
        drained,
        CatalogueRows.groups(
            new BrokerGroups(known.names(), 1, Map.of("g1", RemovalStage.DRAINED))));
    var read = new CatalogueRows.Progress(1, 9, 3, 2, 4);
    assertEquals(read, CatalogueRows.progress(tables));
    assertArrayEquals(progress, CatalogueRows.progress(read));
    assertArrayEquals(hex("43 0000000000000009 02 0000000000000007"), Keys.change(9, 2, 7));
    assertArrayEquals(hex("63 02 0000000000000007"), Keys.lastChange(2, 7));
    assertArrayEquals(hex("44 0000000000000009 01 0000000000000007"), Keys.deletion(9, 1, 7));
    assertArrayEquals(hex("0002 6730"), CatalogueRows.deleted("g0"));
  }

  @Test
  void readsAndWritesRunsOfBeforeThereWereDeadLetters() {
    byte[] bytes = hex("0000000000000009 00000000000f4240 00000064 00000032 00000005");
    var run = TestRuns.plain(3, 5, 9, 100, 50, 1_000_000);

    assertEquals(run, Rows.run(3, bytes));
    assertArrayEquals(bytes, Rows.run(run));
  }

  @Test
  void writesAChecksumAfterTheMarkedCount() {
    byte[] ofRun =
        hex("0000000000000009 00000000000f4240 00000064 00000032 80000005 cafe0001 00000002");
    byte[] ofHeld =
        hex("00000001 80000005 cafe0001 00000032 0000000000000007 0000000000000008 00 00");
    var checksum = OptionalInt.of(0xcafe0001);
    var run = new StoredRun(3, 5, 9, 100, 50, 50, 1_000_000, 2, Optional.empty(), checksum);
    var held =
        new Rows.HeldRow(
            1,
            5,
            50,
            50,
            7,
            8,
            false,
            Checks.NONE,
            Optional.empty(),
            0,
            Optional.empty(),
            checksum,
            TimerOptions.NONE);

    assertArrayEquals(ofRun, Rows.run(run));
    assertEquals(run, Rows.run(3, ofRun));
    assertArrayEquals(ofHeld, Rows.held(held));
    assertEquals(held, Rows.held(ofHeld));
  }

  @Test
  void writesTheSavedBytesAfterTheChecksum() {
    byte[] row =
        hex("0000000000000009 0000000000000007 00000064 00000032 c0000005 00000001 00000010");
    var run = new StoredRun(3, 5, 9, 100, 66, 50, 7, 0, Optional.empty(), OptionalInt.of(1));

    assertArrayEquals(row, Rows.run(run));
    assertEquals(run, Rows.run(3, row));
  }

  @Test
  void writesDeadLettersBehindTheFieldsOfRuns() {
    byte[] bytes =
        hex(
            "0000000000000009 00000000000f4240 00000064 00000032 00000001"
                + "00000002 0000000000000004 00000001 000000000000000b");
    var letter = TestRuns.plain(3, 1, 9, 100, 50, 1_000_000, 2, Optional.of(new Source(4, 1, 11)));

    assertArrayEquals(bytes, Rows.run(letter));
    assertEquals(letter, Rows.run(3, bytes));
    var part = TestRuns.plain(3, 1, 9, 100, 50, 1_000_000, 2, Optional.empty());
    assertEquals(part, Rows.run(3, Rows.run(part)));
  }

  @Test
  void readsAndWritesDeadlinesOfBeforeThereWereLeases() {
    var tables = new MapTables();
    byte[] narrow = hex("00000000000f4240 01 0000000000000004 00000002");
    tables.put(Table.DEADLINES, narrow, new byte[0]);
    byte[] wide =
        hex(
            "00000000000f4241 05 0000000000000004 00000002"
                + "0000000000000006 00000001 0000000000000009 00000003");
    tables.put(Table.DEADLINES, wide, new byte[0]);

    var old = new Deadline(1_000_000, Kind.QUEUE_RETENTION, 4, 2);
    var lease = Deadline.ofLease(1_000_001, new Subscription(4, 6, 2), 1, new LeaseId(9, 3));
    assertEquals(List.of(old, lease), new Deadlines(tables).due(2_000_000, 9));

    var written = new MapTables();
    var deadlines = new Deadlines(written);
    deadlines.add(old);
    deadlines.add(lease);
    assertEquals(tables.dump(), written.dump());
  }

  @Test
  void rowsOfLeasesStayAsTheyAre() {
    var at = new Subscription(4, 6, 2);
    String prefix = "0000000000000004 0000000000000006 00000002";
    assertArrayEquals(hex(prefix + "43"), LeaseKeys.cursor(at));
    assertArrayEquals(
        hex(prefix + "4c 00000001 0000000000000009 00000003"),
        LeaseKeys.batch(at, 1, new LeaseId(9, 3)));
    assertArrayEquals(
        hex(prefix + "52 00000001 0000000000000005 0000000000000009 00000003"),
        LeaseKeys.ready(at, 1, 5, new LeaseId(9, 3)));
    assertArrayEquals(
        hex(prefix + "46 00000001 ffffffffffffffff"), LeaseKeys.messageGroup(at, 1, -1));
    assertArrayEquals(
        hex(prefix + "4b 00000001 ffffffffffffffff 0000000000000005"),
        LeaseKeys.blocked(at, 1, -1, 5));

    var batch =
        new LeaseBatch(
            new LeaseId(9, 3),
            LeaseBatch.State.LEASED,
            OffsetSet.of(300, 301, 305),
            2,
            -1,
            "c",
            "",
            1_000_000,
            Unanswered.NONE);
    byte[] row = hex("01 00000002 ffffffffffffffff 00000000000f4240 000163 0000 02 ac02 02 03 01");
    assertArrayEquals(row, LeaseRows.batch(batch));
    assertEquals(batch, LeaseRows.batch(batch.id(), row));
    LeaseBatch prefetched = batch.after(new Unanswered(3, false));
    row = hex("01 00000002 ffffffffffffffff 00000000000f4240 000163 0000 02 ac02 02 03 01 03 00");
    assertArrayEquals(row, LeaseRows.batch(prefetched));
    assertEquals(prefetched, LeaseRows.batch(batch.id(), row));
    var failure = new StateRecords.Failure(DeadLetterReason.CONSUMER_DIED, 2, "e");
    LeaseBatch pending = LeaseBatch.exhausted(batch.id(), OffsetSet.of(1), 2, failure, 5);
    row =
        hex(
            "03 00000002 0000000000000000 0000000000000005 0000 0000 01 01 01 00 01 00000002 000165 04");
    assertArrayEquals(row, LeaseRows.batch(pending));
    assertEquals(pending, LeaseRows.batch(batch.id(), row));
    var cursor = new StateRecords.Cursor(1, 306, 1, 3, 0, 0);
    assertEquals(cursor, LeaseRows.cursor(LeaseRows.cursor(cursor)));
  }

  @Test
  void oldestRowsAreThoseOfASearchFromTheBeginning() {
    var tables = new MapTables();
    var oldest = new OldestRows(tables, Table.DEDUP, Keys.prefix('n'));
    var random = new java.util.Random(4);
    for (int i = 0; i < 5_000; i++) {
      byte[] key = Keys.messageIdByAge(random.nextInt(50) + i / 50, 1, random.nextInt(5));
      if (random.nextBoolean()) {
        tables.put(Table.DEDUP, key, new byte[0]);
        oldest.added(key);
      } else {
        oldest.first(1).forEach(row -> tables.delete(Table.DEDUP, row.key()));
      }
      byte[] to = Keys.messageIdByAge(random.nextInt(60) + i / 50, 0, 0);
      assertEquals(
          tables.range(Table.DEDUP, Keys.prefix('n'), to, 2).stream()
              .map(row -> HexFormat.of().formatHex(row.key()))
              .toList(),
          oldest.below(to, 2).stream().map(row -> HexFormat.of().formatHex(row.key())).toList());
    }
  }

  @Test
  void aCommittedRowIsNotHalfWhateverItsChecksWere() {
    for (Checks checks : List.of(Checks.NONE.ask(), Checks.planned(new CheckSchedule(2_000, 3)))) {
      var half =
          new Rows.HeldRow(
              0,
              1,
              9,
              9,
              1,
              2,
              true,
              checks,
              Optional.empty(),
              0,
              Optional.empty(),
              OptionalInt.empty(),
              TimerOptions.NONE);

      assertEquals(half, Rows.held(Rows.held(half)));
      assertFalse(Rows.held(Rows.held(half.committedAt(3))).half());
    }
  }
}
