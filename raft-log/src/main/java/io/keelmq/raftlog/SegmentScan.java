package io.keelmq.raftlog;

import io.keelmq.raftlog.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * The result of reading a segment from start to end. A scan changes nothing; the caller decides
 * what to do about a flaw.
 *
 * @param index all records before the flaw
 * @param checksum of all bytes before the flaw; the caller may add to it
 * @param content of all records before the flaw; the caller may add to it
 * @param flaw what is wrong after the last record of {@code index}; empty if the file ends there
 */
record SegmentScan(
    Path path,
    SegmentHeader header,
    SegmentIndex index,
    CRC32C checksum,
    ContentChecksum content,
    Optional<Flaw> flaw) {

  /**
   * @throws CorruptLogException if the header is damaged
   */
  static SegmentScan of(DiskFile file, Path path, long baseIndex) throws IOException {
    return upTo(Long.MAX_VALUE, file, path, baseIndex);
  }

  /** Reads records up to {@code lastIndex} only. */
  static SegmentScan upTo(long lastIndex, DiskFile file, Path path, long baseIndex)
      throws IOException {
    var header = SegmentHeader.read(file, path, baseIndex);
    var window = new ScanWindow(file);
    var index = new SegmentIndex(baseIndex);
    var checksum = new CRC32C();
    checksum.update(window.at(0, SegmentHeader.BYTES));
    var content = new ContentChecksum();
    long size = window.fileBytes();
    Optional<Flaw> flaw = Optional.empty();
    while (flaw.isEmpty() && index.bytes() < size && index.lastIndex() < lastIndex) {
      ByteBuffer record = recordAt(window, header, index.bytes());
      flaw = flaw(record, header, index);
      if (flaw.isEmpty()) {
        index.add(RecordCodec.term(record), RecordCodec.type(record), record.remaining());
        content.add(RecordCodec.decode(record));
        checksum.update(record);
      }
    }
    return new SegmentScan(path, header, index, checksum, content, flaw);
  }

  /** The sidecar of the records that were read. */
  Sidecar sidecar() {
    return new Sidecar(index, (int) checksum.getValue(), content.value());
  }

  /** Returns this scan if it has no flaw; otherwise throws {@link CorruptLogException}. */
  SegmentScan orRefuse() {
    flaw.ifPresent(found -> {
      throw corruption(found);
    });
    return this;
  }

  CorruptLogException corruption(Flaw found) {
    var expected = "record " + (index.lastIndex() + 1) + " with " + found.expected();
    return new CorruptLogException(path, index.bytes(), expected, found.found());
  }

  /**
   * Searches the bytes after the flaw for an intact record that was written when the flawed record
   * had already been forced.
   *
   * @return the index of such a record; empty if nothing proves that the flawed record was ever
   *     durable
   */
  Optional<Long> proofOfDurability(DiskFile file) throws IOException {
    long damaged = index.lastIndex() + 1;
    var window = new ScanWindow(file);
    long size = window.fileBytes();
    for (long at = index.bytes() + 1L; at + RecordCodec.HEADER_BYTES <= size; at++) {
      ByteBuffer start = window.at(at, RecordCodec.HEADER_BYTES);
      if (RecordCodec.mark(start) == header.mark()) {
        ByteBuffer record = recordAt(window, header, at);
        if (RecordCodec.recordFlaw(record, header.mark()).isEmpty()
            && RecordCodec.durableBefore(record) >= damaged) {
          return Optional.of(RecordCodec.index(record));
        }
      }
    }
    return Optional.empty();
  }

  /**
   * The position of the first record that is not proven to have been forced, neither by a later
   * record nor by the floor. The header is always proven: it was forced before the file got its
   * name.
   *
   * @param floor an index that was forced
   */
  long unprovenFrom(DiskFile file, long floor) throws IOException {
    if (index.count() == 0) {
      return index.bytes();
    }
    var last = ByteBuffer.allocate(RecordCodec.HEADER_BYTES);
    file.read(last, index.position(index.lastIndex()));
    long proven = Math.max(floor, RecordCodec.durableBefore(last.flip()));
    return proven >= index.lastIndex()
        ? index.bytes()
        : index.position(Math.max(proven + 1, index.baseIndex()));
  }

  /**
   * The bytes of the record at {@code position}; at most a header's length if there is no valid
   * header.
   */
  private static ByteBuffer recordAt(ScanWindow window, SegmentHeader header, long position)
      throws IOException {
    ByteBuffer start = window.at(position, RecordCodec.HEADER_BYTES);
    if (start.remaining() < RecordCodec.HEADER_BYTES
        || RecordCodec.headerFlaw(start, header.mark()).isPresent()) {
      return start;
    }
    return window.at(position, RecordCodec.HEADER_BYTES + RecordCodec.dataBytes(start));
  }

  private static Optional<Flaw> flaw(ByteBuffer record, SegmentHeader header, SegmentIndex before) {
    if (record.remaining() < RecordCodec.HEADER_BYTES) {
      return Optional.of(
          new Flaw("a header of 44 bytes", "the end of the file after " + record.remaining()));
    }
    var flaw = RecordCodec.recordFlaw(record, header.mark());
    if (flaw.isPresent()) {
      return flaw;
    }
    long expected = before.lastIndex() + 1;
    if (RecordCodec.index(record) != expected) {
      return Optional.of(new Flaw("index " + expected, "index " + RecordCodec.index(record)));
    }
    return Optional.empty();
  }
}
