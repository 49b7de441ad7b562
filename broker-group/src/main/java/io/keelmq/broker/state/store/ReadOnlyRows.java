package io.keelmq.broker.state.store;

import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * The rows of a checkpoint, read where they are. No file is copied, created or changed, so the
 * folder may be on a read-only disk. Thread-safe.
 */
public final class ReadOnlyRows implements AutoCloseable {

  static {
    RocksLibrary.load();
  }

  private final RocksTables tables;

  private ReadOnlyRows(RocksTables tables) {
    this.tables = tables;
  }

  /**
   * @param checkpoint has all tables of this version
   * @throws StoreException if it is damaged
   */
  public static ReadOnlyRows open(Path checkpoint) {
    var options = new RocksOptions();
    var descriptors = new ArrayList<ColumnFamilyDescriptor>();
    descriptors.add(new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY, options.family()));
    for (Table table : Table.values()) {
      byte[] name = table.storedName().getBytes(StandardCharsets.UTF_8);
      descriptors.add(new ColumnFamilyDescriptor(name, options.table(table)));
    }
    var handles = new ArrayList<ColumnFamilyHandle>();
    try {
      RocksDB db =
          RocksDB.openReadOnly(options.database(), checkpoint.toString(), descriptors, handles);
      var families = new EnumMap<Table, ColumnFamilyHandle>(Table.class);
      for (Table table : Table.values()) {
        families.put(table, handles.get(families.size() + 1));
      }
      var database = new RocksDatabase(options, new RocksFolder.Opened(db, families, handles));
      return new ReadOnlyRows(new RocksTables(checkpoint, database));
    } catch (RocksDBException e) {
      options.close();
      throw new StoreException(checkpoint, "opening", e);
    }
  }

  public TableReads rows() {
    return tables.committed();
  }

  @Override
  public void close() {
    tables.close();
  }
}
