package io.keelmq.raftlog;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;

/** A file of consecutive records. Any thread may read records that the log has published. */
abstract class Segment {

  private final Path path;
  private final SegmentHeader header;

  Segment(Path path, SegmentHeader header) {
    this.path = path;
    this.header = header;
  }

  final Path path() {
    return path;
  }

  final SegmentHeader header() {
    return header;
  }

  abstract SegmentIndex index();

  final long baseIndex() {
    return header.baseIndex();
  }

  /** Less than {@link #baseIndex} if the segment has no record. */
  long lastIndex() {
    return index().lastIndex();
  }

  /** Where the record ends, in bytes from the start of the file. */
  int endOf(long recordIndex) {
    return index().position(recordIndex + 1);
  }

  /**
   * Reads a record and checks every byte of it.
   *
   * @throws CorruptLogException if the record is damaged or missing
   */
  final LogRecord read(long recordIndex) throws IOException {
    int position = index().position(recordIndex);
    int length = index().recordBytes(recordIndex);
    ByteBuffer bytes = bytes(position, length);
    if (bytes.remaining() < length) {
      throw new CorruptLogException(
          path,
          position + bytes.remaining(),
          "record " + recordIndex + " of " + length + " bytes",
          "the end of the file after " + bytes.remaining());
    }
    var flaw = RecordCodec.recordFlaw(bytes, header.mark());
    if (flaw.isPresent()) {
      throw new CorruptLogException(
          path,
          position,
          "record " + recordIndex + " with " + flaw.get().expected(),
          flaw.get().found());
    }
    if (RecordCodec.index(bytes) != recordIndex) {
      throw new CorruptLogException(
          path, position, "record " + recordIndex, "record " + RecordCodec.index(bytes));
    }
    return RecordCodec.decode(bytes);
  }

  /** See {@link LogReader#readPart}. */
  final Optional<LogRecord> readPart(long recordIndex, int from, int length, int checksum)
      throws IOException {
    int dataBytes = index().recordBytes(recordIndex) - RecordCodec.HEADER_BYTES;
    if (from < 0 || length < 0 || length > dataBytes - from) {
      return Optional.empty();
    }
    ByteBuffer part =
        bytesAlone(index().position(recordIndex) + RecordCodec.HEADER_BYTES + from, length);
    return part.remaining() == length && Crc.of(part, 0, length) == checksum
        ? Optional.of(
            new LogRecord(recordIndex, index().term(recordIndex), index().type(recordIndex), part))
        : Optional.empty();
  }

  /**
   * The bytes of the file from {@code position} on; fewer than {@code length} at the end of the
   * file.
   */
  abstract ByteBuffer bytes(int position, int length) throws IOException;

  /** Like {@link #bytes}, and never reads ahead. */
  ByteBuffer bytesAlone(int position, int length) throws IOException {
    return bytes(position, length);
  }
}
