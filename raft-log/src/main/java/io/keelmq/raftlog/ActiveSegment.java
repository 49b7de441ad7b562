package io.keelmq.raftlog;

import io.keelmq.failpoint.Failpoint;
import io.keelmq.raftlog.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * The segment that the log appends records to. The log thread writes. Other threads read the
 * published records by position, never through a mapping: a full disk would turn a mapped access
 * into a JVM error.
 *
 * <p>After a crash: see FORMAT.md, recovery 4.
 */
final class ActiveSegment extends Segment {

  private final DiskFile file;
  private final SegmentIndex index;
  private final CRC32C checksum;
  private final ContentChecksum content;

  /** The file's length; the staging buffer holds any bytes that the index has beyond it. */
  private long writtenBytes;

  ActiveSegment(DiskFile file, SegmentScan scan) {
    super(scan.path(), scan.header());
    this.index = scan.index();
    this.file = file;
    this.checksum = scan.checksum();
    this.content = scan.content();
    this.writtenBytes = scan.index().bytes();
  }

  static ActiveSegment created(Path path, DiskFile file, SegmentHeader header) {
    var checksum = new CRC32C();
    checksum.update(header.encode());
    var index = new SegmentIndex(header.baseIndex());
    return new ActiveSegment(
        file,
        new SegmentScan(path, header, index, checksum, new ContentChecksum(), Optional.empty()));
  }

  @Override
  SegmentIndex index() {
    return index;
  }

  /** Whether {@code record} fits into this segment; the first record always does. */
  boolean fits(LogRecord record, long segmentBytes) {
    return index().count() == 0
        || index().bytes() + (long) RecordCodec.recordBytes(record) <= segmentBytes;
  }

  /**
   * Adds a record; its bytes may stay in {@code staging} until {@link #flush}.
   *
   * @param staging empty at the first call after a flush; used only for this segment until the next
   *     flush
   */
  void append(LogRecord record, long durableBefore, ByteBuffer staging) throws IOException {
    if (staging.remaining() < RecordCodec.HEADER_BYTES) {
      flush(staging);
    }
    RecordCodec.putHeader(staging, header().mark(), record, durableBefore);
    ByteBuffer data = record.data().duplicate();
    int end = data.limit();
    while (data.position() < end) {
      if (!staging.hasRemaining()) {
        flush(staging);
        Failpoint.APPEND_PARTLY_WRITTEN.hit();
      }
      data.limit(Math.min(end, data.position() + staging.remaining()));
      staging.put(data);
    }
    index().add(record.term(), record.type(), RecordCodec.recordBytes(record));
    content.add(record);
  }

  /** Writes the staged bytes to the file system. They are durable only after {@link #force}. */
  void flush(ByteBuffer staging) throws IOException {
    staging.flip();
    checksum.update(staging.duplicate());
    int bytes = staging.limit();
    file.write(staging, writtenBytes);
    writtenBytes += bytes;
    staging.clear();
  }

  void force() throws IOException {
    file.force(false);
  }

  /**
   * Durably drops all records after {@code lastKept} and returns a new object for this segment.
   * Readers that already use the old object read bytes that fail verification, or older records.
   */
  ActiveSegment cutAfter(long lastKept) throws IOException {
    file.truncate(index().position(lastKept + 1));
    Failpoint.TRUNCATE_CUT.hit();
    // Forced before anything is appended; otherwise old records could reappear after new ones.
    file.force(true);
    Failpoint.TRUNCATE_CUT_FORCED.hit();
    return new ActiveSegment(file, SegmentScan.of(file, path(), baseIndex()).orRefuse());
  }

  /** The sidecar of all records that have been appended and flushed. */
  Sidecar sidecar() {
    return new Sidecar(index(), (int) checksum.getValue(), content.value());
  }

  void close() throws IOException {
    file.close();
  }

  @Override
  ByteBuffer bytes(int position, int length) throws IOException {
    var bytes = ByteBuffer.allocate(length);
    file.read(bytes, position);
    return bytes.flip();
  }
}
