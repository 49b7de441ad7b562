package io.keelmq.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/**
 * A backup that version 1.1.0 has made, and its archive. It has the numbers 0 to 29 in the topic
 * {@code orders}, and 20 large messages in {@code filler}. All of them are only in one object.
 */
public enum GoldenBackup {
  BACKUP("backup/"),
  /** The store at the time of the backup. */
  STORE("store/"),
  /** The store after {@code filler} was deleted, and the object was rewritten. */
  REWRITTEN_STORE("rewritten/");

  /** Its name in {@link #STORE}. */
  public static final String OBJECT =
      "df79cb4f2434f8f256529962cba0e2e8/g0/000000000000-0-1db82b03518bda68.keel";

  private final String prefix;

  GoldenBackup(String prefix) {
    this.prefix = prefix;
  }

  /** Returns the folder. */
  public Path unpack(Path folder) throws IOException {
    try (var zip =
        new ZipInputStream(GoldenBackup.class.getResourceAsStream("/golden/backup-1.1.0.zip"))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        if (entry.getName().startsWith(prefix)) {
          Path file = folder.resolve(entry.getName().substring(prefix.length()));
          Files.createDirectories(file.getParent());
          Files.copy(zip, file);
        }
      }
    }
    return folder;
  }
}
