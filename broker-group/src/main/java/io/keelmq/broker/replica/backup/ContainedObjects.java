package io.keelmq.broker.replica.backup;

import io.keelmq.broker.archive.ArchiveException;
import io.keelmq.broker.archive.FileStore;
import io.keelmq.broker.archive.ObjectStore;
import io.keelmq.common.BackupManifest;
import io.keelmq.common.BackupManifest.Entry;
import io.keelmq.common.Fsync;
import io.keelmq.v1.log.ArchivedObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The copies of objects inside a backup. They form a folder store, so they are checked and read
 * like any others. For one thread.
 */
record ContainedObjects(Path backup) {
  private static final int REQUEST_BYTES = 8 << 20;

  /** The caller closes it. */
  ObjectStore open() {
    return new FileStore(backup.resolve(BackupManifest.OBJECTS));
  }

  /**
   * Copies the used objects. Those whose entries are still in the backup's log are among them, so
   * that a restored cluster misses none. But the backup is whole without them.
   *
   * @return the new files
   */
  List<Entry> fill(SavedArchive archive, ObjectStore store, Optional<Path> base)
      throws IOException {
    Map<String, Entry> inBase =
        base.isEmpty() ? Map.of() : BackupManifest.read(base.get()).presentFiles(base.get());
    var files = new ArrayList<Entry>();
    Files.createDirectories(backup.resolve(BackupManifest.OBJECTS));
    try (ObjectStore copies = open()) {
      for (ArchivedObject object : archive.used()) {
        String name = BackupManifest.OBJECTS + "/" + object.getName();
        if (inBase.containsKey(name)) {
          share(base.orElseThrow(), name);
          files.add(inBase.get(name));
        } else if (download(store, copies, object, archive.needs(object))) {
          int checksum = BackupManifest.checksumOf(backup.resolve(name));
          files.add(new Entry(name, object.getStoredBytes(), checksum, Optional.empty()));
        }
      }
    }
    Fsync.force(backup);
    return files;
  }

  /** Copies an object between two stores, as far as it is there. */
  static void copy(ObjectStore from, String name, ObjectStore to, String newName)
      throws ArchiveException {
    long bytes = from.size(name);
    try (ObjectStore.Upload upload = to.upload(newName)) {
      for (long position = 0; position < bytes; position += REQUEST_BYTES) {
        upload.write(from.get(name, position, (int) Math.min(REQUEST_BYTES, bytes - position)));
      }
      upload.finish();
    }
  }

  private void share(Path base, String name) throws IOException {
    Path file = backup.resolve(name);
    Files.createDirectories(file.getParent());
    BackupManifest.share(base.resolve(name), file);
    for (Path child = file; !child.equals(backup); child = child.getParent()) {
      Fsync.force(child.getParent());
    }
  }

  /** Returns false if it has left out an object that is not needed. */
  private static boolean download(
      ObjectStore store, ObjectStore copies, ArchivedObject object, boolean isNeeded)
      throws ArchiveException {
    try {
      copy(store, object.getName(), copies, object.getName());
      BackupCheck.require(copies, object, true);
      return true;
    } catch (ArchiveException e) {
      if (isNeeded || e.kind() == ArchiveException.Kind.UNAVAILABLE) {
        throw e;
      }
      copies.delete(object.getName());
      return false;
    }
  }
}
