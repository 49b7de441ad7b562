package io.keelmq.raftlog;

import io.keelmq.raftlog.disk.OpenFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * A segment that never changes again; all of its bytes are durable.
 *
 * <p>Read by position, never through a mapping: a deleted file keeps its disk blocks while it is
 * mapped, and the JVM unmaps a file that was read for a while only at its next full collection,
 * which may be days later.
 */
final class SealedSegment extends Segment {

  private final OpenFiles files;
  private final int checksum;
  private final int contentChecksum;

  SealedSegment(Path path, SegmentHeader header, Sidecar sidecar, OpenFiles files) {
    super(path, header, sidecar.index());
    this.checksum = sidecar.checksum();
    this.contentChecksum = sidecar.contentChecksum();
    this.files = files;
  }

  SegmentSummary summary(Path sidecar) {
    return new SegmentSummary(
        baseIndex(), lastIndex(), path(), sidecar, index().bytes(), checksum, contentChecksum);
  }

  @Override
  ByteBuffer bytes(int position, int length) throws IOException {
    var bytes = ByteBuffer.allocate(length);
    files.read(path(), bytes, position);
    return bytes.flip();
  }

  @Override
  ByteBuffer bytesAlone(int position, int length) throws IOException {
    var bytes = ByteBuffer.allocate(length);
    files.readAlone(path(), bytes, position);
    return bytes.flip();
  }
}
