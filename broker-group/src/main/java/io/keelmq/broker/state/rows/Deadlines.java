package io.keelmq.broker.state.rows;

import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.HeldId;
import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.table.OldestRows;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Deadlines, ordered by log time. A row only names what to check. The state at the due time decides
 * what happens, so an outdated row does no harm.
 *
 * <p>All queues can be due for retention at once. So from the level of {@link Feature#TOPIC_TIMERS}
 * on, these deadlines have a line of their own, which delays no other.
 *
 * <p>Owned by the apply thread.
 */
public final class Deadlines {

  /** The kind of a deadline. The codes are stored and never change. */
  public enum Kind {
    QUEUE_RETENTION(1),
    SWEEP_TOPIC(2),
    SWEEP_CONSUMER_GROUP(3),
    /** The timer of a pending run. From its feature level on, {@link Timers} has these. */
    HELD(4),
    LEASE(5),
    SWEEP_LEASES(6),
    LOCK(7),
    DROP_RETRIES(8),
    /** The deletion of old names and rows of a lite topic. */
    LITE_SWEEP(15),
    /** The end of the subscriptions of silent clients in a lite topic. */
    LITE_CLIENTS(16),
    /** Gives the imported retries of a queue to their consumer group. */
    IMPORTED_RETRIES(12),
    /** Counts the deleted messages of a queue that consumer groups had not read. */
    COUNT_MISSED(20),
    /** Takes deleted messages out of the batches of a consumer group in a queue. */
    DROP_DELETED(21),
    /** Deletes the delivered offsets that the unclaimed messages of a FIFO group do not need. */
    FORGET_DELIVERED(25),
    /** The next turn of a topic's {@link Timers}. */
    TURN(9);

    private final int code;

    Kind(int code) {
      this.code = code;
    }

    static Kind ofCode(int code) {
      for (Kind kind : values()) {
        if (kind.code == code) {
          return kind;
        }
      }
      throw new IllegalStateException("stored deadline of kind " + code + " is not known");
    }
  }

  /**
   * @param id of a topic or consumer group
   * @param queue 0 if the kind has no queue
   * @param held present with {@link Kind#HELD} only
   */
  public record Deadline(
      long timeMillis, Kind kind, long id, int queue, LeaseSubject lease, Optional<HeldId> held) {

    public Deadline(long timeMillis, Kind kind, long id, int queue) {
      this(timeMillis, kind, id, queue, LeaseSubject.NONE, Optional.empty());
    }

    Deadline(long timeMillis, Kind kind, long id, int queue, LeaseSubject lease) {
      this(timeMillis, kind, id, queue, lease, Optional.empty());
    }

    public static Deadline ofHeld(long timeMillis, long topicId, HeldId held) {
      return new Deadline(timeMillis, Kind.HELD, topicId, 0, LeaseSubject.NONE, Optional.of(held));
    }

    public static Deadline ofLiteSweep(long timeMillis, long topicId) {
      return new Deadline(timeMillis, Kind.LITE_SWEEP, topicId, 0);
    }

    public static Deadline ofLiteClients(long timeMillis, Subscription at) {
      return of(timeMillis, Kind.LITE_CLIENTS, at);
    }

    public static Deadline ofLock(long timeMillis, Subscription at) {
      return of(timeMillis, Kind.LOCK, at);
    }

    public static Deadline of(long timeMillis, Kind kind, Subscription at) {
      return new Deadline(
          timeMillis,
          kind,
          at.topicId(),
          at.queue(),
          new LeaseSubject(at.groupId(), 0, LeaseSubject.NONE.lease()));
    }

    public static Deadline ofLease(
        long timeMillis, Subscription at, int generation, LeaseId lease) {
      return new Deadline(
          timeMillis,
          Kind.LEASE,
          at.topicId(),
          at.queue(),
          new LeaseSubject(at.groupId(), generation, lease));
    }

    /**
     * For the deletion of those rows of {@code at} whose generation is below {@code generation}.
     */
    public static Deadline sweepOf(long timeMillis, Subscription at, int generation) {
      return new Deadline(
          timeMillis,
          Kind.SWEEP_LEASES,
          at.topicId(),
          at.queue(),
          new LeaseSubject(at.groupId(), generation, LeaseSubject.NONE.lease()));
    }

    public Deadline at(long otherTimeMillis) {
      return new Deadline(otherTimeMillis, kind, id, queue, lease, held);
    }

    /** For the kinds that have a consumer group only. */
    public Subscription subscription() {
      return new Subscription(id, lease.groupId(), queue);
    }
  }

  /** What a deadline of a lease or lock refers to, in addition to the topic and queue. */
  public record LeaseSubject(long groupId, int generation, LeaseId lease) {
    static final LeaseSubject NONE = new LeaseSubject(0, 0, new LeaseId(0, 0));
  }

  private static final byte[] END = new RowWriter(8).int64(Long.MAX_VALUE).done();

  /** Before the keys of that line. */
  private static final byte[] RETENTION = {(byte) 0x82};

  private final Tables tables;
  private final OldestRows oldest;
  private final OldestRows oldestRetention;

  /** Their times count from that of the command. Empty between two commands. */
  private final List<Deadline> deferred = new ArrayList<>();

  public Deadlines(Tables tables) {
    this.tables = tables;
    this.oldest = new OldestRows(tables, Table.DEADLINES, new byte[0], END);
    this.oldestRetention = new OldestRows(tables, Table.DEADLINES, RETENTION);
  }

  public Effect add(Deadline deadline) {
    boolean apart = isApart(deadline);
    byte[] key = apart ? ofRetention(key(deadline)) : key(deadline);
    tables.put(Table.DEADLINES, key, new byte[0]);
    (apart ? oldestRetention : oldest).added(key);
    return new Effect.DueAt(deadline.timeMillis());
  }

  /**
   * Adds a deadline that is due at once, for a step that many commands share. {@link #finish} gives
   * it its time and its effect.
   */
  public void addDue(Kind kind, Subscription at) {
    addLater(0, kind, at);
  }

  /** The same for a deadline that is due some time after the command. */
  public void addLater(long delayMillis, Kind kind, Subscription at) {
    deferred.add(Deadline.of(delayMillis, kind, at));
  }

  /** Ends a command. */
  public Outcome finish(LogEntryInfo entry, Outcome outcome) {
    if (deferred.isEmpty()) {
      return outcome;
    }
    var effects = new ArrayList<>(outcome.effects());
    deferred.forEach(
        deadline -> effects.add(add(deadline.at(entry.timeMillis() + deadline.timeMillis()))));
    deferred.clear();
    return new Outcome(outcome.reply(), effects);
  }

  public void remove(Deadline deadline) {
    byte[] key = key(deadline);
    // One from before the feature level is among the others, and is served first.
    boolean apart = isApart(deadline) && tables.get(Table.DEADLINES, key).isEmpty();
    tables.delete(Table.DEADLINES, apart ? ofRetention(key) : key);
  }

  /** The earliest deadlines that are not after {@code nowMillis}. */
  public List<Deadline> due(long nowMillis, int limit) {
    return oldest.below(Rows.int64(nowMillis + 1), limit).stream().map(Deadlines::read).toList();
  }

  /** The same in the line of retention. */
  public List<Deadline> dueRetention(long nowMillis, int limit) {
    return oldestRetention.below(ofRetention(Rows.int64(nowMillis + 1)), limit).stream()
        .map(Deadlines::read)
        .toList();
  }

  public OptionalLong earliest() {
    return earlier(oldest.first(1), oldestRetention.first(1));
  }

  /**
   * The same for readers without {@link OldestRows}. Slower, because the store skips over all rows
   * that were deleted before the first one.
   */
  public static OptionalLong earliest(TableReads tables) {
    return earlier(
        tables.range(Table.DEADLINES, new byte[0], END, 1),
        tables.range(Table.DEADLINES, RETENTION, ofRetention(END), 1));
  }

  private static OptionalLong earlier(List<TableReads.Row> one, List<TableReads.Row> other) {
    return Stream.concat(one.stream(), other.stream())
        .mapToLong(row -> read(row).timeMillis())
        .min();
  }

  private boolean isApart(Deadline deadline) {
    return (deadline.kind() == Kind.QUEUE_RETENTION
            || deadline.kind() == Kind.LITE_SWEEP
            || deadline.kind() == Kind.COUNT_MISSED
            || deadline.kind() == Kind.DROP_DELETED
            || deadline.kind() == Kind.FORGET_DELIVERED)
        && FeatureLevels.read(tables).allows(Feature.TOPIC_TIMERS);
  }

  private static byte[] ofRetention(byte[] key) {
    return new RowWriter(1 + key.length).raw(RETENTION).raw(key).done();
  }

  private static byte[] key(Deadline deadline) {
    var key =
        new RowWriter(45)
            .int64(deadline.timeMillis())
            .int8(deadline.kind().code)
            .int64(deadline.id());
    if (deadline.held().isPresent()) {
      HeldId held = deadline.held().get();
      return key.int64(held.logIndex()).int32(held.position()).done();
    }
    key.int32(deadline.queue());
    if (hasConsumerGroup(deadline.kind())) {
      key.int64(deadline.lease().groupId())
          .int32(deadline.lease().generation())
          .int64(deadline.lease().lease().logIndex())
          .int32(deadline.lease().lease().ordinal());
    }
    return key.done();
  }

  private static Deadline read(TableReads.Row row) {
    var in = new RowReader(row.key()).skip(row.key()[0] == RETENTION[0] ? 1 : 0);
    long timeMillis = in.int64();
    Kind kind = Kind.ofCode(in.int8());
    long id = in.int64();
    if (kind == Kind.HELD) {
      return Deadline.ofHeld(timeMillis, id, new HeldId(in.int64(), in.int32()));
    }
    int queue = in.int32();
    return hasConsumerGroup(kind)
        ? new Deadline(
            timeMillis,
            kind,
            id,
            queue,
            new LeaseSubject(in.int64(), in.int32(), new LeaseId(in.int64(), in.int32())))
        : new Deadline(timeMillis, kind, id, queue);
  }

  private static boolean hasConsumerGroup(Kind kind) {
    return kind == Kind.LEASE
        || kind == Kind.SWEEP_LEASES
        || kind == Kind.LOCK
        || kind == Kind.LITE_CLIENTS
        || kind == Kind.DROP_DELETED
        || kind == Kind.FORGET_DELIVERED
        || kind == Kind.IMPORTED_RETRIES;
  }
}
