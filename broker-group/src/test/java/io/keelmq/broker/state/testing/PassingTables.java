package io.keelmq.broker.state.testing;

import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.Tables;
import java.util.List;
import java.util.Optional;

/**
 * Tables that forward all calls to other tables. Implementations override some calls to inject
 * faults.
 */
public interface PassingTables extends Tables {

  /** The tables that receive the calls. */
  Tables tables();

  @Override
  default void put(Table table, byte[] key, byte[] value) {
    tables().put(table, key, value);
  }

  @Override
  default void delete(Table table, byte[] key) {
    tables().delete(table, key);
  }

  @Override
  default Optional<byte[]> get(Table table, byte[] key) {
    return tables().get(table, key);
  }

  @Override
  default Optional<Row> floor(Table table, byte[] fromKey, byte[] key) {
    return tables().floor(table, fromKey, key);
  }

  @Override
  default List<Row> range(Table table, byte[] fromKey, byte[] toKey, int limit) {
    return tables().range(table, fromKey, toKey, limit);
  }
}
