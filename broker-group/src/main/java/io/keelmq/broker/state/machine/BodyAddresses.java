package io.keelmq.broker.state.machine;

import io.keelmq.broker.state.model.BodyAddress;
import io.keelmq.broker.state.model.Command.HeldKey;
import io.keelmq.broker.state.model.Command.RunKey;
import io.keelmq.broker.state.model.HeldId;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.Table;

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

  /**
   * A row of {@link Table#HELD}.
   *
   * @param bytes as they are stored
   */
  public record OfHeld(HeldKey key, BodyAddress address, int bytes, boolean isRetry) {}

  private BodyAddresses() {}

  public static OfRun run(byte[] key, byte[] value) {
    var in = new RowReader(key);
    var name = new RunKey(in.int64(), in.int32(), in.int64());
    return new OfRun(name, Rows.run(name.firstOffset(), value));
  }

  public static OfHeld held(byte[] key, byte[] value) {
    var in = new RowReader(key);
    var name = new HeldKey(in.int64(), new HeldId(in.int64(), in.int32()));
    var row = Rows.held(value);
    return new OfHeld(name, row.address(name.held()), row.storedBytes(), row.source().isPresent());
  }
}
