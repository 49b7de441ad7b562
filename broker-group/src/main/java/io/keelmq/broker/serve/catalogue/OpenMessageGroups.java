package io.keelmq.broker.serve.catalogue;

import io.keelmq.broker.Replica;
import io.keelmq.broker.serve.read.RecordHead;
import io.keelmq.broker.serve.read.RecordSource;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.QueueOrder;
import io.keelmq.broker.state.model.StateRecords.Cursor;
import io.keelmq.broker.state.model.StateRecords.QueueBounds;
import io.keelmq.broker.state.model.Subscription;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Finds the message groups of which a FIFO consumer group has unacknowledged or undelivered
 * messages in a closed queue. Messages without a message group count as one; see {@link
 * QueueOrder}. Stateless.
 */
final class OpenMessageGroups {

  /**
   * Only their records name the message groups of undelivered messages, so these are read up to two
   * limits. Consumers soon move the cursor past a longer backlog: it also passes blocked messages.
   */
  static final int MAX_UNDELIVERED_MESSAGES = 1_024;

  private static final int MAX_UNDELIVERED_BYTES = 1 << 20;

  private OpenMessageGroups() {}

  /** Their hashes; empty if there are too many, or if they cannot be read now. Reads bodies. */
  static Optional<SortedSet<Long>> of(Replica replica, Subscription at) {
    StateView state = replica.state();
    // Entries are applied meanwhile. A message that the cursor passes after this line is read as
    // undelivered, and one that it has passed keeps its message group locked until it is settled.
    Optional<Cursor> cursor = cursor(state, at);
    if (cursor.isEmpty()) {
      return Optional.empty();
    }
    int generation = cursor.get().generation();
    Optional<SortedSet<Long>> open = undelivered(replica, at, cursor.get().nextOffset());
    if (open.isEmpty()) {
      return open;
    }
    if (!state.unorderedBatches(at).isEmpty()) {
      open.get().add(QueueOrder.HASH);
    }
    Optional<List<Long>> unsettled =
        state.unsettledMessageGroups(at, generation, Limits.MAX_AWAITED_MESSAGE_GROUPS);
    if (unsettled.isEmpty()
        || cursor(state, at).filter(now -> now.generation() == generation).isEmpty()) {
      return Optional.empty();
    }
    open.get().addAll(unsettled.get());
    return open;
  }

  private static Optional<Cursor> cursor(StateView state, Subscription at) {
    return state.cursor(at.groupId(), at.topicId(), at.queue());
  }

  private static Optional<SortedSet<Long>> undelivered(
      Replica replica, Subscription at, long nextOffset) {
    QueueBounds bounds = replica.state().bounds(at.topicId(), at.queue());
    long first = Math.max(nextOffset, bounds.firstOffset());
    OffsetSet offsets =
        replica.state().holes(at.topicId(), at.queue()).outside(first, bounds.endOffset());
    int count = offsets.size();
    var hashes = new TreeSet<Long>();
    if (count == 0) {
      return Optional.of(hashes);
    }
    if (count > MAX_UNDELIVERED_MESSAGES) {
      return Optional.empty();
    }

    RecordSource.Found found =
        new RecordSource(replica.log())
            .read(
                offsets,
                RecordSource.runs(replica.state(), at.topicId(), at.queue(), offsets),
                MAX_UNDELIVERED_BYTES);
    if (found.offsets().size() < count) {
      return Optional.empty();
    }
    ByteBuffer records = ByteBuffer.wrap(found.records().toByteArray());
    var head = new RecordHead();
    for (int position = 0; position < records.limit(); ) {
      position = head.read(records, position, records.limit());
      hashes.add(QueueOrder.lockOf(head.messageGroupHash()));
    }

    return Optional.of(hashes);
  }
}
