package io.keelmq.chaos.faults;

import io.keelmq.local.SystemCommand;
import io.keelmq.local.Waiting;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

/**
 * An ext4 file system in a file, mounted through a loop device; needs root. Unmounting releases the
 * loop device. Thread-safe: it can be closed while another thread uses it, and is not mounted again
 * after that.
 */
public final class LoopDisk implements AutoCloseable {

  /**
   * The journal is written only on a sync and not periodically, so that the disk contains only what
   * a process has synced. The kernel's own interval of 30 s for dirty pages is longer than a round.
   */
  private static final String OPTIONS = "loop,noatime,commit=300";

  private static final Duration BUSY = Duration.ofSeconds(30);

  private final Path image;
  private final Path mount;
  // Guarded by this.
  private boolean mounted;
  private boolean closed;

  private LoopDisk(Path image, Path mount) {
    this.image = image;
    this.mount = mount;
  }

  /**
   * Creates an empty file system and mounts it.
   *
   * @throws IllegalStateException if root, loop devices or mkfs.ext4 are missing; the message says
   *     which
   */
  public static LoopDisk create(Path image, Path mount, long bytes) {
    try {
      Files.createDirectories(mount);
      try (var file = new RandomAccessFile(image.toFile(), "rw")) {
        file.setLength(bytes);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot create " + image, e);
    }
    require("mkfs.ext4", "-q", "-F", image.toString());
    var disk = new LoopDisk(image, mount);
    disk.mount();
    return disk;
  }

  /** The mount point. */
  public Path folder() {
    return mount;
  }

  /** Mounts the file system and replays its journal, as after a power loss. */
  public synchronized void mount() {
    if (closed) {
      throw new IllegalStateException(mount + " is closed and cannot be mounted again");
    }
    require("mount", "-t", "ext4", "-o", OPTIONS, image.toString(), mount.toString());
    mounted = true;
  }

  /** Unmounts the file system; waits until no process uses it. */
  public synchronized void unmount() {
    if (mounted) {
      unmount(mount);
      mounted = false;
    }
  }

  public static void unmount(Path mount) {
    var problem = new AtomicReference<>("");
    boolean unmounted =
        Waiting.until(
            BUSY,
            () -> {
              problem.set(SystemCommand.run("umount", mount.toString()));
              return problem.get().isEmpty();
            });
    if (!unmounted) {
      // A lazy unmount takes effect when the last process closes its files. Not to be mounted
      // again.
      SystemCommand.run("umount", "-l", mount.toString());
      throw new IllegalStateException("could not unmount within " + BUSY + ": " + problem.get());
    }
  }

  /** Copies the image without its unallocated parts; it must not be mounted. */
  public void copyTo(Path copy) {
    require("cp", "--sparse=always", image.toString(), copy.toString());
  }

  @Override
  public synchronized void close() {
    closed = true;
    unmount();
  }

  /** All mount points below a folder, the deepest first. */
  public static List<Path> mountsBelow(Path folder) {
    try (var lines = Files.lines(Path.of("/proc/self/mounts"))) {
      Path real = Files.exists(folder) ? folder.toRealPath() : folder.toAbsolutePath();
      return lines
          .map(line -> Path.of(line.split(" ", 3)[1].replace("\\040", " ")))
          .filter(mount -> mount.startsWith(real))
          .sorted((a, b) -> b.compareTo(a))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot list the mounted file systems", e);
    }
  }

  private static void require(String... command) {
    String problem = SystemCommand.run(command);
    if (!problem.isEmpty()) {
      throw new IllegalStateException(
          String.join(" ", command) + " failed (root and loop devices are needed): " + problem);
    }
  }
}
