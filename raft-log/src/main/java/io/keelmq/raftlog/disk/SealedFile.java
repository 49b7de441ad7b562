package io.keelmq.raftlog.disk;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * An open file that never changes. Sequential reads of small records are served from a read-ahead
 * buffer. Thread-safe: the buffer is immutable. Several readers at different positions only make it
 * less effective.
 */
final class SealedFile implements Closeable {

  /** Heap used for each open file. */
  static final int AHEAD_BYTES = 64 << 10;

  /** The buffer holds too few larger records to make up for the additional copy. */
  private static final int SMALL_BYTES = AHEAD_BYTES / 4;

  private static final Ahead NOTHING = new Ahead(0, ByteBuffer.allocate(0));

  private final DiskFile file;
  private volatile Ahead ahead = NOTHING;

  /** Where the last read ended. */
  private volatile long next;

  /**
   * @param bytes the file's bytes from {@code position} on; only accessed by absolute position
   */
  private record Ahead(long position, ByteBuffer bytes) {

    boolean holds(long from, int length) {
      return from >= position && from + length <= position + bytes.limit();
    }

    void copyTo(ByteBuffer target, long from) {
      int length = target.remaining();
      target.put(target.position(), bytes, (int) (from - position), length);
      target.position(target.position() + length);
    }
  }

  SealedFile(DiskFile file) {
    this.file = file;
  }

  /** Reads at {@code position} until {@code target} is full or the file ends. */
  void read(ByteBuffer target, long position) throws IOException {
    int length = target.remaining();
    Ahead known = ahead;
    if (!known.holds(position, length) && position == next && length <= SMALL_BYTES) {
      known = readAhead(position);
    }
    next = position + length;
    if (known.holds(position, length)) {
      known.copyTo(target, position);
    } else {
      file.read(target, position);
    }
  }

  /** The same without the buffer, which stays with the reader that has filled it. */
  void readAlone(ByteBuffer target, long position) throws IOException {
    file.read(target, position);
  }

  private Ahead readAhead(long position) {
    var bytes = ByteBuffer.allocate(AHEAD_BYTES);
    try {
      file.read(bytes, position);
    } catch (IOException e) {
      // The error may concern only bytes after the requested ones, which are then read alone.
      return NOTHING;
    }
    var found = new Ahead(position, bytes.flip());
    ahead = found;
    return found;
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
