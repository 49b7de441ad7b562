package io.keelmq.broker.replica.backup;

import io.keelmq.broker.archive.ArchiveException;
import io.keelmq.broker.archive.ObjectStore;
import io.keelmq.broker.replica.archive.ObjectFolder;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.rows.ArchiveRows;
import io.keelmq.broker.state.rows.BackupHolds;
import io.keelmq.broker.state.store.RocksTables;
import io.keelmq.common.BackupArchive;
import io.keelmq.common.BackupManifest;
import io.keelmq.common.BackupObjects.StoreAccess;
import io.keelmq.v1.log.ArchivedObject;
import io.keelmq.v1.log.ChangeArchive;
import io.keelmq.v1.log.KeepObjects;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Prepares the archive of a restored broker group. For one thread.
 *
 * <p>The objects that a backup contains go to the folder of the new cluster, and its rows get their
 * new names. Under their old names, a running source would delete them as leftovers, and the new
 * cluster would copy them once more.
 *
 * @param rows of the backup, which become those of the new cluster
 */
public record RestoredArchive(Path backup, BackupManifest manifest, RocksTables rows) {

  /**
   * Fails unless the operator has named the store for contained objects. That in the manifest is no
   * default, because the folder of a share that is not mounted would take them too.
   */
  public static void requireStore(BackupManifest manifest, StoreAccess access) throws IOException {
    if (manifest.containsObjects()) {
      if (!access.settings().containsKey(BackupArchive.URL)) {
        throw new IllegalArgumentException(
            "the backup contains objects of the archive: name the new cluster's store with --store archive.url=URL");
      }
      StoreSettings.of(manifest, access).open().close();
    }
  }

  /** The caller commits the rows. */
  public void prepare(String clusterId, StoreAccess access) throws IOException {
    manifest.archive().ifPresent(this::dateHold);
    if (manifest.containsObjects()) {
      try (ObjectStore copies = new ContainedObjects(backup).open();
          ObjectStore store = StoreSettings.of(manifest, access).open()) {
        upload(copies, store, new ObjectFolder(clusterId, manifest.brokerGroup()));
      }
    }
  }

  /**
   * The new cluster learns from the hold how long it can copy. The snapshot has the first date, and
   * the manifest the latest one.
   */
  private void dateHold(BackupArchive archive) {
    String folder = new ObjectFolder(manifest.clusterId(), manifest.brokerGroup()).path();
    new BackupHolds(rows)
        .find(folder, archive.holdId())
        .map(hold -> hold.toBuilder().setUntilMillis(archive.keptUntilMillis()))
        .ifPresent(hold ->
            require(
                BackupHolds.change(
                    rows, lastEntry(), KeepObjects.newBuilder().setHold(hold).build())));
  }

  private void upload(ObjectStore copies, ObjectStore store, ObjectFolder folder)
      throws IOException {
    SavedArchive archive = SavedArchive.read(rows.committed(), manifest);
    for (ArchivedObject object : archive.unused()) {
      change(ChangeArchive.newBuilder().addRetire(object.getFromIndex()));
    }
    for (ArchivedObject object : archive.used()) {
      // A missing one keeps its name, under which the source's store may still have it.
      if (Files.exists(backup.resolve(BackupManifest.OBJECTS).resolve(object.getName()))) {
        String name = folder.path() + object.getName().substring(object.getName().lastIndexOf('/'));
        ContainedObjects.copy(copies, object.getName(), store, name);
        if (store.size(name) != copies.size(object.getName())) {
          throw ArchiveException.damaged(name, "the store has not kept all its bytes");
        }
        change(ChangeArchive.newBuilder().setAdd(object.toBuilder().setName(name)));
      }
    }
  }

  private void change(ChangeArchive.Builder change) {
    change.setVersion(new ArchiveRows(rows).head().version());
    require(ArchiveRows.change(rows, lastEntry(), change.build()));
    rows.commitWithoutLog();
  }

  private LogEntryInfo lastEntry() {
    return new LogEntryInfo(
        manifest.index(), manifest.term(), new StateView(rows).applied().timeMillis());
  }

  private static void require(Outcome outcome) {
    if (!(outcome.reply() instanceof Reply.Done)) {
      throw new IllegalStateException(
          "the restored rows refuse a change of the archive: " + outcome.reply());
    }
  }
}
