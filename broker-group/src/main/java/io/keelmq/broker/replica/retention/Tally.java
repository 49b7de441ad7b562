package io.keelmq.broker.replica.retention;

import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;

/**
 * Sums over a set of rows.
 *
 * @param parts the rows that are {@link BodyRow#isPart}
 * @param hash the sum of their hashes, which shows whether the removed rows are the added ones
 * @param low no row has a lower offset or index; a removal leaves it as it is
 * @param high no row has a higher one; likewise
 */
record Tally(long rows, long messages, long bytes, long parts, long hash, long low, long high) {

  static final Tally EMPTY = new Tally(0, 0, 0, 0, 0, Long.MAX_VALUE, -1);

  /**
   * @param sign 1 to add a row, -1 to remove it
   * @throws Miscount if the row cannot have been added
   */
  Tally with(Tally row, int sign) {
    if (sign < 0 && (row.low < low || row.high > high || (rows == 1) != (hash == row.hash))) {
      throw new Miscount("the removed " + row + " does not fit " + this);
    }
    return rows + sign == 0
        ? EMPTY
        : new Tally(
            rows + sign,
            messages + sign * row.messages,
            bytes + sign * row.bytes,
            parts + sign * row.parts,
            hash + sign * row.hash,
            Math.min(low, row.low),
            Math.max(high, row.high));
  }

  byte[] encode() {
    return rows == 0
        ? new byte[0]
        : new RowWriter(40)
            .varint(rows)
            .varint(messages)
            .varint(bytes)
            .varint(parts)
            .int64(hash)
            .varint(low)
            .varint(high)
            .done();
  }

  static Tally decode(byte[] value) {
    var in = new RowReader(value);
    return new Tally(
        in.varint(), in.varint(), in.varint(), in.varint(), in.int64(), in.varint(), in.varint());
  }
}
