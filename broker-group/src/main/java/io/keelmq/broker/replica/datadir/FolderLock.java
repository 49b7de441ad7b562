package io.keelmq.broker.replica.datadir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/**
 * Prevents a second process from using a data folder. The operating system releases the lock when
 * the process ends, so there is nothing to clean up after a crash.
 */
public final class FolderLock implements AutoCloseable {

  static final String NAME = "replica.lock";
  private static final int MAX_PID_BYTES = 20;

  private final FileChannel channel;

  private FolderLock(FileChannel channel) {
    this.channel = channel;
  }

  /**
   * @throws UnusableFolderException if another process, or another replica in this one, has the
   *     lock
   */
  public static FolderLock take(Path dataFolder) throws IOException, UnusableFolderException {
    Path file = dataFolder.resolve(NAME);
    var channel =
        FileChannel.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
    boolean taken = false;
    try {
      taken = tryLock(channel, false);
      if (!taken) {
        throw new UnusableFolderException(
            "data folder %s is in use by process %s: stop it first, or give this replica a data.dir of its own"
                .formatted(dataFolder, pidIn(channel)));
      }
      channel.truncate(0);
      channel.write(
          StandardCharsets.US_ASCII.encode(Long.toString(ProcessHandle.current().pid())), 0);
      return new FolderLock(channel);
    } finally {
      if (!taken) {
        channel.close();
      }
    }
  }

  /**
   * Keeps brokers out of a folder that was in use before, and changes nothing in it.
   *
   * @return empty if the folder has no lock file, as a copy may not
   * @throws UnusableFolderException if a broker uses the folder
   */
  public static Optional<FolderLock> takeToRead(Path dataFolder)
      throws IOException, UnusableFolderException {
    Path file = dataFolder.resolve(NAME);
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    var channel = FileChannel.open(file, StandardOpenOption.READ);
    boolean taken = false;
    try {
      taken = tryLock(channel, true);
      if (!taken) {
        throw new UnusableFolderException(
            "data folder %s is in use by process %s: stop it first"
                .formatted(dataFolder, pidIn(channel)));
      }
      return Optional.of(new FolderLock(channel));
    } finally {
      if (!taken) {
        channel.close();
      }
    }
  }

  private static boolean tryLock(FileChannel channel, boolean shared) throws IOException {
    try {
      // After the process id, which other processes may read while this range is locked.
      FileLock lock = channel.tryLock(MAX_PID_BYTES, 1, shared);
      return lock != null;
    } catch (OverlappingFileLockException e) {
      return false;
    }
  }

  private static String pidIn(FileChannel channel) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(MAX_PID_BYTES);
    channel.read(bytes, 0);
    String pid = StandardCharsets.US_ASCII.decode(bytes.flip()).toString();
    return pid.matches("[0-9]+") ? pid : "(unknown)";
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
