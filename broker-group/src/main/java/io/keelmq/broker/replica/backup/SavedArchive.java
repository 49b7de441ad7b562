package io.keelmq.broker.replica.backup;

import io.keelmq.broker.replica.archive.ObjectFolder;
import io.keelmq.broker.replica.datadir.SnapshotFile;
import io.keelmq.broker.replica.retention.LiveBodies.Body;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.rows.ArchiveRows;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.common.BackupManifest;
import io.keelmq.common.BackupObjects.Needs;
import io.keelmq.v1.log.ArchivedObject;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The archive as the rows of a backup have it. An object is <i>used</i> if a row refers to it. It
 * is <i>needed</i> if it has a message of an existing topic that the backup's log lacks. Its memory
 * depends on the number of objects, and not on that of the rows. For one thread.
 */
final class SavedArchive {
  private static final int ROWS_PER_READ = 1_024;

  /** Keys begin with the id of a topic, which is not negative. */
  private static final byte[] END_OF_TABLE = {(byte) 0x80};

  /** Receives a body with the object that should have it. */
  interface Visitor {
    void visit(ArchivedObject object, Body body) throws IOException;
  }

  private final TableReads rows;
  private final BackupManifest manifest;
  private final StateView state;
  private final long firstLocalIndex;

  // By their first indexes.
  private final NavigableMap<Long, ArchivedObject> listed = new TreeMap<>();
  private final NavigableMap<Long, ArchivedObject> used = new TreeMap<>();
  private final NavigableMap<Long, ArchivedObject> needed = new TreeMap<>();

  private long neededMessages;

  // Rows come by topic.
  private long lastTopicId = -1;
  private boolean lastTopicExists;

  private SavedArchive(TableReads rows, BackupManifest manifest) {
    this.rows = rows;
    this.manifest = manifest;
    this.state = new StateView(rows);
    String log = SnapshotFile.LOG + "/";
    this.firstLocalIndex =
        manifest.files().stream()
            .map(BackupManifest.Entry::name)
            .filter(name -> name.startsWith(log))
            .mapToLong(name -> Long.parseLong(name, log.length(), name.indexOf('.'), 10))
            .min()
            .orElse(Long.MAX_VALUE);
  }

  /** Reads all rows that have bodies, if there is an object. */
  static SavedArchive read(TableReads rows, BackupManifest manifest) throws IOException {
    var archive = new SavedArchive(rows, manifest);
    for (ArchivedObject object : new ArchiveRows(rows).objects(0, Integer.MAX_VALUE)) {
      archive.listed.put(object.getFromIndex(), object);
    }
    archive.visitArchived(archive::count);
    return archive;
  }

  StateView state() {
    return state;
  }

  Collection<ArchivedObject> used() {
    return used.values();
  }

  List<ArchivedObject> unused() {
    return listed.values().stream()
        .filter(object -> !used.containsKey(object.getFromIndex()))
        .toList();
  }

  Collection<ArchivedObject> needed() {
    return needed.values();
  }

  boolean needs(ArchivedObject object) {
    return needed.containsKey(object.getFromIndex());
  }

  Needs needs() {
    var own = new ObjectFolder(manifest.clusterId(), manifest.brokerGroup());
    return new Needs(
        neededMessages,
        needed.size(),
        needed().stream().mapToLong(ArchivedObject::getStoredBytes).sum(),
        needed().stream().filter(Predicate.not(own::owns)).count());
  }

  /** Visits the bodies that only the archive has, by topic, queue and offset. */
  void visitNeeded(Visitor visitor) throws IOException {
    visitArchived((object, body) -> {
      if (isNeeded(body)) {
        visitor.visit(object, body);
      }
    });
  }

  private void count(ArchivedObject object, Body body) {
    used.put(object.getFromIndex(), object);
    if (isNeeded(body)) {
      needed.put(object.getFromIndex(), object);
      neededMessages += body.run().count();
    }
  }

  private boolean isNeeded(Body body) {
    if (body.topicId() != lastTopicId) {
      lastTopicId = body.topicId();
      lastTopicExists = state.topic(lastTopicId).isPresent();
    }
    return lastTopicExists && body.run().logIndex() < firstLocalIndex;
  }

  private void visitArchived(Visitor visitor) throws IOException {
    if (listed.isEmpty()) {
      return;
    }
    for (Table table : List.of(Table.RUNS, Table.HELD)) {
      for (var page = rows.range(table, new byte[0], END_OF_TABLE, ROWS_PER_READ);
          !page.isEmpty();
          page = rows.range(table, Keys.after(page.getLast().key()), END_OF_TABLE, ROWS_PER_READ)) {
        for (TableReads.Row row : page) {
          Body body = Body.of(table, row);
          var below = listed.floorEntry(body.run().logIndex());
          if (below != null && body.run().logIndex() < below.getValue().getToIndex()) {
            visitor.visit(below.getValue(), body);
          }
        }
      }
    }
  }
}
