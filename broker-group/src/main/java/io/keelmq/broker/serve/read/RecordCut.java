package io.keelmq.broker.serve.read;

import java.nio.ByteBuffer;

/**
 * A part of a run's records that starts and ends at message boundaries. Immutable.
 *
 * @param from byte offset of the first record in the run
 * @param to byte offset after the last record
 * @param count number of messages
 */
public record RecordCut(int from, int to, int count) {

  /**
   * Selects stored records without parsing the messages.
   *
   * @param entry contains the records from {@code from} to {@code to}
   * @param skip number of messages to skip at the beginning
   * @param maxCount maximum number of messages, from 1
   * @param maxBytes maximum size; a single message may be larger
   * @throws IllegalStateException if the bytes contain fewer messages
   */
  static RecordCut of(ByteBuffer entry, int from, int to, long skip, long maxCount, int maxBytes) {
    int start = skip(entry, from, to, skip);
    int end = start;
    int count = 0;
    var head = new RecordHead();
    while (end < to && count < maxCount) {
      int behind = head.locate(entry, end, to);
      if (count > 0 && behind - start > maxBytes) {
        break;
      }
      end = behind;
      count++;
    }
    if (count == 0) {
      throw new IllegalStateException(
          "expected a record at byte " + start + " of the run, found the end of the run");
    }
    return new RecordCut(start, end, count);
  }

  /** Returns the position after this many records. */
  public static int skip(ByteBuffer entry, int from, int to, long records) {
    var head = new RecordHead();
    int at = from;
    for (long i = 0; i < records; i++) {
      at = head.locate(entry, at, to);
    }
    return at;
  }
}
