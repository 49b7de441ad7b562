package io.keelmq.broker.state.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.rows.LeaseKeys;
import io.keelmq.broker.state.table.CachedReads;
import io.keelmq.broker.state.table.CachedRow;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RowCacheTest {

  private static final byte[] TOPIC = Keys.topic("t");

  private final RowCache rows = new RowCache(() -> 4 * RowCache.OVERHEAD_BYTES);

  @Test
  void aBatchRemovesOnlyItsRows() {
    byte[] queue = Keys.queue(1, 0);
    read(TOPIC, 1);
    read(queue, 1);
    var batch = new RowBatch();
    batch.delete(Table.CATALOG, queue);

    rows.change(batch, () -> assertEquals(2, read(queue, 2)));

    assertEquals(1, read(TOPIC, 2));
    assertEquals(3, read(queue, 3));
  }

  @Test
  void keepsThatARowIsAbsentButNoRuns() {
    byte[] run = Keys.run(1, 0, 0);
    byte[] start = LeaseKeys.startQueues(1, 2);
    rows.get(Table.LEASES, start, Optional::empty);
    rows.get(Table.RUNS, run, Optional::empty);

    assertEquals(Optional.empty(), rows.get(Table.LEASES, start).value());
    assertThrows(CachedReads.Miss.class, () -> rows.get(Table.RUNS, run));
  }

  @Test
  void startsAgainWhenItIsFull() {
    for (int queue = 0; queue < 4; queue++) {
      read(Keys.queue(1, queue), 1);
    }

    assertEquals(2, read(Keys.queue(1, 0), 2));
    assertEquals(1, read(Keys.queue(1, 3), 2));
  }

  @Test
  void isOffDuringAChange() {
    read(TOPIC, 1);

    rows.change(() -> {
      assertEquals(2, read(TOPIC, 2));
      assertEquals(3, read(TOPIC, 3));
    });

    assertEquals(4, read(TOPIC, 4));
  }

  @Test
  void aReadThatAChangeOvertakesIsNotKept() {
    rows.get(
        Table.CATALOG,
        TOPIC,
        () -> {
          rows.change(() -> {});
          return Optional.of(new byte[] {1});
        });

    assertEquals(2, read(TOPIC, 2));
  }

  @Test
  void aRowThatWasHandedOutIsOutdatedBeforeItChanges() {
    byte[] key = Keys.queue(1, 0);
    read(TOPIC, 1);
    read(key, 1);
    CachedRow topic = rows.get(Table.CATALOG, TOPIC);
    CachedRow queue = rows.get(Table.CATALOG, key);
    var batch = new RowBatch();
    batch.delete(Table.CATALOG, key);

    rows.change(batch, () -> assertFalse(queue.isCurrent()));
    assertTrue(topic.isCurrent());
    rows.change(() -> assertFalse(topic.isCurrent()));
  }

  @Test
  void aQueueThatIsReadReturnsWithItsNewestRunsUntilTheyChange() {
    var large = new RowCache(() -> Long.MAX_VALUE);
    large.get(Table.CATALOG, Keys.queue(1, 0), Optional::empty);
    var batch = new RowBatch();
    for (int queue = 0; queue < 2; queue++) {
      batch.put(Table.CATALOG, Keys.queue(1, queue), new byte[] {7});
      for (int offset = 0; offset <= RowCache.MAX_RUNS; offset++) {
        batch.put(Table.RUNS, Keys.run(1, queue, offset), new byte[] {8});
      }
    }

    large.change(batch, batch::clear);
    batch.delete(Table.RUNS, Keys.run(1, 0, 1));
    batch.put(Table.RUNS, Keys.run(1, 0, 2), new byte[] {9});
    large.change(batch, batch::clear);

    assertEquals(7, large.get(Table.CATALOG, Keys.queue(1, 0)).value().orElseThrow()[0]);
    assertEquals(8, large.get(Table.RUNS, Keys.run(1, 0, 3)).value().orElseThrow()[0]);
    for (byte[] gone :
        List.of(Keys.run(1, 0, 0), Keys.run(1, 0, 1), Keys.run(1, 0, 2), Keys.run(1, 1, 3))) {
      assertThrows(CachedReads.Miss.class, () -> large.get(Table.RUNS, gone));
    }
  }

  private int read(byte[] key, int inStore) {
    return rows.get(Table.CATALOG, key, () -> Optional.of(new byte[] {(byte) inStore}))
        .orElseThrow()[0];
  }
}
