package io.keelmq.broker.replica.archive;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.rows.ArchiveRows.Retired;
import io.keelmq.v1.log.BackupHold;
import io.keelmq.v1.log.KeepObjects;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Applies the holds of backups at the leader. Owned by the archiver's thread. */
record Holds(Group group) {

  /**
   * Removes the holds that have ended. A hold counts until then, so a backup whose date is changed
   * at the last moment either keeps all its objects, or is refused.
   */
  void removeEnded() {
    boolean inherits = group.list().objectsOutside(group.folder()) > 0;
    for (BackupHold hold : all()) {
      boolean isOwn = hold.getFolder().startsWith(group.folder().clusterId() + "/");
      if (isOwn
          ? group.isOlder(hold.getSetMillis(), Duration.ofMillis(hold.getKeepMillis()))
          : !inherits) {
        group.apply(
            Commands.of(
                KeepObjects.newBuilder()
                    .setHold(hold.toBuilder().clearUntilMillis())
                    .setExpectedUntilMillis(hold.getUntilMillis())));
      }
    }
  }

  /**
   * Says of a retired object whether a backup needs it. Call this after the list was read: a hold
   * that begins later is for a backup without these objects.
   */
  Predicate<Retired> needed() {
    RangeSet<Long> versions = TreeRangeSet.create();
    on(group.folder())
        .forEach(hold -> versions.add(Range.closed(hold.getFromVersion(), hold.getToVersion())));
    return retired -> {
      long added = ObjectFolder.versionOf(retired.name()).orElse(0L);
      return added < retired.lastVersion()
          && versions.intersects(Range.closed(added + 1, retired.lastVersion()));
    };
  }

  Stream<BackupHold> on(ObjectFolder folder) {
    return all().stream().filter(hold -> hold.getFolder().equals(folder.path()));
  }

  /**
   * Until when the source keeps the inherited objects; 0 if that is not known. The rows of a backup
   * have its own hold, which was open while they were saved.
   */
  long inheritedUntilMillis() {
    List<BackupHold> open =
        all().stream().filter(hold -> hold.getToVersion() == Commands.OPEN_HOLD).toList();
    return group.list().objectsByFolder().keySet().stream()
        .filter(path -> !path.equals(group.folder().path()))
        .mapToLong(path ->
            open.stream()
                .filter(hold -> hold.getFolder().equals(path))
                .max(Comparator.comparingLong(BackupHold::getSetMillis))
                .map(BackupHold::getUntilMillis)
                .orElse(0L))
        .min()
        .orElse(0);
  }

  private List<BackupHold> all() {
    return group.state().archive().holds().all();
  }
}
