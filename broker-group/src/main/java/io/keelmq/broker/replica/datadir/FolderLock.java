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
    FolderLock lock =
        lock(channel, false, dataFolder, ", or give this replica a data.dir of its own");
    try {
      channel.truncate(0);
      channel.write(
          StandardCharsets.US_ASCII.encode(Long.toString(ProcessHandle.current().pid())), 0);
      return lock;
    } catch (IOException e) {
      lock.close();
      throw e;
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
    return Optional.of(lock(FileChannel.open(file, StandardOpenOption.READ), true, dataFolder, ""));
  }

  /** Closes the channel if it does not get the lock. */
  private static FolderLock lock(
      FileChannel channel, boolean shared, Path dataFolder, String otherRemedy)
      throws IOException, UnusableFolderException {
    boolean taken = false;
    try {
      taken = tryLock(channel, shared);
      if (!taken) {
        throw new UnusableFolderException(
            "data folder %s is in use by process %s: stop it first%s"
                .formatted(dataFolder, pidIn(channel), otherRemedy));
      }
      return new FolderLock(channel);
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
