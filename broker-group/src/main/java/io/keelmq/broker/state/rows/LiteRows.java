package io.keelmq.broker.state.rows;

import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;

/**
 * The values of the rows of {@link LiteKeys}. New fields are added only at the end of a row.
 *
 * <p>A message has an <i>offset</i> in the topic's queue, and a <i>number</i> within its name.
 */
public final class LiteRows {

  /**
   * The totals of a topic.
   *
   * @param messages those from {@code sweptOffset} on whose names have not expired
   * @param sweptOffset the messages before it have no rows, except the last one of each name
   * @param agedOffset no name has its last message before it
   */
  public record IndexRow(long names, long messages, long sweptOffset, long agedOffset) {

    public static final IndexRow EMPTY = new IndexRow(0, 0, 0, 0);

    public static IndexRow decode(byte[] row) {
      var in = new RowReader(row);
      return new IndexRow(in.varint(), in.varint(), in.varint(), in.varint());
    }

    public byte[] encode() {
      return new RowWriter(16)
          .varint(names)
          .varint(messages)
          .varint(sweptOffset)
          .varint(agedOffset)
          .done();
    }

    public IndexRow plus(long moreNames, long moreMessages) {
      return new IndexRow(names + moreNames, messages + moreMessages, sweptOffset, agedOffset);
    }

    public IndexRow at(long swept, long aged) {
      return new IndexRow(names, messages, swept, aged);
    }
  }

  /**
   * A name, from its first message until it expires.
   *
   * @param id the offset of the message that created it, plus 1. Leases have it as the hash of
   *     their message group, so two names never share one
   * @param first the number of its oldest message; {@code end} if all are deleted
   * @param end the number of its next message
   */
  public record NameRow(long id, String name, long first, long end) {

    public static NameRow decode(long id, byte[] row) {
      var in = new RowReader(row);
      return new NameRow(id, in.text(), in.varint(), in.varint());
    }

    public byte[] encode() {
      return new RowWriter(10 + name.length()).text(name).varint(first).varint(end).done();
    }

    public boolean isEmpty() {
      return first == end;
    }

    public NameRow between(long otherFirst, long otherEnd) {
      return new NameRow(id, name, otherFirst, otherEnd);
    }
  }

  /** The message at an offset. If its name has expired, the row is about to be deleted. */
  public record EntryRow(long nameId, long number, long timeMillis) {

    public static EntryRow decode(byte[] row) {
      var in = new RowReader(row);
      return new EntryRow(in.varint(), in.varint(), in.varint());
    }

    public byte[] encode() {
      return new RowWriter(16).varint(nameId).varint(number).varint(timeMillis).done();
    }
  }

  /**
   * The totals of a consumer group over all names.
   *
   * @param passed how many of all messages that the topic ever had are before the group's
   *     positions, or deleted
   * @param uncountedOffset after a reset, {@code passed} lacks the messages of expired names from
   *     this offset on; otherwise {@link #COUNTED}
   * @param lowestOffset the group needs no message before it
   * @param lost the messages that were deleted unconsumed since the group's last lease
   */
  public record ProgressRow(long passed, long uncountedOffset, long lowestOffset, long lost) {

    public static final long COUNTED = -1;

    public static ProgressRow decode(byte[] row) {
      var in = new RowReader(row);
      return new ProgressRow(in.int64(), in.int64(), in.int64(), in.int64());
    }

    public byte[] encode() {
      return new RowWriter(32)
          .int64(passed)
          .int64(uncountedOffset)
          .int64(lowestOffset)
          .int64(lost)
          .done();
    }
  }

  /** A client with at least one name, and the log time at which it loses its names. */
  public record ClientRow(int names, long deadlineMillis) {

    public static final ClientRow NONE = new ClientRow(0, 0);

    public static ClientRow decode(byte[] row) {
      var in = new RowReader(row);
      return new ClientRow(in.int32(), in.int64());
    }

    public byte[] encode() {
      return new RowWriter(12).int32(names).int64(deadlineMillis).done();
    }
  }

  private LiteRows() {}
}
