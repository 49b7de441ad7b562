package io.keelmq.local;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * The disk use of a replica's data folder, running or not. Immutable.
 *
 * @param logBytes segments and their sidecars
 * @param rowBytes tables and logs of the rows
 * @param folderBytes the whole folder; files that are hard-linked into a snapshot count once
 */
public record DiskUse(long logBytes, long rowBytes, long folderBytes) {

  public static DiskUse of(Path dataFolder) {
    return new DiskUse(
        bytes(dataFolder.resolve("log")), bytes(dataFolder.resolve("store")), bytes(dataFolder));
  }

  private static long bytes(Path folder) {
    Set<Object> seen = new HashSet<>();
    return files(folder).values().stream()
        .filter(file -> file.fileKey() == null || seen.add(file.fileKey()))
        .mapToLong(BasicFileAttributes::size)
        .sum();
  }

  /** All files below a folder, in which a replica may be running. */
  public static Map<Path, BasicFileAttributes> files(Path folder) {
    var files = new HashMap<Path, BasicFileAttributes>();
    try {
      Files.walkFileTree(
          folder,
          new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
              files.put(file, attributes);
              return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException e) {
              // A running replica has just deleted it.
              return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult postVisitDirectory(Path visited, IOException e) {
              return FileVisitResult.CONTINUE;
            }
          });
    } catch (IOException e) {
      throw new UncheckedIOException("cannot list " + folder, e);
    }
    return files;
  }
}
