package io.keelmq.broker.state.table;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;

/**
 * Reads what {@link RowWriter} wrote. All rows are written by the broker, so a row that ends early
 * is a defect.
 */
public final class RowReader {

  /** Not a ByteBuffer, which would triple the size of the several readers that each send needs. */
  private final byte[] row;

  private int at;

  public RowReader(byte[] row) {
    this.row = row;
  }

  public RowReader skip(int bytes) {
    take(bytes);
    return this;
  }

  public int int8() {
    return (int) number(Byte.BYTES);
  }

  public int int16() {
    return (int) number(Short.BYTES);
  }

  public int int32() {
    return (int) number(Integer.BYTES);
  }

  public long int64() {
    return number(Long.BYTES);
  }

  public long varint() {
    long value = 0;
    for (int shift = 0; ; shift += 7) {
      int next = int8();
      value |= (long) (next & 0x7f) << shift;
      if (next < 0x80) {
        return value;
      }
    }
  }

  public String text() {
    int bytes = int16();
    return new String(row, take(bytes), bytes, StandardCharsets.UTF_8);
  }

  /** False at the end of the row. Rows of older versions may end before newer fields. */
  public boolean hasMore() {
    return at < row.length;
  }

  public byte[] rest() {
    return Arrays.copyOfRange(row, take(row.length - at), row.length);
  }

  /** Big-endian, without a sign. */
  private long number(int bytes) {
    long value = 0;
    for (int i = take(bytes); i < at; i++) {
      value = (value << 8) | (row[i] & 0xff);
    }
    return value;
  }

  /** Moves past some bytes, and returns the position of the first. */
  private int take(int bytes) {
    int first = Objects.checkFromIndexSize(at, bytes, row.length);
    at += bytes;
    return first;
  }
}
