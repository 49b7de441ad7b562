package io.keelmq.broker.state.rows;

import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.HeldId;
import io.keelmq.broker.state.model.LeaseId;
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

/**
 * Deadlines, ordered by log time. A row only names what to check. The state at the due time decides
 * what happens, so an outdated row does no harm.
 *
 * <p>Owned by the apply thread.
 */
public final class Deadlines {

  /** The kind of a deadline. The codes are stored and never change. */
  public enum Kind {
    QUEUE_RETENTION(1),
    SWEEP_TOPIC(2),
    SWEEP_CONSUMER_GROUP(3),
    HELD(4),
    LEASE(5),
    SWEEP_LEASES(6),
    LOCK(7),
    DROP_RETRIES(8);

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
      throw new IllegalStateException("stored deadline of kind " + code + ", expected 1 to 8");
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

    public static Deadline ofLock(long timeMillis, Subscription at) {
      return new Deadline(
          timeMillis,
          Kind.LOCK,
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

  private final Tables tables;
  private final OldestRows oldest;

  public Deadlines(Tables tables) {
    this.tables = tables;
    this.oldest = new OldestRows(tables, Table.DEADLINES, new byte[0], END);
  }

  public Effect add(Deadline deadline) {
    byte[] key = key(deadline);
    tables.put(Table.DEADLINES, key, new byte[0]);
    oldest.added(key);
    return new Effect.DueAt(deadline.timeMillis());
  }

  public void remove(Deadline deadline) {
    tables.delete(Table.DEADLINES, key(deadline));
  }

  /** The earliest deadlines that are not after {@code nowMillis}. */
  public List<Deadline> due(long nowMillis, int limit) {
    var due = new ArrayList<Deadline>();
    byte[] end = new RowWriter(8).int64(nowMillis + 1).done();
    for (var row : oldest.below(end, limit)) {
      due.add(read(row.key()));
    }
    return due;
  }

  public OptionalLong earliest() {
    return timeOfFirst(oldest.first(1));
  }

  /**
   * The same for readers without {@link OldestRows}. Slower, because the store skips over all rows
   * that were deleted before the first one.
   */
  public static OptionalLong earliest(TableReads tables) {
    return timeOfFirst(tables.range(Table.DEADLINES, new byte[0], END, 1));
  }

  private static OptionalLong timeOfFirst(List<TableReads.Row> rows) {
    return rows.isEmpty()
        ? OptionalLong.empty()
        : OptionalLong.of(read(rows.get(0).key()).timeMillis());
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

  private static Deadline read(byte[] key) {
    var in = new RowReader(key);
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
    return kind == Kind.LEASE || kind == Kind.SWEEP_LEASES || kind == Kind.LOCK;
  }
}
