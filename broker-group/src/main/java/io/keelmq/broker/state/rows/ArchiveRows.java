package io.keelmq.broker.state.rows;

import io.keelmq.broker.state.model.Feature;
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
import io.keelmq.v1.log.ArchivedObject;
import io.keelmq.v1.log.ChangeArchive;
import io.keelmq.v1.log.StoreRecord;
import java.util.List;
import java.util.Optional;

/**
 * The list of the objects in a group's archive. No other decision of the state machine reads it:
 * the rows of archived messages keep their addresses. Thread-safe if its rows are.
 */
public record ArchiveRows(TableReads tables) {
  /**
   * @param version the number of changes
   * @param endIndex every body in an earlier entry is in an object, or no row refers to it
   */
  public record Head(long version, long endIndex) {}

  /**
   * An object that no row needs.
   *
   * @param sinceMillis in log time
   * @param lastVersion the last version of the archive that had it; -1 if it was retired below
   *     feature level 8
   */
  public record Retired(String name, long storedBytes, long sinceMillis, long lastVersion) {}

  public Head head() {
    return tables
        .get(Table.META, Keys.archive())
        .map(RowReader::new)
        .map(in -> new Head(in.int64(), in.int64()))
        .orElse(new Head(0, 0));
  }

  /** The object whose range has this entry. */
  public Optional<ArchivedObject> objectOf(long index) {
    return objects(index, 1).stream().filter(object -> object.getFromIndex() <= index).findFirst();
  }

  /** The objects that have this entry or later ones, in the order of their ranges. */
  public List<ArchivedObject> objects(long index, int limit) {
    byte[] end = Keys.archivedObject(Long.MAX_VALUE);
    return tables.range(Table.META, Keys.archivedObject(index + 1), end, limit).stream()
        .map(ArchiveRows::object)
        .toList();
  }

  public List<Retired> retired() {
    byte[] prefix = Keys.prefix('R');
    return tables.range(Table.META, prefix, Keys.after(prefix), Integer.MAX_VALUE).stream()
        .map(ArchiveRows::retired)
        .toList();
  }

  public StoreRecord store() {
    return StoreRow.read(tables);
  }

  public BackupHolds holds() {
    return new BackupHolds(tables);
  }

  public static Outcome change(Tables tables, LogEntryInfo entry, ChangeArchive command) {
    var rows = new ArchiveRows(tables);
    Head head = rows.head();
    Optional<String> flaw = rows.flaw(head, entry, command);
    if (flaw.isPresent()) {
      return Outcome.rejected(Rejection.INVALID, flaw.get());
    }

    command.getForgetList().forEach(name -> tables.delete(Table.META, Keys.retiredObject(name)));
    for (long fromIndex : command.getRetireList()) {
      rows.objectOf(fromIndex).ifPresent(object -> retire(tables, entry, head, object));
    }
    ArchivedObject added = command.getAdd();
    if (command.hasAdd()) {
      rows.objectOf(added.getFromIndex()).ifPresent(object -> retire(tables, entry, head, object));
      tables.put(Table.META, Keys.archivedObject(added.getToIndex()), row(added));
    }
    long endIndex = Math.max(head.endIndex(), added.getToIndex());
    tables.put(
        Table.META,
        Keys.archive(),
        new RowWriter(16).int64(head.version() + 1).int64(endIndex).done());
    return Outcome.of(new Reply.Done());
  }

  private Optional<String> flaw(Head head, LogEntryInfo entry, ChangeArchive command) {
    if (command.getVersion() != head.version()) {
      return Optional.of(
          "the archive has version %s, not %s".formatted(head.version(), command.getVersion()));
    }
    if (command.getRetireCount() + command.getForgetCount() > Limits.MAX_CHANGED_OBJECTS
        || !command.getForgetList().stream().allMatch(ArchiveRows::isName)
        || !command.getRetireList().stream().allMatch(at -> at >= 0 && at < head.endIndex())) {
      return Optional.of(
          "expected at most " + Limits.MAX_CHANGED_OBJECTS + " objects of the archive");
    }
    ArchivedObject added = command.getAdd();
    return !command.hasAdd() || (isName(added.getName()) && fits(head, entry, added))
        ? Optional.empty()
        : Optional.of(
            "entries %s to %s: expected a named object that begins at %s, or replaces another"
                .formatted(added.getFromIndex(), added.getToIndex(), head.endIndex()));
  }

  private boolean fits(Head head, LogEntryInfo entry, ArchivedObject added) {
    long from = added.getFromIndex();
    long to = added.getToIndex();
    if (from < 0 || from >= to || to > entry.index()) {
      return false;
    }
    return from == head.endIndex()
        || objectOf(from)
            .filter(old -> old.getFromIndex() == from && old.getToIndex() == to)
            .isPresent();
  }

  static boolean isName(String name) {
    return !name.isEmpty() && name.length() <= Limits.MAX_OBJECT_NAME_CHARS;
  }

  private static void retire(Tables tables, LogEntryInfo entry, Head head, ArchivedObject object) {
    var row = new RowWriter(24).int64(object.getStoredBytes()).int64(entry.timeMillis());
    if (FeatureLevels.allows(tables, Feature.BACKUP_HOLDS)) {
      row.int64(head.version());
    }
    tables.delete(Table.META, Keys.archivedObject(object.getToIndex()));
    tables.put(Table.META, Keys.retiredObject(object.getName()), row.done());
  }

  private static byte[] row(ArchivedObject object) {
    return new RowWriter(128)
        .int64(object.getFromIndex())
        .int64(object.getStoredBytes())
        .int64(object.getBodyBytes())
        .int32(object.getFooterBytes())
        .int32(object.getChecksum())
        .text(object.getName())
        .done();
  }

  private static ArchivedObject object(TableReads.Row row) {
    var in = new RowReader(row.value());
    return ArchivedObject.newBuilder()
        .setToIndex(new RowReader(row.key()).skip(1).int64())
        .setFromIndex(in.int64())
        .setStoredBytes(in.int64())
        .setBodyBytes(in.int64())
        .setFooterBytes(in.int32())
        .setChecksum(in.int32())
        .setName(in.text())
        .build();
  }

  private static Retired retired(TableReads.Row row) {
    var in = new RowReader(row.value());
    return new Retired(
        new RowReader(row.key()).skip(1).text(),
        in.int64(),
        in.int64(),
        in.hasMore() ? in.int64() : -1);
  }
}
