package io.keelmq.broker.state.topics;

import io.keelmq.broker.state.model.BodyAddress;
import io.keelmq.broker.state.model.HeldId;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.rows.Rows.HeldRow;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.v1.log.HeldKey;
import io.keelmq.v1.log.RelocateBodies;
import io.keelmq.v1.log.RelocatedBody;
import io.keelmq.v1.log.RunKey;
import java.util.List;
import java.util.Optional;

/**
 * Updates the addresses in rows when records that outlive their log segment have been copied. A row
 * is changed only if it contains the address that was copied from. Bodies that were already moved
 * or deleted are skipped, so repeated and late commands do no harm. What identifies a message never
 * changes: its offset, its queue, the id of a pending message, its times.
 *
 * <p>Owned by the apply thread.
 */
public record Relocations(Tables tables) {

  /**
   * @param positions of the copies, in bytes from the start of the entry
   */
  public Outcome apply(LogEntryInfo entry, RelocateBodies command, List<Integer> positions) {
    int rows =
        command.getBodiesList().stream()
            .mapToInt(body -> body.getRunsCount() + body.getHeldCount())
            .sum();
    if (rows > Limits.MAX_RELOCATED_ROWS) {
      return Outcome.rejected(
          Rejection.INVALID, rows + " rows: expected at most " + Limits.MAX_RELOCATED_ROWS);
    }
    for (int i = 0; i < command.getBodiesCount(); i++) {
      RelocatedBody body = command.getBodies(i);
      var to = new BodyAddress(entry.index(), positions.get(i));
      body.getRunsList().forEach(key -> moveRun(key, body, to));
      body.getHeldList().forEach(key -> moveHeld(key, body, to));
    }
    return Outcome.of(new Reply.Done());
  }

  private void moveRun(RunKey key, RelocatedBody body, BodyAddress to) {
    byte[] row = Keys.run(key.getTopicId(), key.getQueue(), key.getFirstOffset());
    Optional<StoredRun> found =
        tables.get(Table.RUNS, row).map(value -> Rows.run(key.getFirstOffset(), value));
    found
        .filter(
            run -> run.address().equals(from(body)) && run.storedBytes() == body.getRecordBytes())
        // A run in the same entry may still be extended.
        .filter(run -> run.logIndex() < to.logIndex())
        .ifPresent(run -> tables.put(Table.RUNS, row, Rows.run(run.movedTo(to))));
  }

  private void moveHeld(HeldKey key, RelocatedBody body, BodyAddress to) {
    HeldId id = HeldId.of(key.getHeld());
    Optional<HeldRow> found = HeldMessages.find(tables, key.getTopicId(), id);
    found
        .filter(
            row -> row.address(id).equals(from(body)) && row.storedBytes() == body.getRecordBytes())
        .ifPresent(row ->
            tables.put(Table.HELD, Keys.held(key.getTopicId(), id), Rows.held(row.movedTo(to))));
  }

  private static BodyAddress from(RelocatedBody body) {
    return new BodyAddress(body.getFromLogIndex(), body.getFromPosition());
  }
}
