package io.keelmq.raftlog;

import io.keelmq.raftlog.disk.OpenFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.function.Supplier;

/**
 * A segment that never changes again; all of its bytes are durable.
 *
 * <p>Read by position, never through a mapping: a deleted file keeps its disk blocks while it is
 * mapped, and the JVM unmaps a file that was read for a while only at its next full collection,
 * which may be days later.
 */
final class SealedSegment extends Segment {

  private final OpenFiles files;
  private final Supplier<Sidecar> verification;
  private volatile Sidecar.Head head;

  /** Null until its first use. Written under the lock of this. */
  private volatile SegmentIndex index;

  SealedSegment(Path path, SegmentHeader header, Sidecar sidecar, OpenFiles files) {
    this(path, header, sidecar.head(), () -> sidecar, files);
  }

  /**
   * @param verification provides the whole sidecar when it is first needed
   */
  SealedSegment(
      Path path,
      SegmentHeader header,
      Sidecar.Head head,
      Supplier<Sidecar> verification,
      OpenFiles files) {
    super(path, header);
    this.head = head;
    this.verification = verification;
    this.files = files;
  }

  /**
   * @throws CorruptLogException if both the sidecar and the segment are damaged
   */
  @Override
  SegmentIndex index() {
    SegmentIndex known = index;
    return known != null ? known : verifySidecar();
  }

  synchronized SegmentIndex verifySidecar() {
    if (index == null) {
      Sidecar verified = verification.get();
      head = verified.head();
      index = verified.index();
    }
    return index;
  }

  @Override
  long lastIndex() {
    return baseIndex() + head.records() - 1;
  }

  @Override
  int endOf(long recordIndex) {
    return recordIndex == lastIndex() ? head.segmentBytes() : super.endOf(recordIndex);
  }

  SegmentSummary summary(Path sidecar) {
    Sidecar.Head now = head;
    return new SegmentSummary(
        baseIndex(),
        lastIndex(),
        path(),
        sidecar,
        now.segmentBytes(),
        now.checksum(),
        now.contentChecksum());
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
