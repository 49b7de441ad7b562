package io.keelmq.broker.state.store;

import io.keelmq.broker.state.table.Table;
import io.keelmq.failpoint.Failpoint;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import org.apache.commons.io.file.PathUtils;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksObject;
import org.rocksdb.SstFileReader;
import org.rocksdb.WriteBatch;

/**
 * Creates, opens and deletes the folder of a store.
 *
 * <p>A store is created under another name and renamed when it is complete. So a folder with the
 * right name is a store, possibly a damaged one, and RocksDB never replaces a missing file by an
 * empty database.
 */
final class RocksFolder {

  /**
   * The format of keys and values in the store. The state machine's rows have formats of their own.
   */
  static final int FORMAT = 1;

  /**
   * The same format, for a group above the first feature level. Versions without feature levels
   * reject it; otherwise they would misread its rows.
   */
  static final int RAISED_FORMAT = 2;

  private static final byte[] FORMAT_KEY = "format".getBytes(StandardCharsets.US_ASCII);
  private static final String DEFAULT = "default";
  private static final String DISCARDED = ".discarded";
  private static final String RESTORED = ".restored";

  static {
    RocksLibrary.load();
  }

  /** A database with its column families. */
  record Opened(
      RocksDB db, Map<Table, ColumnFamilyHandle> families, List<ColumnFamilyHandle> allFamilies) {}

  private RocksFolder() {}

  static RocksTables open(Path folder) {
    try {
      deleteTree(sibling(folder, DISCARDED));
      deleteTree(sibling(folder, RESTORED));
      if (!Files.exists(folder)) {
        create(folder);
      }
    } catch (IOException e) {
      throw new StoreException(folder, "preparing", e);
    }
    return new RocksTables(folder, openDatabase(folder));
  }

  private static RocksDatabase openDatabase(Path folder) {
    var options = new RocksOptions();
    try {
      Opened opened = open(folder, options, false);
      requireFormat(folder, opened, options);
      return new RocksDatabase(options, opened);
    } catch (RocksDBException e) {
      options.close();
      throw new StoreException(folder, "opening", e);
    } catch (StoreException e) {
      options.close();
      throw e;
    }
  }

  static void discard(Path folder) {
    try {
      putAside(folder);
      deleteTree(sibling(folder, DISCARDED));
    } catch (IOException e) {
      throw new StoreException(folder, "discarding", e);
    }
  }

  private static void putAside(Path folder) throws IOException {
    deleteTree(sibling(folder, DISCARDED));
    if (Files.exists(folder)) {
      Files.move(folder, sibling(folder, DISCARDED), StandardCopyOption.ATOMIC_MOVE);
      force(folder.toAbsolutePath().getParent());
    }
  }

  /**
   * Creates a store from a checkpoint, next to the one in {@code folder}, durably, and opens it
   * once to verify it. Files that never change are linked. The others are copied, because the store
   * will write to them.
   */
  static void prepare(Path folder, Path checkpoint) {
    Path restored = sibling(folder, RESTORED);
    try {
      deleteTree(restored);
      Files.createDirectories(restored);
      try (DirectoryStream<Path> files = Files.newDirectoryStream(checkpoint)) {
        for (Path file : files) {
          Path target = restored.resolve(file.getFileName());
          if (file.getFileName().toString().endsWith(".sst")) {
            Files.createLink(target, file);
          } else {
            Files.copy(file, target);
          }
          force(target);
          Failpoint.SWAP_FILE_PREPARED.hit();
        }
      }
      force(restored);
    } catch (IOException | UnsupportedOperationException e) {
      throw new StoreException(folder, "restoring the rows in " + checkpoint, e);
    }
    openDatabase(restored).close();
    Failpoint.SWAP_PREPARED.hit();
  }

  /** Replaces a closed store by the prepared one, and opens it. */
  static RocksDatabase swapInPrepared(Path folder) {
    try {
      putAside(folder);
      Failpoint.SWAP_OLD_ASIDE.hit();
      Files.move(sibling(folder, RESTORED), folder, StandardCopyOption.ATOMIC_MOVE);
      Failpoint.SWAP_RENAMED.hit();
      force(folder.toAbsolutePath().getParent());
      Failpoint.SWAP_PUBLISHED.hit();
      deleteTree(sibling(folder, DISCARDED));
      Failpoint.SWAP_DONE.hit();
    } catch (IOException e) {
      throw new StoreException(folder, "replacing", e);
    }
    return openDatabase(folder);
  }

  /** The damage in a file of rows; empty if there is none. */
  static Optional<StoreException> damage(Path folder, Path file) {
    try (var options = new Options();
        var reader = new SstFileReader(options)) {
      reader.open(file.toString());
      reader.verifyChecksum();
      return Optional.empty();
    } catch (RocksDBException e) {
      var failure = new StoreException(folder, "reading " + file.getFileName() + " again", e);
      return failure.isDamage() ? Optional.of(failure) : Optional.empty();
    }
  }

