package io.keelmq.broker.state.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.rows.ArchiveRows;
import io.keelmq.broker.state.rows.BackupHolds;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.v1.log.BackupHold;
import io.keelmq.v1.log.KeepObjects;
import io.keelmq.v1.log.OwnerToken;
import io.keelmq.v1.log.RecordStore;
import io.keelmq.v1.log.StoreRecord;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The rows of the archive's store, and of the holds of backups. */
class StoreRowsTest {

  private final StateScript script = new StateScript().raised();
  private final ArchiveRows archive = new ArchiveRows(script.tables);

  @Test
  void aRecordIsStoredWholeAndOnlyAfterTheOneBefore() {
    StoreRecord first =
        StoreRecord.newBuilder()
            .setRevision(1)
            .setFolder("c/g0")
            .setMarker(-3)
            .setConfirmedIndex(4)
            .setConfirmedVersion(5)
            .setTokenMillis(6)
            .setContested(true)
            .addTokens(OwnerToken.newBuilder().setWriter(-7).setSequence(8))
            .build();

    assertEquals(new Reply.Done(), record(first.toBuilder()));
    assertInstanceOf(Reply.Rejected.class, record(first.toBuilder().setMarker(9)));
    assertInstanceOf(Reply.Rejected.class, record(first.toBuilder().setRevision(3)));
    assertInstanceOf(Reply.Rejected.class, record(first.toBuilder().setRevision(2).clearFolder()));

    assertEquals(first, archive.store());
  }

  @Test
  void aHoldThatHasEndedGetsNoNewDate() {
    assertEquals(new Reply.Done(), script.apply(Commands.of(keep("monday", 10))));
    assertEquals(
        new Reply.Done(), script.apply(Commands.of(keep("monday", 0).setExpectedUntilMillis(10))));

    assertInstanceOf(
        Reply.Rejected.class,
        script.apply(Commands.of(keep("monday", 20).setExpectedUntilMillis(10))));

    assertEquals(List.of(), archive.holds().all());
  }

  @Test
  void aHoldWithANewDateIsNotRemovedByALeaderThatKnowsTheOldOne() {
    script.apply(Commands.of(keep("monday", 10)));
    script.apply(Commands.of(keep("monday", 20).setExpectedUntilMillis(10)));

    assertInstanceOf(
        Reply.Rejected.class,
        script.apply(Commands.of(keep("monday", 0).setExpectedUntilMillis(10))));

    assertEquals(20, archive.holds().find("c/g0", "monday").orElseThrow().getUntilMillis());
  }

  @Test
  void theNumberOfHoldsIsLimited() {
    for (int backup = 0; backup < Limits.MAX_BACKUP_HOLDS; backup++) {
      BackupHolds.change(script.tables, new LogEntryInfo(1, 1, 1), keep("b" + backup, 10).build());
    }

    assertInstanceOf(Reply.Rejected.class, script.apply(Commands.of(keep("one-more", 10))));
    assertEquals(new Reply.Done(), script.apply(Commands.of(keep("b0", 20))));
    assertEquals(new Reply.Done(), script.apply(Commands.of(keep("b0", 0))));
    assertEquals(new Reply.Done(), script.apply(Commands.of(keep("one-more", 10))));
  }

  private Reply record(StoreRecord.Builder store) {
    return script.apply(Commands.of(RecordStore.newBuilder().setRecord(store)));
  }

  private static KeepObjects.Builder keep(String backup, long untilMillis) {
    return KeepObjects.newBuilder()
        .setHold(
            BackupHold.newBuilder()
                .setFolder("c/g0")
                .setBackupId(backup)
                .setUntilMillis(untilMillis));
  }
}
