package io.keelmq.local;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.apache.commons.io.file.PathUtils;

/** Deletes the files of a local cluster, and no others. Stateless. */
public final class ClusterFolder {

  private static final List<String> PARTS =
      List.of("logs", "data", ClusterFile.NAME, ClusterFile.NAME + ".next", NodeProcesses.LOCK);

  private ClusterFolder() {}

  /** Deletes the cluster's files, and the folder itself if it is then empty. */
  public static void delete(Path dir) {
    try {
      for (String part : PARTS) {
        deleteFiles(dir.resolve(part));
      }
      try (var rest = Files.list(dir)) {
        if (rest.findAny().isPresent()) {
          return;
        }
      }
      Files.delete(dir);
    } catch (NoSuchFileException e) {
      // Already deleted.
      return;
    } catch (IOException e) {
      throw new ClusterFailure("cannot delete " + dir + ": " + e, e);
    }
  }

  /** Deletes a folder with everything in it. */
  public static void deleteTree(Path tree) {
    try {
      deleteFiles(tree);
    } catch (IOException e) {
      throw new ClusterFailure("cannot delete " + tree + ": " + e, e);
    }
  }

  private static void deleteFiles(Path tree) throws IOException {
    if (Files.exists(tree)) {
      PathUtils.delete(tree);
    }
  }
}
