package io.keelmq.broker.state.rows;

import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.v1.log.BackupHold;
import io.keelmq.v1.log.KeepObjects;
import java.util.List;
import java.util.Optional;

/**
 * The holds of backups on the objects of the archive. The leader forgets no retired object that a
 * hold covers, and removes the holds that have ended. Thread-safe if its rows are.
 */
public record BackupHolds(TableReads tables) {

  private static final byte[] COUNT = Keys.prefix('h');

  public Optional<BackupHold> find(String folder, String backupId) {
    byte[] key = Keys.backupHold(folder, backupId);
    return tables.get(Table.META, key).map(row -> decode(key, row));
  }

  /** At most {@link Limits#MAX_BACKUP_HOLDS}. */
  public List<BackupHold> all() {
    byte[] prefix = Keys.prefix('H');
    return tables.range(Table.META, prefix, Keys.after(prefix), Limits.MAX_BACKUP_HOLDS).stream()
        .map(row -> decode(row.key(), row.value()))
        .toList();
  }

  public static Outcome change(Tables tables, LogEntryInfo entry, KeepObjects command) {
    BackupHold hold = command.getHold().toBuilder().setSetMillis(entry.timeMillis()).build();
    if (!ArchiveRows.isName(hold.getFolder()) || !ArchiveRows.isName(hold.getBackupId())) {
      return Outcome.rejected(Rejection.INVALID, "expected a folder and the id of a backup");
    }
    Optional<BackupHold> old = new BackupHolds(tables).find(hold.getFolder(), hold.getBackupId());
    if (command.hasExpectedUntilMillis()
        && old.filter(it -> it.getUntilMillis() == command.getExpectedUntilMillis()).isEmpty()) {
      return Outcome.rejected(
          Rejection.INVALID,
          "the hold of backup %s has changed or ended".formatted(hold.getBackupId()));
    }
    boolean stays = hold.getUntilMillis() != 0;
    int count = count(tables) - (old.isPresent() ? 1 : 0) + (stays ? 1 : 0);
    if (count > Limits.MAX_BACKUP_HOLDS) {
      return Outcome.rejected(
          Rejection.LIMIT_REACHED,
          "a broker group keeps objects for at most %s backups".formatted(Limits.MAX_BACKUP_HOLDS));
    }
    byte[] key = Keys.backupHold(hold.getFolder(), hold.getBackupId());
    if (stays) {
      tables.put(Table.META, key, encode(hold));
    } else {
      tables.delete(Table.META, key);
    }
    tables.put(Table.META, COUNT, new RowWriter(4).int32(count).done());
    return Outcome.of(new Reply.Done());
  }

  private static int count(TableReads tables) {
    return tables.get(Table.META, COUNT).map(row -> new RowReader(row).int32()).orElse(0);
  }

  private static byte[] encode(BackupHold hold) {
    return new RowWriter(40)
        .int64(hold.getFromVersion())
        .int64(hold.getToVersion())
        .int64(hold.getUntilMillis())
        .int64(hold.getKeepMillis())
        .int64(hold.getSetMillis())
        .done();
  }

  private static BackupHold decode(byte[] key, byte[] row) {
    var names = new RowReader(key).skip(1);
    var in = new RowReader(row);
    return BackupHold.newBuilder()
        .setFolder(names.text())
        .setBackupId(names.text())
        .setFromVersion(in.int64())
        .setToVersion(in.int64())
        .setUntilMillis(in.int64())
        .setKeepMillis(in.int64())
        .setSetMillis(in.int64())
        .build();
  }
}
