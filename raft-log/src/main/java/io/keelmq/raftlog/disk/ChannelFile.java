package io.keelmq.raftlog.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * A file with two channels: one to write, one to read.
 *
 * <p>Interrupting a thread inside a {@link FileChannel} closes the channel for all threads. API
 * threads read here, and an interrupt of one of them must not stop the log's writes or the other
 * reads. So reads have their own channel, which is reopened after an interrupt.
 */
final class ChannelFile implements DiskFile {

  /**
   * The most bytes in one read. The JDK reads through a direct buffer of this size, which it keeps
   * for each thread.
   */
  private static final int READ_BYTES = 128 << 10;

  private final Path path;
  private final FileChannel writing;
  private volatile FileChannel reading;
  private volatile boolean closed;

  ChannelFile(Path path, FileChannel writing) throws IOException {
    this.path = path;
    this.writing = writing;
    try {
      this.reading = openForReading();
    } catch (IOException e) {
      writing.close();
      throw e;
    }
  }

  @Override
  public long size() throws IOException {
    return shielded(FileChannel::size);
  }

  @Override
  public int read(ByteBuffer target, long position) throws IOException {
    int start = target.position();
    return shielded(channel -> {
      fill(channel, target.position(start), position);
      return target.position() - start;
    });
  }

  @Override
  public void write(ByteBuffer source, long position) throws IOException {
    long at = position;
    while (source.hasRemaining()) {
      at += writing.write(source, at);
    }
  }

  @Override
  public void truncate(long size) throws IOException {
    writing.truncate(size);
  }

  @Override
  public void force(boolean metadata) throws IOException {
    writing.force(metadata);
  }

  @Override
  public ByteBuffer map() throws IOException {
    return shielded(channel -> channel.map(FileChannel.MapMode.READ_ONLY, 0, channel.size()));
  }

  @Override
  public synchronized void close() throws IOException {
    closed = true;
    try {
      writing.close();
    } finally {
      reading.close();
    }
  }

  private interface Reading<T> {
    T from(FileChannel channel) throws IOException;
  }

  /** Completes the read even if this thread, or another one in the same channel, is interrupted. */
  private <T> T shielded(Reading<T> action) throws IOException {
    boolean interrupted = false;
    try {
      while (true) {
        FileChannel channel = reading;
        try {
          return action.from(channel);
        } catch (ClosedByInterruptException e) {
          // Kept, and set again below: the read is short, and the caller can still see the
          // interrupt.
          interrupted = Thread.interrupted() || interrupted;
          reopen(channel);
        } catch (ClosedChannelException e) {
          reopen(channel);
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private static void fill(FileChannel channel, ByteBuffer target, long position)
      throws IOException {
    long at = position;
    while (target.hasRemaining()) {
      int most = Math.min(READ_BYTES, target.remaining());
      int n = channel.read(target.slice(target.position(), most), at);
      if (n < 0) {
        return;
      }
      target.position(target.position() + n);
      at += n;
    }
  }

  @SuppressWarnings("ReferenceEquality")
  private synchronized void reopen(FileChannel broken) throws IOException {
    if (closed) {
      throw new ClosedChannelException();
    }
    if (reading == broken) {
      reading = openForReading();
    }
  }

  private FileChannel openForReading() throws IOException {
    return FileChannel.open(path, StandardOpenOption.READ);
  }
}
