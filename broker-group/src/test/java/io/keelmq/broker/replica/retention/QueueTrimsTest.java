package io.keelmq.broker.replica.retention;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads.Row;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.broker.state.testing.PassingTables;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.ArchivedObject;
import io.keelmq.v1.log.ChangeArchive;
import io.keelmq.v1.log.RunKey;
import io.keelmq.v1.log.Trim;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Trims reach every queue, and read about the rows that they delete. */
class QueueTrimsTest {

  @TempDir Path folder;

  private final StateScript script = new StateScript(Counting::new).raised();
  private LedgerStore replica;
  private QueueTrims trims;
  private long sequence;
  private int runsRead;
  private int catalogRead;

  private final class Counting implements PassingTables {
    private final Tables tables;

    Counting(Tables tables) {
      this.tables = tables;
    }

    @Override
    public Tables tables() {
      return tables;
    }

    @Override
    public List<Row> range(Table table, byte[] fromKey, byte[] toKey, int limit) {
      List<Row> rows = tables.range(table, fromKey, toKey, limit);
      runsRead += table == Table.RUNS ? rows.size() : 0;
      catalogRead += table == Table.CATALOG ? rows.size() : 0;
      return rows;
    }
  }

  @BeforeEach
  void open() {
    replica = new LedgerStore(folder.resolve("store"), script);
    trims = new QueueTrims(replica.ledger, new Counting(script.tables), script.view.changes());
  }

  @AfterEach
  void close() {
    replica.close();
  }

  /** Each message has 10 bytes and its own entry. */
  private void send(int queues, int messagesOfEach) {
    for (int i = 0; i < queues * messagesOfEach; i++) {
      script.apply(StateScript.batch("p", ++sequence, StateScript.run("t", i % queues, 1)));
    }
    replica.catchUp();
  }

  private void limit(long bytes) {
    script.apply(
        TestCommands.alterTopic(
            "t", OptionalInt.empty(), OptionalLong.empty(), OptionalLong.of(bytes)));
    trims.noteChanges();
  }

  private static List<Long> ends(List<Trim> found) {
    return found.stream().map(Trim::getToOffset).toList();
  }

  @Test
  void eachStepContinuesWithTheQueuesThatTheLastOneLeft() {
    int queues = Limits.MAX_TRIMS + 10;
    script.topic("t", queues);
    send(queues, 2);
    limit(10);
    var bySize = new HashSet<Integer>();
    var byDisk = new HashSet<Integer>();

    for (int step = 0; step < 2; step++) {
      trims.bySize().forEach(trim -> bySize.add(trim.getQueue()));
      trims.byDisk(script.log.size(), 0).forEach(trim -> byDisk.add(trim.getQueue()));
      send(1, 1);
      trims.noteChanges();
    }

    assertEquals(queues, bySize.size());
    assertEquals(queues, byDisk.size());
  }

  @Test
  void aSizeLimitPassesAnImportedRetry() {
    script.topic("t", 1);
    send(1, 5);
    script.apply(TestCommands.createConsumerGroup("g", ConsumptionKind.LEASE));
    script.apply(TestCommands.importOffsets("g", "t", List.of(TestCommands.queueOffset(0, 5))));
    script.apply(
        TestCommands.importRetries("g", "t", 0, List.of(TestCommands.importedRetry(2, 1, 0, 0))));

    limit(10);

    assertEquals(List.of(4L), ends(trims.bySize()));
  }

  @Test
  void aSizeLimitCostsWhatHasChanged() {
    script.topic("t", 1);
    send(1, 300);
    limit(3_000);
    assertEquals(List.of(), trims.bySize());
    trims.noteChanges();
    assertFalse(trims.hasUncheckedSizes());

    send(1, 3);
    trims.noteChanges();
    List<Trim> found = trims.bySize();
    script.apply(TestCommands.trimQueues(found));

    assertEquals(List.of(3L), ends(found));
    assertTrue(runsRead <= 20, runsRead + " rows");
  }

  @Test
  void aChangeOfOneTopicReadsNoOther() {
    script.topic("other", 1);
    script.topic("t", 1);
    send(1, 3);
    trims.noteChanges();
    catalogRead = 0;

    limit(10);

    assertEquals(List.of(2L), ends(trims.bySize()));
    assertEquals(0, catalogRead);
  }

  @Test
  void checksAllLimitsIfTheChangesAreUnknown() {
    script.topic("t", 1);
    limit(10);
    assertEquals(List.of(), trims.bySize());
    send(1, 3);
    script.view.changes().everythingChanges();

    trims.noteChanges();

    assertEquals(List.of(2L), ends(trims.bySize()));
  }

  @Test
  void aFullDiskCostsTheRowsOfTheOldestSegments() {
    script.topic("t", 1);
    long inThem = 29L - script.log.size();
    send(1, 300);

    assertEquals(List.of(inThem), ends(trims.byDisk(29, 0)));
    assertEquals(inThem, runsRead);
    assertEquals(List.of(), trims.byDisk(29, 1));
  }

  @Test
  void aFullDiskDeletesNoArchivedMessage() {
    script.topic("t", 2);
    send(2, 3);
    // The first message of queue 1 stays local, in front of two archived ones.
    StoredRun first = script.view.runs(1, 1, 0, 1).get(0);
    List<RunKey> row = List.of(TestCommands.runKey(1, 1, 0));
    script.apply(
        TestCommands.placedRelocation(
            List.of(TestCommands.copy(first.address(), 100, 10, row, List.of()))));
    var object = ArchivedObject.newBuilder().setName("a").setToIndex(script.log.size());
    object.setStoredBytes(70).setFooterBytes(30);
    StateScript.expect(
        Reply.Done.class, script.apply(Commands.of(ChangeArchive.newBuilder().setAdd(object))));
    send(2, 3);

    List<Trim> found = trims.byDisk(script.log.size(), 0);

    assertEquals(List.of(1), found.stream().map(Trim::getQueue).toList());
    assertEquals(List.of(1L), ends(found));
  }

  @Test
  void expiryCostsTheExpiredRows() {
    script.topic("t", 1, 60_000);
    send(1, 3);
    script.at(50_000);
    send(1, 300);

    script.at(70_000).apply(TestCommands.advanceTime());

    assertEquals(3, script.view.bounds(1, 0).firstOffset());
    assertTrue(runsRead <= 10, runsRead + " rows");
  }
}