  private static void create(Path folder) throws IOException {
    Path parent = folder.toAbsolutePath().getParent();
    Files.createDirectories(parent);
    Path unfinished = sibling(folder, ".new");
    deleteTree(unfinished);
    try (var options = new RocksOptions()) {
      Opened opened = open(unfinished, options, true);
      try (var write = options.write();
          var flush = options.flush(true)) {
        opened.db().put(write, FORMAT_KEY, formatRow(FORMAT));
        opened.db().flush(flush, opened.allFamilies());
      } finally {
        close(opened);
      }
    } catch (RocksDBException e) {
      throw new StoreException(folder, "creating", e);
    }
    Failpoint.ROWS_CREATED.hit();
    Files.move(unfinished, folder, StandardCopyOption.ATOMIC_MOVE);
    force(parent);
  }

  private static Opened open(Path folder, RocksOptions options, boolean create)
      throws RocksDBException {
    if (!create) {
      refuseUnknownTables(folder);
    }
    var descriptors = new ArrayList<ColumnFamilyDescriptor>();
    descriptors.add(new ColumnFamilyDescriptor(utf8(DEFAULT), options.family()));
    for (Table table : Table.values()) {
      descriptors.add(new ColumnFamilyDescriptor(utf8(table.storedName()), options.table(table)));
    }
    var handles = new ArrayList<ColumnFamilyHandle>();
    // The first start of a version that adds a table creates it. RocksDB itself detects a missing
    // table of an older version, because its manifest still names the files.
    var database =
        options.database().setCreateIfMissing(create).setCreateMissingColumnFamilies(true);
    RocksDB db = RocksDB.open(database, folder.toString(), descriptors, handles);
    var families = new EnumMap<Table, ColumnFamilyHandle>(Table.class);
    // In the order of the descriptors. The first one is the default family.
    int handle = 1;
    for (Table table : Table.values()) {
      families.put(table, handles.get(handle++));
    }
    return new Opened(db, families, List.copyOf(handles));
  }

  private static void refuseUnknownTables(Path folder) throws RocksDBException {
    var known = new TreeSet<String>();
    known.add(DEFAULT);
    for (Table table : Table.values()) {
      known.add(table.storedName());
    }
    try (var listing = new Options()) {
      for (byte[] name : RocksDB.listColumnFamilies(listing, folder.toString())) {
        String found = new String(name, StandardCharsets.UTF_8);
        if (!known.contains(found)) {
          throw new StoreException(
              "store %s has a table \"%s\", expected only %s: it was written by a newer version; start that version"
                  .formatted(folder, found, known));
        }
      }
    }
  }

  /**
   * Closes a database that cannot be used. Until then RocksDB locks the folder by its name, even if
   * another folder has taken that name.
   */
  private static void requireFormat(Path folder, Opened opened, RocksOptions options)
      throws RocksDBException {
    boolean fit = false;
    // Not cached, so that the next opening in this process reads the file too.
    try (var once = options.readOnce()) {
      checkFormat(folder, opened.db().get(once, FORMAT_KEY));
      fit = true;
    } finally {
      if (!fit) {
        close(opened);
      }
    }
  }

  private static void checkFormat(Path folder, byte[] row) {
    if (Arrays.equals(row, formatRow(FORMAT)) || Arrays.equals(row, formatRow(RAISED_FORMAT))) {
      return;
    }
    if (row == null || row.length != 4) {
      throw new StoreException(
          "store %s has no format row, expected format %d: it is damaged or not a store; move the folder away and start again, its rows are rebuilt from the log"
              .formatted(folder, FORMAT),
          true);
    }
    throw new StoreException(
        "store %s has format %d, this version reads up to format %d: start the version that wrote it"
            .formatted(folder, ByteBuffer.wrap(row).getInt(), RAISED_FORMAT));
  }

  /** Marks the store as one of a raised group, together with the rows of that batch. */
  static void addRaisedFormat(WriteBatch writes) throws RocksDBException {
    writes.put(FORMAT_KEY, formatRow(RAISED_FORMAT));
  }

  private static byte[] formatRow(int format) {
    return ByteBuffer.allocate(4).putInt(format).array();
  }

  private static void close(Opened opened) {
    opened.allFamilies().forEach(RocksObject::close);
    opened.db().close();
  }

  private static Path sibling(Path folder, String suffix) {
    return folder.resolveSibling(folder.getFileName() + suffix);
  }

  private static void deleteTree(Path folder) throws IOException {
    if (Files.exists(folder)) {
      PathUtils.delete(folder);
    }
  }

  private static void force(Path fileOrFolder) throws IOException {
    try (var channel = FileChannel.open(fileOrFolder, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
