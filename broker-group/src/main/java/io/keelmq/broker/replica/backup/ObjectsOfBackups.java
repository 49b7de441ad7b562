package io.keelmq.broker.replica.backup;

import io.keelmq.broker.ReplicaVersion;
import io.keelmq.broker.archive.ObjectStore;
import io.keelmq.broker.replica.datadir.SnapshotFile;
import io.keelmq.broker.replica.datadir.UnsupportedLevelException;
import io.keelmq.broker.replica.snapshot.SnapshotInfo;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.Features;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.store.ReadOnlyRows;
import io.keelmq.broker.state.store.StoreException;
import io.keelmq.common.BackupManifest;
import io.keelmq.common.BackupObjects;
import io.keelmq.v1.Loss;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongConsumer;

/** Opens the rows of a backup for each call of the command line. Stateless. */
public final class ObjectsOfBackups implements BackupObjects {

  /** What a tool names as its version when it refuses data of a newer one. */
  public static final ReplicaVersion VERSION =
      new ReplicaVersion("of this tool", LevelRange.OF_THIS_VERSION);

  private interface Use<T> {
    T of(SavedArchive archive) throws IOException;
  }

  @Override
  public Needs needs(Path backup, BackupManifest manifest) throws IOException {
    return read(backup, manifest, SavedArchive::needs).orElse(Needs.NOTHING);
  }

  @Override
  public Report check(
      Path backup,
      BackupManifest manifest,
      List<String> flaws,
      StoreAccess store,
      boolean isQuick,
      LongConsumer checked)
      throws IOException {
    StoreSettings settings = StoreSettings.of(manifest, store);
    Use<Report> check =
        manifest.containsObjects()
            ? archive ->
                new BackupCheck(archive, !flaws.isEmpty(), _ -> {})
                    .run(manifest, new ContainedObjects(backup)::open, true)
            : archive ->
                new BackupCheck(archive, !isQuick, checked).run(manifest, settings::open, false);
    return read(backup, manifest, check)
        .orElse(
            new Report(
                manifest,
                Needs.NOTHING,
                0,
                Optional.empty(),
                List.of(),
                Loss.getDefaultInstance()));
  }

  @Override
  public void requireSettings(Map<String, String> location, StoreAccess store) throws IOException {
    StoreSettings.of(location, store).open().close();
  }

  @Override
  public List<BackupManifest.Entry> include(
      Path backup, BackupManifest manifest, Optional<Path> base, StoreAccess store)
      throws IOException {
    try (ObjectStore opened = StoreSettings.of(manifest, store).open()) {
      return read(
              backup, manifest, archive -> new ContainedObjects(backup).fill(archive, opened, base))
          .orElse(List.of());
    }
  }

  /** Empty if the backup has no rows, or a feature level without an archive. */
  private static <T> Optional<T> read(Path backup, BackupManifest manifest, Use<T> use)
      throws IOException {
    if (manifest.files().stream()
        .noneMatch(file -> file.name().startsWith(SnapshotFile.ROWS + "/"))) {
      return Optional.empty();
    }
    Features features = SnapshotInfo.read(backup.resolve(SnapshotFile.ABOUT)).features();
    if (features.level() < Feature.ARCHIVE.level()) {
      return Optional.empty();
    }
    try {
      UnsupportedLevelException.require(VERSION, features, "the backup " + backup);
      try (var saved = ReadOnlyRows.open(backup.resolve(SnapshotFile.ROWS))) {
        return Optional.of(use.of(SavedArchive.read(saved.rows(), manifest)));
      }
    } catch (StoreException | UnsupportedLevelException e) {
      throw new IOException(e.getMessage(), e);
    }
  }
}
