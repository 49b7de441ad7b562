package io.keelmq.raftlog.disk;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * A disk that changes files in one folder only. It borrows those of other folders: they are opened
 * for reading, and links to them are symbolic. So a log can be opened and repaired without a copy
 * of its sealed segments, also if they are on a read-only file system. Thread-safe.
 */
public final class BorrowingDisk implements Disk {

  private final Disk real = new RealDisk();
  private final Path own;

  /**
   * @param own an existing folder
   */
  public BorrowingDisk(Path own) throws IOException {
    this.own = own.toRealPath();
  }

  @Override
  public void createFolder(Path folder) throws IOException {
    real.createFolder(ownName(folder));
  }

  @Override
  public List<Path> list(Path folder) throws IOException {
    return real.list(folder);
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    // The name may be a link to a borrowed file, which must not be truncated.
    delete(file);
    return real.create(file);
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    return file.toRealPath().startsWith(own)
        ? real.open(file)
        : new ChannelFile(file, FileChannel.open(file, StandardOpenOption.READ));
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    real.rename(ownName(from), ownName(to));
  }

  @Override
  public void link(Path existing, Path name) throws IOException {
    Path file = existing.toRealPath();
    if (file.startsWith(own)) {
      real.link(file, ownName(name));
    } else {
      Files.createSymbolicLink(ownName(name), file);
    }
  }

  @Override
  public void delete(Path file) throws IOException {
    real.delete(ownName(file));
  }

  @Override
  public void forceDirectory(Path folder) throws IOException {
    real.forceDirectory(folder);
  }

  @Override
  public Closeable lock(Path file) throws IOException {
    return real.lock(ownName(file));
  }

  private Path ownName(Path name) throws IOException {
    Path folder = name.toAbsolutePath().getParent();
    while (!Files.exists(folder)) {
      folder = folder.getParent();
    }
    if (!folder.toRealPath().startsWith(own)) {
      throw new IOException("%s must not be changed: it is outside of %s".formatted(name, own));
    }
    return name;
  }
}
