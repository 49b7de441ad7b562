package io.keelmq.broker.state.rows;

import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.model.WantedBy;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import java.util.ArrayList;

/**
 * The keys of {@link Table#LEASES}. Each begins with topic, consumer group and queue, so that the
 * rows of a topic, of a group at a topic, and of a queue are adjacent. {@link Keys} lists them.
 */
public final class LeaseKeys {

  public static final char CURSOR = 'C';
  public static final char BATCH = 'L';
  public static final char READY = 'R';
  public static final char MESSAGE_GROUP = 'F';
  public static final char BLOCKED = 'K';

  /** A batch that waits for consumers with other filters. */
  public static final char WAITING = 'W';

  /** Waiting batches by matching filters and offset. */
  public static final char WAITING_FOR = 'V';

  /** The number of waiting messages by matching filters. */
  public static final char WAITING_COUNT = 'N';

  /** A filter of the group. Belongs to no queue and is stored at {@link #NO_QUEUE}. */
  public static final char FILTER = 'S';

  /** The generation in which the group has consumed the queues that this one replaced. */
  static final char EARLIER_CONSUMED = 'E';

  /** An imported retry that the group has not got yet. */
  public static final char IMPORTED_RETRY = 'I';

  /** The number of those retries. */
  public static final char IMPORTED_COUNT = 'J';

  /** The message groups that wait for the queues that this one replaced. */
  static final char AWAITED = 'H';

  /** The highest delivered offset of a message group, while the queue has unclaimed messages. */
  public static final char DELIVERED = 'G';

  /** Those message groups by that offset. */
  public static final char DELIVERED_AT = 'O';

  /** The offset of a start at the latest message that another broker group may move back. */
  static final char UNDECIDED_START = 'U';

  /** The number of the topic's queues when the group started. Stored at {@link #NO_QUEUE}. */
  public static final char START_QUEUES = 'B';

  /** The log time at which the group started, in any broker group. Stored at {@link #NO_QUEUE}. */
  public static final char START_TIME = 'T';

  /** The generation of the cursors after a subscription has ended. Stored at {@link #NO_QUEUE}. */
  public static final char FIRST_GENERATION = 'X';

  /** The different filters of a group of kind offset. Stored at {@link #NO_QUEUE}. */
  private static final char MEMBER_FILTERS = 'D';

  /** The pulls of a group of kind offset until its next commit. */
  public static final char QUEUE_START = 'P';

  /** The counts of missed messages at {@link #NO_QUEUE}, and their marks in each queue. */
  public static final char MISSED = 'M';

  /** The messages that an operator has withdrawn before the group passed them. */
  public static final char WITHDRAWN = 'Q';

  /** Sorts after all queues. */
  static final int NO_QUEUE = -1;

  /** Rows that are void when the queue has a newer generation. */
  static final char[] OF_GENERATION = {
    DELIVERED,
    DELIVERED_AT,
    BATCH,
    READY,
    MESSAGE_GROUP,
    BLOCKED,
    WAITING,
    WAITING_FOR,
    WAITING_COUNT,
    AWAITED,
    LiteKeys.POSITION,
    LiteKeys.PROGRESS
  };

  /** Bytes before a key's letter. */
  public static final int PREFIX_BYTES = 20;

  private LeaseKeys() {}

  public static byte[] ofTopic(long topicId) {
    return new RowWriter(8).int64(topicId).done();
  }

  public static byte[] ofGroup(long topicId, long groupId) {
    return new RowWriter(16).int64(topicId).int64(groupId).done();
  }

  public static byte[] cursor(Subscription at) {
    return of(at, CURSOR, 0).done();
  }

  public static byte[] earlierConsumed(Subscription at) {
    return of(at, EARLIER_CONSUMED, 0).done();
  }

  public static byte[] awaited(Subscription at, int generation) {
    return all(at, AWAITED, generation);
  }

  public static byte[] undecidedStart(Subscription at) {
    return of(at, UNDECIDED_START, 0).done();
  }

  public static byte[] importedRetry(Subscription at, long offset) {
    return of(at, IMPORTED_RETRY, 8).int64(offset).done();
  }

  public static byte[] importedRetryCount(Subscription at) {
    return of(at, IMPORTED_COUNT, 0).done();
  }

  public static byte[] queueStart(Subscription at) {
    return of(at, QUEUE_START, 0).done();
  }

  public static byte[] withdrawn(Subscription at) {
    return of(at, WITHDRAWN, 0).done();
  }

  public static byte[] missed(long topicId, long groupId) {
    return of(new Subscription(topicId, groupId, NO_QUEUE), MISSED, 0).done();
  }

  public static byte[] missedMarks(Subscription at) {
    return of(at, MISSED, 0).done();
  }

  public static byte[] startQueues(long topicId, long groupId) {
    return of(new Subscription(topicId, groupId, NO_QUEUE), START_QUEUES, 0).done();
  }

  public static byte[] startTime(long topicId, long groupId) {
    return of(new Subscription(topicId, groupId, NO_QUEUE), START_TIME, 0).done();
  }

  public static byte[] memberFilters(long topicId, long groupId) {
    return of(new Subscription(topicId, groupId, NO_QUEUE), MEMBER_FILTERS, 0).done();
  }

  public static byte[] firstGeneration(long topicId, long groupId) {
    return of(new Subscription(topicId, groupId, NO_QUEUE), FIRST_GENERATION, 0).done();
  }

