package io.keelmq.chaos.faults;

import io.keelmq.local.ClusterFolder;
import io.keelmq.local.Node;
import io.keelmq.local.SystemCommand;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A file system of a few MiB in memory for each of the brokers n1 to n3; needs root. Closing them
 * deletes their content. For one thread.
 */
public final class Tmpfs implements AutoCloseable {

  private static final int BLOCK_BYTES = 64 << 10;
  private static final String FILLER = "filler";

  private final Map<String, Path> mounted = new TreeMap<>();
  private String problem = "";

  private Tmpfs() {}

  /** Mounts the data folders of a cluster that will be created in this folder. */
  public static Tmpfs mountData(Path dir, int mebibytes) throws IOException {
    Path data = Files.createDirectories(dir.resolve("data"));
    var disks = new Tmpfs();
    for (String node : List.of("n1", "n2", "n3")) {
      Path folder = Files.createDirectories(dir.resolve("disk-" + node));
      disks.problem =
          SystemCommand.run(
              "mount", "-t", "tmpfs", "-o", "size=" + mebibytes + "m", "tmpfs", "" + folder);
      if (!disks.problem.isEmpty()) {
        break;
      }
      disks.mounted.put(node, folder);
      Files.createSymbolicLink(data.resolve(node), folder);
    }
    return disks;
  }

  /** Why they are not all mounted; empty if they are. */
  public String problem() {
    return problem;
  }

  /**
   * Writes a file that leaves a broker at most this much free space; with 0, it may still get some.
   */
  public void fillUpTo(Node broker, long leftBytes) {
    Path folder = mounted.get(broker.id());
    try (var file = new FileOutputStream(folder.resolve(FILLER).toFile(), true)) {
      var block = new byte[BLOCK_BYTES];
      while (folder.toFile().getUsableSpace() > leftBytes) {
        file.write(block);
      }
    } catch (IOException e) {
      if (leftBytes > 0 || !String.valueOf(e.getMessage()).contains("No space left")) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** Deletes those files. */
  public void free() {
    mounted.values().forEach(folder -> ClusterFolder.deleteTree(folder.resolve(FILLER)));
  }

  @Override
  public void close() {
    for (Path folder : mounted.values()) {
      // A lazy unmount, because a process of a failed test may still be running.
      SystemCommand.output(List.of("umount", "-l", "" + folder));
      ClusterFolder.deleteTree(folder);
      // This succeeds for the last disk, unless a failed run has left its cluster there.
      folder.getParent().toFile().delete();
    }
  }
}
