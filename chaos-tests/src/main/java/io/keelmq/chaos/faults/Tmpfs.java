package io.keelmq.chaos.faults;

import io.keelmq.local.SystemCommand;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A file system of a few MiB in memory; needs root. Closing it deletes its content. For one thread.
 */
public final class Tmpfs implements AutoCloseable {

  private static final int BLOCK_BYTES = 64 << 10;

  private final Path folder;
  private final String reason;

  private Tmpfs(Path folder, String reason) {
    this.folder = folder;
    this.reason = reason;
  }

  static Tmpfs mount(Path folder, int mebibytes) throws IOException {
    Files.createDirectories(folder);
    return new Tmpfs(
        folder,
        SystemCommand.run(
            "mount", "-t", "tmpfs", "-o", "size=" + mebibytes + "m", "tmpfs", "" + folder));
  }

  /** Mounts the data folders of a cluster's brokers, n1 to n3, each on its own file system. */
  public static List<Tmpfs> mountData(Path dir, int mebibytes) throws IOException {
    Path data = Files.createDirectories(dir.resolve("data"));
    var mounted = new ArrayList<Tmpfs>();
    for (String node : List.of("n1", "n2", "n3")) {
      var disk = mount(data.resolveSibling("disk-" + node), mebibytes);
      mounted.add(disk);
      Files.createSymbolicLink(data.resolve(node), disk.folder());
    }
    return mounted;
  }

  /** Why any of them is not mounted; empty if all are. */
  public static String problem(List<Tmpfs> disks) {
    return disks.stream()
        .map(Tmpfs::reason)
        .filter(reason -> !reason.isEmpty())
        .findFirst()
        .orElse("");
  }

  boolean isMounted() {
    return reason.isEmpty();
  }

  /** Why it is not mounted. */
  String reason() {
    return reason;
  }

  Path folder() {
    return folder;
  }

  /**
   * Writes a file that leaves at most this much free space; with 0, other writers may still get
   * some.
   */
  public void fillUpTo(long leftBytes) {
    try (var file = new RandomAccessFile(filler().toFile(), "rw")) {
      file.seek(file.length());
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

  /** Deletes that file. */
  public void free() {
    try {
      Files.delete(filler());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    if (isMounted()) {
      // A lazy unmount, because a process of a failed test may still be running.
      String problem = SystemCommand.run("umount", "-l", "" + folder);
      if (!problem.isEmpty()) {
        throw new IllegalStateException(problem);
      }
    }
    try {
      Files.deleteIfExists(folder);
      Files.deleteIfExists(folder.getParent());
    } catch (IOException e) {
      // A failed test left its cluster next to it.
      System.err.println("still mounted: " + e.getMessage());
    }
  }

  private Path filler() {
    return folder.resolve("filler");
  }
}
