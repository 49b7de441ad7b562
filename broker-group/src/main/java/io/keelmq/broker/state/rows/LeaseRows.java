package io.keelmq.broker.state.rows;

import io.keelmq.broker.state.model.FilterText;
import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.StateRecords.Cursor;
import io.keelmq.broker.state.model.StateRecords.Failure;
import io.keelmq.broker.state.model.StateRecords.GroupFilter;
import io.keelmq.broker.state.model.Unanswered;
import io.keelmq.broker.state.model.WantedBy;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import java.util.ArrayList;

/**
 * Encodes and decodes the values of {@link Table#LEASES}. New fields are added only at the end of a
 * row. A set of offsets is stored as the number of its ranges, then the gap and count of each, as
 * varints.
 */
public final class LeaseRows {

  /**
   * The batch that locks a message group, and the messages that are blocked.
   *
   * @param firstBlocked offset in the key of the first blocked row; -1 if there is none
   * @param lastBlocked offset in the key of the last blocked row; -1 if there is none
   */
  public record MessageGroupRow(LeaseId holder, long firstBlocked, long lastBlocked) {
    public static final long NONE = -1;

    public boolean hasBlocked() {
      return firstBlocked != NONE;
    }
  }

  /** Messages that are blocked until their message group is unlocked. */
  public record BlockedRow(OffsetSet offsets, int attempt) {}

  /**
   * The waiting messages that the same filters match.
   *
   * @param newest batch to which more messages are added until it is full
   */
  public record WaitingCount(long messages, LeaseId newest) {}

  private LeaseRows() {}

  public static byte[] cursor(Cursor cursor) {
    var out =
        new RowWriter(40)
            .int32(cursor.generation())
            .int64(cursor.nextOffset())
            .int32(cursor.batches())
            .int64(cursor.leased())
            .int64(cursor.ready())
            .int64(cursor.blocked());
    // Below the feature level of filters these fields are 0. They are omitted, so that the row does
    // not change.
    if (cursor.waitingBatches() != 0 || cursor.skipped() != 0) {
      out.int64(cursor.waiting())
          .int32(cursor.waitingBatches())
          .int64(cursor.skipped())
          .int64(cursor.unclaimed());
    }
    return out.done();
  }

  public static Cursor cursor(byte[] row) {
    var in = new RowReader(row);
    int generation = in.int32();
    long nextOffset = in.int64();
    int batches = in.int32();
    long leased = in.int64();
    long ready = in.int64();
    long blocked = in.int64();
    return in.hasMore()
        ? new Cursor(
            generation,
            nextOffset,
            batches,
            leased,
            ready,
            blocked,
            in.int64(),
            in.int32(),
            in.int64(),
            in.int64())
        : new Cursor(generation, nextOffset, batches, leased, ready, blocked);
  }

  public static byte[] batch(LeaseBatch batch) {
    var out =
        new RowWriter(
                32
                    + batch.clientId().length()
                    + batch.attemptId().length()
                    + 4 * batch.offsets().ranges())
            .int8(batch.state().code())
            .int32(batch.attempt())
            .int64(batch.hash())
            .int64(batch.deadlineMillis())
            .text(batch.clientId())
            .text(batch.attemptId());
    offsets(out, batch.offsets());
    if (batch.state() == LeaseBatch.State.WAITING) {
      out.int32(batch.wanted().judgedUpTo()).int8(batch.wanted().filters().size());
      batch.wanted().filters().forEach(out::int32);
    }
    // Below the level of FAILED_ATTEMPTS, a batch has neither of these.
    boolean hasFailure = !batch.failure().equals(Failure.UNKNOWN);
    if (hasFailure || !batch.unanswered().equals(Unanswered.NONE)) {
      out.varint(batch.unanswered().times()).int8(batch.unanswered().isAttempt() ? 1 : 0);
    }
    if (hasFailure) {
      Rows.failure(out, batch.failure());
    }
    return out.done();
  }

  public static LeaseBatch batch(LeaseId id, byte[] row) {
    var in = new RowReader(row);
    var state = LeaseBatch.State.ofCode(in.int8());
    int attempt = in.int32();
    long hash = in.int64();
    long deadlineMillis = in.int64();
    String clientId = in.text();
    String attemptId = in.text();
    OffsetSet offsets = offsets(in);
    return new LeaseBatch(
        id,
        state,
        offsets,
        attempt,
        hash,
        clientId,
        attemptId,
        deadlineMillis,
        state == LeaseBatch.State.WAITING ? wanted(in) : WantedBy.UNKNOWN,
        in.hasMore() ? new Unanswered((int) in.varint(), in.int8() == 1) : Unanswered.NONE,
        Rows.failure(in));
  }

  private static WantedBy wanted(RowReader in) {
    int judgedUpTo = in.int32();
    var filters = new ArrayList<Integer>();
    for (int left = in.int8(); left > 0; left--) {
      filters.add(in.int32());
    }
    return new WantedBy(judgedUpTo, filters);
  }

  public static byte[] waitingCount(WaitingCount count) {
    return new RowWriter(20)
        .int64(count.messages())
        .int64(count.newest().logIndex())
        .int32(count.newest().ordinal())
        .done();
  }

  public static WaitingCount waitingCount(byte[] row) {
    var in = new RowReader(row);
    return new WaitingCount(in.int64(), new LeaseId(in.int64(), in.int32()));
  }

  public static byte[] filter(GroupFilter filter) {
    return new RowWriter(11 + filter.text().expression().length())
        .int8(filter.text().kind().code())
        .text(filter.text().expression())
        .int64(filter.leftMillis())
        .done();
  }

  public static GroupFilter filter(int number, byte[] row) {
    var in = new RowReader(row);
    var kind = FilterText.Kind.ofCode(in.int8());
    return new GroupFilter(number, new FilterText(kind, in.text()), in.int64());
  }

  public static byte[] messageGroup(MessageGroupRow group) {
    return new RowWriter(28)
        .int64(group.holder().logIndex())
        .int32(group.holder().ordinal())
        .int64(group.firstBlocked())
        .int64(group.lastBlocked())
        .done();
  }

  public static MessageGroupRow messageGroup(byte[] row) {
    var in = new RowReader(row);
    return new MessageGroupRow(new LeaseId(in.int64(), in.int32()), in.int64(), in.int64());
  }

  public static byte[] blocked(BlockedRow blocked) {
    var out = new RowWriter(12 + 4 * blocked.offsets().ranges()).int32(blocked.attempt());
    return offsets(out, blocked.offsets()).done();
  }

  public static BlockedRow blocked(byte[] row) {
    var in = new RowReader(row);
    int attempt = in.int32();
    return new BlockedRow(offsets(in), attempt);
  }

  public static RowWriter offsets(RowWriter out, OffsetSet offsets) {
    out.varint(offsets.ranges());
    long end = 0;
    for (int range = 0; range < offsets.ranges(); range++) {
      out.varint(offsets.rangeFirst(range) - end);
      end = offsets.rangeEnd(range);
      out.varint(end - offsets.rangeFirst(range));
    }
    return out;
  }

  public static OffsetSet offsets(RowReader in) {
    var offsets = new OffsetSet.Builder();
    long end = 0;
    for (long ranges = in.varint(); ranges > 0; ranges--) {
      long first = end + in.varint();
      end = first + in.varint();
      offsets.add(first, end);
    }
    return offsets.build();
  }
}
