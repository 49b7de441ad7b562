package io.keelmq.broker.state.machine;

import io.keelmq.broker.state.model.HeldId;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.topics.HeldMessages;
import io.keelmq.v1.log.HeldKey;
import io.keelmq.v1.log.RunKey;

/**
 * The addresses of message bodies, as the rows contain them. A log entry that no row of {@link
 * Table#RUNS} or {@link Table#HELD} refers to is not needed. It stays that way, because a body only
 * ever moves to a new entry.
 */
public final class BodyAddresses {

  /**
   * A row of {@link Table#RUNS}.
   *
   * @param run includes its address
   */
  public record OfRun(RunKey key, StoredRun run) {}

  /** A row of {@link Table#HELD}. */
  public record OfHeld(HeldKey key, StoredRun run) {}

  private BodyAddresses() {}

  public static OfRun run(byte[] key, byte[] value) {
    var in = new RowReader(key);
    var name =
        RunKey.newBuilder()
            .setTopicId(in.int64())
            .setQueue(in.int32())
            .setFirstOffset(in.int64())
            .build();
    return new OfRun(name, Rows.run(name.getFirstOffset(), value));
  }

  public static OfHeld held(byte[] key, byte[] value) {
    var in = new RowReader(key);
    var name =
        HeldKey.newBuilder()
            .setTopicId(in.int64())
            .setHeld(new HeldId(in.int64(), in.int32()).toProto())
            .build();
    return new OfHeld(name, HeldMessages.stored(HeldId.of(name.getHeld()), Rows.held(value)));
  }
}
