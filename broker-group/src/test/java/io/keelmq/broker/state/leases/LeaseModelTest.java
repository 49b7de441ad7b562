package io.keelmq.broker.state.leases;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.rows.LeaseKeys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.broker.state.testing.PassingTables;
import io.keelmq.testing.Seeds;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Goal: no sequence of commands makes a message get lost, be delivered to two consumers at once, be
 * counted wrongly or be delivered out of order. Method: {@link LeasePlay}, and faults injected into
 * the rows to verify that it detects them.
 */
class LeaseModelTest {

  private static final int STEPS = 2_500;

  static LongStream seeds() {
    return LongStream.of(Seeds.series(1, Seeds.rounds(1, 30)));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void doesWhatTheModelDoes(long seed) {
    var play = new LeasePlay(seed, tables -> tables);

    play.play(STEPS);

    for (String what :
        List.of(
            "leased",
            "redelivered",
            "ACK",
            "NACK",
            "EXTEND",
            "RELEASE",
            "DEAD_LETTER",
            "dead",
            "seek",
            "blocked",
            "settled nothing")) {
      assertTrue(play.happened.getOrDefault(what, 0) > 5, what + " in " + play.happened);
    }
    // A run usually has about ten deletions, but sometimes only a few.
    assertTrue(play.happened.getOrDefault("delete", 0) > 0, "delete in " + play.happened);
    assertEquals(play.script.tables.dump(), play.replay().dump(), "replayed");
    assertEquals(play.script.tables.dump(), play.replayFromSnapshot().dump(), "from a snapshot");
  }

  /** A store that loses some changes. */
  private record Losing(Tables tables, Predicate<Change> lost) implements PassingTables {

    record Change(boolean put, Table table, ByteBuffer key) {
      Change(boolean put, Table table, byte[] key) {
        this(put, table, ByteBuffer.wrap(key));
      }

      boolean isOfLeases(char letter) {
        return table == Table.LEASES && key.get(LeaseKeys.PREFIX_BYTES) == letter;
      }

      boolean isLeaseDeadline() {
        return table == Table.DEADLINES && key.remaining() == 45;
      }
    }

    @Override
    public void put(Table table, byte[] key, byte[] value) {
      if (!lost.test(new Change(true, table, key))) {
        tables.put(table, key, value);
      }
    }

    @Override
    public void delete(Table table, byte[] key) {
      if (!lost.test(new Change(false, table, key))) {
        tables.delete(table, key);
      }
    }
  }

  private void assertFound(Predicate<Losing.Change> fault) {
    var play = new LeasePlay(Seeds.one(1), tables -> new Losing(tables, fault));

    // Detected by a check, or by the state machine, which stops its replica when a row is missing.
    var found = assertThrows(Throwable.class, () -> play.play(STEPS));
    assertTrue(
        found instanceof AssertionError || found instanceof NoSuchElementException,
        found::toString);
  }

  @Test
  void findsMessageGroupsThatNobodyHolds() {
    assertFound(change -> change.put() && change.isOfLeases(LeaseKeys.MESSAGE_GROUP));
  }

  @Test
  void findsMessageGroupsThatAreHeldForEver() {
    assertFound(change -> !change.put() && change.isOfLeases(LeaseKeys.MESSAGE_GROUP));
  }

  @Test
  void findsLeasesThatNeverEnd() {
    assertFound(change -> change.put() && change.isLeaseDeadline());
  }

  @Test
  void findsDeadlinesOfNothing() {
    assertFound(change -> !change.put() && change.isLeaseDeadline());
  }

  @Test
  void findsBatchesThatDoNotGo() {
    assertFound(change -> !change.put() && change.isOfLeases(LeaseKeys.BATCH));
  }

  @Test
  void findsReadyBatchesThatNobodyWillFind() {
    assertFound(change -> change.put() && change.isOfLeases(LeaseKeys.READY));
  }

  @Test
  void findsBlockedMessagesThatAreLost() {
    assertFound(change -> change.put() && change.isOfLeases(LeaseKeys.BLOCKED));
  }

  @Test
  void findsACursorThatStandsStill() {
    boolean[] begun = {false};
    assertFound(change -> {
      boolean cursor = change.put() && change.isOfLeases(LeaseKeys.CURSOR);
      begun[0] |= change.put() && change.isOfLeases(LeaseKeys.BATCH);
      return cursor && begun[0];
    });
  }

  @Test
  void findsDeadLettersThatAreLost() {
    long[] lost = {0};
    assertFound(change -> {
      boolean letter = change.put() && change.table() == Table.RUNS && ++lost[0] > 3;
      return letter && lost[0] % 7 == 0;
    });
  }
}
