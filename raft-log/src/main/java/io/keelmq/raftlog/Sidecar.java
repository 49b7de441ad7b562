package io.keelmq.raftlog;

import io.keelmq.raftlog.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.IntBuffer;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A sealed segment's {@code .idx} file: its index and its checksums. Immutable.
 *
 * @param checksum of every byte of the segment
 * @param contentChecksum of its entries, see {@link ContentChecksum}
 */
record Sidecar(SegmentIndex index, int checksum, int contentChecksum) {

  private static final int FIXED_BYTES = 72;
  private static final int BASE_INDEX = 16;
  private static final int RECORDS = 24;
  private static final int TERM_RUNS = 28;
  private static final int SPECIALS = 32;
  private static final int CHECKSUM = 36;
  private static final int SEGMENT_BYTES = 40;
  private static final int CONTENT_CHECKSUM = 64;

  /** What a sidecar says about its segment as a whole. */
  record Head(int records, int segmentBytes, int checksum, int contentChecksum) {}

  Head head() {
    return new Head(index.count(), index.bytes(), checksum, contentChecksum);
  }

  /**
   * Reads the fixed part only. Its two checksums cannot be verified without the rest.
   *
   * @return empty unless the format, the length and the counts are those of such a segment
   */
  static Optional<Head> peek(DiskFile file, long baseIndex, long records, long segmentBytes)
      throws IOException {
    var fixed = ByteBuffer.allocate(FIXED_BYTES);
    file.read(fixed, 0);
    boolean fits =
        Preamble.INDEX.begins(fixed)
            && fixed.getLong(BASE_INDEX) == baseIndex
            && fixed.getInt(RECORDS) == records
            && fixed.getLong(SEGMENT_BYTES) == segmentBytes
            && bytes((int) records, fixed.getInt(TERM_RUNS), fixed.getInt(SPECIALS)) == file.size();
    return fits
        ? Optional.of(
            new Head(
                (int) records,
                (int) segmentBytes,
                fixed.getInt(CHECKSUM),
                fixed.getInt(CONTENT_CHECKSUM)))
        : Optional.empty();
  }

  ByteBuffer encode() {
    long[] runs = index.termRuns();
    long[] specials = index.specials();
    long length = bytes(index.count(), runs.length / 2, specials.length / 2);
    var bytes = ByteBuffer.allocate(Math.toIntExact(length));
    bytes
        .putLong(BASE_INDEX, index.baseIndex())
        .putInt(RECORDS, index.count())
        .putInt(TERM_RUNS, runs.length / 2)
        .putInt(SPECIALS, specials.length / 2)
        .putInt(CHECKSUM, checksum)
        .putLong(SEGMENT_BYTES, index.bytes())
        .putInt(CONTENT_CHECKSUM, contentChecksum)
        .position(FIXED_BYTES);
    for (long value : runs) {
      bytes.putLong(value);
    }
    for (long value : specials) {
      bytes.putLong(value);
    }
    for (long i = index.baseIndex(); i <= index.lastIndex(); i++) {
      bytes.putInt(index.position(i));
    }
    bytes.putInt(index.bytes()).flip();
    Preamble.INDEX.seal(bytes);
    return bytes;
  }

  /**
   * Checks all bytes. The positions are not copied, so that a mapped file uses no heap.
   *
   * @throws CorruptLogException if this is not a complete sidecar of the segment with this base
   *     index
   */
  static Sidecar decode(ByteBuffer bytes, Path file, long baseIndex) {
    Preamble.INDEX.check(bytes, file);
    if (bytes.limit() < FIXED_BYTES) {
      throw new CorruptLogException(
          file, bytes.limit(), FIXED_BYTES + " bytes", bytes.limit() + " bytes");
    }
    int records = bytes.getInt(RECORDS);
    int runs = bytes.getInt(TERM_RUNS);
    int specials = bytes.getInt(SPECIALS);
    if (records < 1
        || runs < 1
        || specials < 0
        || bytes(records, runs, specials) != bytes.limit()) {
      throw new CorruptLogException(
          file,
          RECORDS,
          "counts that fill " + bytes.limit() + " bytes",
          records + " records, " + runs + " term runs, " + specials + " that are not data");
    }
    if (bytes.getLong(BASE_INDEX) != baseIndex) {
      throw new CorruptLogException(
          file,
          BASE_INDEX,
          "base index " + baseIndex + " as in its name",
          "" + bytes.getLong(BASE_INDEX));
    }
    var rest = bytes.duplicate().position(FIXED_BYTES);
    long[] termRuns = longs(rest, 2 * runs);
    long[] specialPairs = longs(rest, 2 * specials);
    IntBuffer positions = rest.slice().asIntBuffer();
    var index = new SegmentIndex(baseIndex, records, positions, termRuns, specialPairs);
    Optional<Flaw> flaw = impossiblePosition(index).or(() -> impossibleType(index));
    if (flaw.isPresent()) {
      throw new CorruptLogException(file, FIXED_BYTES, flaw.get());
    }
    return new Sidecar(index, bytes.getInt(CHECKSUM), bytes.getInt(CONTENT_CHECKSUM));
  }

  /** Readers allocate the distance between two positions before they can check the record. */
  private static Optional<Flaw> impossiblePosition(SegmentIndex index) {
    long least = SegmentHeader.BYTES;
    for (int slot = 0; slot <= index.count(); slot++) {
      int position = index.position(index.baseIndex() + slot);
      if (position < least) {
        return Optional.of(new Flaw("a position of at least " + least, "" + position));
      }
      least = (long) position + RecordCodec.HEADER_BYTES;
    }
    return Optional.empty();
  }

  private static Optional<Flaw> impossibleType(SegmentIndex index) {
    long[] pairs = index.specials();
    long least = index.baseIndex();
    for (int i = 0; i < pairs.length; i += 2) {
      if (pairs[i] < least
          || pairs[i] > index.lastIndex()
          || LogRecord.Type.ofCode((int) pairs[i + 1]).isEmpty()) {
        return Optional.of(
            new Flaw(
                "a known type of a record from " + least + " to " + index.lastIndex(),
                "type " + pairs[i + 1] + " of record " + pairs[i]));
      }
      least = pairs[i] + 1;
    }
    return Optional.empty();
  }

  private static long bytes(int records, int runs, int specials) {
    return FIXED_BYTES + 16L * runs + 16L * specials + 4L * (records + 1L);
  }

  private static long[] longs(ByteBuffer source, int count) {
    long[] values = new long[count];
    for (int i = 0; i < count; i++) {
      values[i] = source.getLong();
    }
    return values;
  }

  /** Throws {@link CorruptLogException} if the sealed segment has another size than its index. */
  void requireSize(Path segment, long bytes) {
    long expected = index.bytes();
    if (bytes != expected) {
      throw new CorruptLogException(
          segment,
          Math.min(bytes, expected),
          "a sealed segment of " + expected + " bytes",
          bytes + " bytes");
    }
  }
}
