package io.keelmq.broker.state.store;

import io.keelmq.broker.state.table.Table;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Sees every change of a store's tables, and keeps {@link LocalRows} in step with them. */
public interface RowObserver {

  /**
   * @param changes of each table, by key; an absent value is a deletion
   * @param write makes them visible; must be run once
   */
  default void commit(Function<Table, Map<byte[], Optional<byte[]>>> changes, Runnable write) {
    write.run();
  }

  /** The local rows that this writes become durable together with the committed rows. */
  default void beforeFlush() {}

  /**
   * @param replace replaces all rows, the local ones included; must be run once
   */
  default void restore(Runnable replace) {
    replace.run();
  }
}
