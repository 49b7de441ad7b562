package io.keelmq.broker.serve.read;

import io.keelmq.broker.serve.rpc.RecordScan;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;

/**
 * Reads the fields of a stored record that decide about its delivery: tag and message group. It
 * reads in place and skips the body. {@link RecordScan} validated the record before it was stored.
 * Owned by one thread and reused for each record.
 */
public final class RecordHead {

  private static final int VARINT = 0;
  private static final int FIXED64 = 1;
  private static final int LENGTH = 2;
  private static final int FIXED32 = 5;
  private static final int MESSAGE_ID = 1 << 3 | LENGTH;
  private static final int KEY = 2 << 3 | LENGTH;
  private static final int TAG = 3 << 3 | LENGTH;
  private static final int MESSAGE_GROUP = 6 << 3 | LENGTH;
  private static final int GZIP = 10 << 3 | VARINT;
  private static final int BODY = 15 << 3 | LENGTH;

  private ByteBuffer entry;
  private int from;
  private int at;
  private int end;
  private int tagFrom;
  private int tagLength;
  private int groupFrom;
  private int groupLength;

  /**
   * @param lengthAt position of the record's length in the run
   * @param to the record ends there or earlier
   * @return the position after the record
   * @throws IllegalStateException if there is no valid record
   */
  public int read(ByteBuffer inEntry, int lengthAt, int to) {
    locate(inEntry, lengthAt, to);
    tagLength = 0;
    groupLength = 0;
    while (at < end) {
      int key = (int) varint();
      switch (key) {
        case TAG -> {
          tagLength = length();
          tagFrom = at;
          at += tagLength;
        }
        case MESSAGE_GROUP -> {
          groupLength = length();
          groupFrom = at;
          at += groupLength;
        }
        default -> skip(key & 7);
      }
    }
    return end;
  }

  /** Like {@link #read}, but reads only the length. */
  int locate(ByteBuffer inEntry, int lengthAt, int to) {
    entry = inEntry;
    at = lengthAt;
    end = to;
    int length = length();
    from = at;
    end = at + length;
    return end;
  }

  public boolean isTakenBy(MessageFilter filter) {
    return filter.takes(this);
  }

  /** Returns the entry that contains the last record read. */
  ByteBuffer entry() {
    return entry;
  }

  int tagFrom() {
    return tagFrom;
  }

  /** 0 if there is no tag. */
  int tagLength() {
    return tagLength;
  }

  /**
   * Returns the whole message without its length, not copied. Valid until the next record is read.
   */
  public ByteBuffer message() {
    return entry.slice(from, end - from);
  }

  /** Empty if there is none. */
  public String messageGroup() {
    return groupLength == 0
        ? ""
        : StandardCharsets.UTF_8.decode(entry.slice(groupFrom, groupLength)).toString();
  }

  public long messageGroupHash() {
    return MessageGroupHash.of(entry, groupFrom, groupLength);
  }

  /** Passes on the message id and each key of the last record, as UTF-8. */
  public void forEachName(Consumer<ByteBuffer> action) {
    for (at = from; at < end; ) {
      int key = (int) varint();
      if (key == MESSAGE_ID || key == KEY) {
        int length = length();
        action.accept(entry.slice(at, length));
        at += length;
      } else {
        skip(key & 7);
      }
    }
  }

  /**
   * @param bytes a view of the run
   */
  public record Body(ByteBuffer bytes, boolean gzip) {}

  public Body body() {
    ByteBuffer bytes = entry.slice(from, 0);
    boolean gzip = false;
    for (at = from; at < end; ) {
      int key = (int) varint();
      if (key == BODY) {
        int length = length();
        bytes = entry.slice(at, length);
        at += length;
      } else if (key == GZIP) {
        gzip = varint() != 0;
      } else {
        skip(key & 7);
      }
    }
    return new Body(bytes, gzip);
  }

  private void skip(int wireType) {
    switch (wireType) {
      case VARINT -> varint();
      case FIXED64 -> forward(8);
      case FIXED32 -> forward(4);
      case LENGTH -> {
        int length = length();
        at += length;
      }
      default -> throw noRecord("wire type " + wireType);
    }
  }

  private void forward(int count) {
    if (count > end - at) {
      throw noRecord("a field that is truncated");
    }
    at += count;
  }

  private int length() {
    long length = varint();
    if (length < 0 || length > end - at) {
      throw noRecord("length " + length);
    }
    return (int) length;
  }

  private long varint() {
    long value = 0;
    // Protobuf allows padding to 10 bytes, and records are stored as they were sent.
    for (int shift = 0; shift < 70; shift += 7) {
      if (at >= end) {
        break;
      }
      byte b = entry.get(at++);
      value |= (long) (b & 0x7f) << shift;
      if (b >= 0) {
        return value;
      }
    }
    throw noRecord("a number that is truncated");
  }

  private IllegalStateException noRecord(String found) {
    return new IllegalStateException(
        "byte " + at + " of the run: expected a record, found " + found);
  }
}
