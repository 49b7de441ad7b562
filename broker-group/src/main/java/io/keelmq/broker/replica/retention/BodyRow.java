package io.keelmq.broker.replica.retention;

import io.keelmq.broker.state.machine.BodyAddresses;
import io.keelmq.broker.state.model.BodyAddress;
import io.keelmq.broker.state.table.Table;
import java.util.List;

/**
 * A row that refers to records in the log: a run, or a pending run. A hole in a queue has offsets,
 * but no body.
 *
 * @param queue {@link #PENDING} for a pending run
 * @param order rises with the key: the first offset, or the log index in the id of a pending run
 * @param messages the number of its offsets
 * @param isShared a dead letter or a retry; many of them may have one address
 * @param isPart whether {@code bytes} may include the records of other messages
 */
record BodyRow(
    long topicId,
    int queue,
    long order,
    BodyAddress address,
    int bytes,
    long messages,
    boolean isShared,
    boolean isPart) {

  static final int PENDING = -1;
  static final List<Table> TABLES = List.of(Table.RUNS, Table.HELD);

  static BodyRow of(Table table, byte[] key, byte[] value) {
    if (table == Table.HELD) {
      var held = BodyAddresses.held(key, value);
      boolean isRetry = held.run().source().isPresent();
      return new BodyRow(
          held.key().getTopicId(),
          PENDING,
          held.key().getHeld().getLogIndex(),
          held.run().address(),
          held.run().storedBytes(),
          0,
          isRetry,
          isRetry);
    }
    var row = BodyAddresses.run(key, value);
    var run = row.run();
    return new BodyRow(
        row.key().getTopicId(),
        row.key().getQueue(),
        run.firstOffset(),
        run.address(),
        run.storedBytes(),
        run.endOffset() - run.firstOffset(),
        run.source().isPresent(),
        run.isPart());
  }

  boolean hasBody() {
    return address.logIndex() >= 0;
  }

  /** This row alone. */
  Tally tally() {
    return new Tally(1, messages, bytes, isPart ? 1 : 0, mix(addressHash() + order), order, order);
  }

  /** Its body alone; equal for all rows that share the body. */
  Tally bodyTally() {
    return new Tally(1, 0, bytes, 0, addressHash(), address.logIndex(), address.logIndex());
  }

  private long addressHash() {
    return mix(mix(address.logIndex()) + address.position());
  }

  private static long mix(long value) {
    long product = value * 0x9e3779b97f4a7c15L;
    return product ^ (product >>> 29);
  }
}
