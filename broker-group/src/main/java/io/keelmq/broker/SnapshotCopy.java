package io.keelmq.broker;

import io.keelmq.v1.SnapshotFile;
import io.keelmq.v1.SnapshotHeader;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A published snapshot that does not change until it is closed, even if a newer one replaces it.
 * Used by one thread.
 */
public interface SnapshotCopy extends AutoCloseable {

  /** The group, the last entry that the snapshot covers, and its files. It names no sender. */
  SnapshotHeader header();

  /**
   * Reads from {@code offset} until {@code into} is full or the file's listed bytes end.
   *
   * @throws IOException if the file cannot be read, or is shorter than listed
   */
  void read(SnapshotFile file, long offset, ByteBuffer into) throws IOException;

  @Override
  void close();
}
