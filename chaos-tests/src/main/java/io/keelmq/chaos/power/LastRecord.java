package io.keelmq.chaos.power;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.Random;

/**
 * Damages the last record of a stopped replica's log, where it looks like a torn write. Stateless.
 */
public final class LastRecord {

  private LastRecord() {}

  /**
   * @return the index of the damaged record; empty if no active segment has one
   */
  public static OptionalLong flipBit(Path log, Random random) {
    return SegmentTail.of(log).filter(tail -> tail.end() > SegmentTail.HEADER_BYTES).stream()
        .mapToLong(tail -> flipBit(tail, random))
        .findAny();
  }

  private static long flipBit(SegmentTail tail, Random random) {
    // No record is shorter than its header.
    long position = tail.end() - 1L - random.nextInt(SegmentTail.RECORD_HEADER_BYTES);
    try (var file = new RandomAccessFile(tail.segment().toFile(), "rw")) {
      file.seek(position);
      int flipped = file.read() ^ (1 << random.nextInt(Byte.SIZE));
      file.seek(position);
      file.write(flipped);
      return tail.lastIndex();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot damage " + tail.segment(), e);
    }
  }
}
