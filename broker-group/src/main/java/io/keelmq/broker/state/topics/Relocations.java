package io.keelmq.broker.state.topics;

import io.keelmq.broker.state.model.BodyAddress;
import io.keelmq.broker.state.model.Command;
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
import java.util.Optional;

/**
 * Updates the addresses in rows when records that outlive their log segment have been copied. A row
 * is changed only if it contains the address that was copied from. Bodies that were already moved
 * or deleted are skipped, so repeated and late commands do no harm. What identifies a message never
 * changes: its offset, its queue, the id of a pending message, its times.
 *
 * <p>Owned by the apply thread.
 */
public final class Relocations {

  private final Tables tables;

  public Relocations(Tables tables) {
    this.tables = tables;
  }

  public Outcome apply(LogEntryInfo entry, Command.RelocateBodies command) {
    int rows = command.bodies().stream().mapToInt(Command.Body::rows).sum();
    if (rows > Limits.MAX_RELOCATED_ROWS) {
      return Outcome.rejected(
          Rejection.INVALID, rows + " rows: expected at most " + Limits.MAX_RELOCATED_ROWS);
    }
    for (Command.Body body : command.bodies()) {
      var to = new BodyAddress(entry.index(), body.position());
      body.runs().forEach(key -> moveRun(key, body, to));
      body.held().forEach(key -> moveHeld(key, body, to));
    }
    return Outcome.of(new Reply.Done());
  }

  private void moveRun(Command.RunKey key, Command.Body body, BodyAddress to) {
    byte[] row = Keys.run(key.topicId(), key.queue(), key.firstOffset());
    Optional<StoredRun> found =
        tables.get(Table.RUNS, row).map(value -> Rows.run(key.firstOffset(), value));
    found
        .filter(run -> run.address().equals(body.from()) && run.storedBytes() == body.bytes())
        // A run in the same entry may still be extended.
        .filter(run -> run.logIndex() < to.logIndex())
        .ifPresent(run -> tables.put(Table.RUNS, row, Rows.run(run.movedTo(to))));
  }

  private void moveHeld(Command.HeldKey key, Command.Body body, BodyAddress to) {
    Optional<HeldRow> found = HeldMessages.find(tables, key.topicId(), key.held());
    found
        .filter(
            row -> row.address(key.held()).equals(body.from()) && row.storedBytes() == body.bytes())
        .ifPresent(
            row ->
                tables.put(
                    Table.HELD, Keys.held(key.topicId(), key.held()), Rows.held(row.movedTo(to))));
  }
}