  public static byte[] batch(Subscription at, int generation, LeaseId id) {
    return generation(at, BATCH, generation, 12).int64(id.logIndex()).int32(id.ordinal()).done();
  }

  public static byte[] ready(Subscription at, int generation, long firstOffset, LeaseId id) {
    return generation(at, READY, generation, 20)
        .int64(firstOffset)
        .int64(id.logIndex())
        .int32(id.ordinal())
        .done();
  }

  /** The first possible index key of ready batches that begin at this offset or later. */
  public static byte[] readyFrom(Subscription at, int generation, long firstOffset) {
    return generation(at, READY, generation, 8).int64(firstOffset).done();
  }

  public static byte[] messageGroup(Subscription at, int generation, long hash) {
    return generation(at, MESSAGE_GROUP, generation, 8).int64(hash).done();
  }

  public static byte[] delivered(Subscription at, int generation, long hash) {
    return generation(at, DELIVERED, generation, 8).int64(hash).done();
  }

  public static byte[] deliveredAt(Subscription at, int generation, long offset) {
    return generation(at, DELIVERED_AT, generation, 8).int64(offset).done();
  }

  public static byte[] blocked(Subscription at, int generation, long hash, long firstOffset) {
    return generation(at, BLOCKED, generation, 16).int64(hash).int64(firstOffset).done();
  }

  public static byte[] blockedOf(Subscription at, int generation, long hash) {
    return generation(at, BLOCKED, generation, 8).int64(hash).done();
  }

  public static byte[] waiting(Subscription at, int generation, LeaseId id) {
    return generation(at, WAITING, generation, 12).int64(id.logIndex()).int32(id.ordinal()).done();
  }

  public static byte[] waitingFor(
      Subscription at, int generation, WantedBy wanted, long firstOffset, LeaseId id) {
    return wanted(generation(at, WAITING_FOR, generation, 29), wanted)
        .int64(firstOffset)
        .int64(id.logIndex())
        .int32(id.ordinal())
        .done();
  }

  /** The first possible index key of waiting batches that begin at this offset or later. */
  public static byte[] waitingFrom(
      Subscription at, int generation, WantedBy wanted, long firstOffset) {
    return wanted(generation(at, WAITING_FOR, generation, 17), wanted).int64(firstOffset).done();
  }

  public static byte[] waitingAll(Subscription at, int generation, WantedBy wanted) {
    return wanted(generation(at, WAITING_FOR, generation, 9), wanted).done();
  }

  public static byte[] waitingCount(Subscription at, int generation, WantedBy wanted) {
    return wanted(generation(at, WAITING_COUNT, generation, 9), wanted).done();
  }

  private static RowWriter wanted(RowWriter key, WantedBy wanted) {
    key.int32(wanted.judgedUpTo()).int8(wanted.filters().size());
    wanted.filters().forEach(key::int32);
    return key;
  }

  /** Reads the matching filters from the key of a count. */
  public static WantedBy wantedOfCount(byte[] key) {
    var in = new RowReader(key).skip(PREFIX_BYTES + 5);
    int judgedUpTo = in.int32();
    var filters = new ArrayList<Integer>();
    for (int left = in.int8(); left > 0; left--) {
      filters.add(in.int32());
    }
    return new WantedBy(judgedUpTo, filters);
  }

  /** Reads the lease id, which is the last 12 bytes of an index key. */
  public static LeaseId waitingId(byte[] keyOfIndex) {
    var in = new RowReader(keyOfIndex).skip(keyOfIndex.length - 12);
    return new LeaseId(in.int64(), in.int32());
  }

  public static byte[] newestFilter(long topicId, long groupId) {
    return of(new Subscription(topicId, groupId, NO_QUEUE), FILTER, 0).done();
  }

  public static byte[] filter(long topicId, long groupId, int number) {
    return of(new Subscription(topicId, groupId, NO_QUEUE), FILTER, 5).int8(1).int32(number).done();
  }

  /** The key prefix of a group's filters. */
  public static byte[] filters(long topicId, long groupId) {
    return of(new Subscription(topicId, groupId, NO_QUEUE), FILTER, 1).int8(1).done();
  }

  public static int filterNumber(byte[] key) {
    return new RowReader(key).skip(PREFIX_BYTES + 2).int32();
  }

  /** The key prefix of the rows of one kind and generation. */
  public static byte[] all(Subscription at, char letter, int generation) {
    return generation(at, letter, generation, 0).done();
  }

  public static Subscription subscription(byte[] key) {
    var in = new RowReader(key);
    return new Subscription(in.int64(), in.int64(), in.int32());
  }

  public static LeaseId batchId(byte[] key) {
    var in = new RowReader(key).skip(PREFIX_BYTES + 5);
    return new LeaseId(in.int64(), in.int32());
  }

  public static LeaseId readyId(byte[] key) {
    var in = new RowReader(key).skip(PREFIX_BYTES + 13);
    return new LeaseId(in.int64(), in.int32());
  }

  public static long messageGroupHash(byte[] key) {
    return new RowReader(key).skip(PREFIX_BYTES + 5).int64();
  }

  private static RowWriter generation(Subscription at, char letter, int generation, int more) {
    return of(at, letter, 4 + more).int32(generation);
  }

  static RowWriter of(Subscription at, char letter, int more) {
    return new RowWriter(PREFIX_BYTES + 1 + more)
        .int64(at.topicId())
        .int64(at.groupId())
        .int32(at.queue())
        .int8(letter);
  }
}
