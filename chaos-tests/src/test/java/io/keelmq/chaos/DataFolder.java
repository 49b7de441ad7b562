package io.keelmq.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DBOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/** The data folder of a stopped replica, and ways to damage it. For one thread. */
public record DataFolder(Path path) {

  /** All segments except the last one, in ascending order. */
  public List<Path> sealedSegments() {
    List<Path> all = segments();
    return all.subList(0, all.size() - 1);
  }

  public Path activeSegment() {
    List<Path> all = segments();
    return all.getLast();
  }

  public Path firstMeta() {
    return path.resolve("log").resolve("first.meta");
  }

  public Path identity() {
    return path.resolve("identity");
  }

  public Path raftMeta() {
    return path.resolve("raft-meta");
  }

  Path log() {
    return path.resolve("log");
  }

  Path store() {
    return path.resolve("store");
  }

  private List<Path> segments() {
    try (var files = Files.list(log())) {
      return files.filter(file -> file.toString().endsWith(".seg")).sorted().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public void copyTo(Path target) {
    delete(target);
    try (var files = Files.walk(path)) {
      for (Path file : files.toList()) {
        Path copy = target.resolve(path.relativize(file));
        Files.copy(file, copy, StandardCopyOption.COPY_ATTRIBUTES);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void delete(Path tree) {
    if (!Files.exists(tree)) {
      return;
    }
    try (var files = Files.walk(tree)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * The files that acknowledged messages and votes depend on: their names, each with a hash of its
   * content.
   */
  public List<String> contents() {
    var contents = new TreeMap<String, Integer>();
    try (var files = Files.walk(path)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String name = path.relativize(file).toString();
        // RocksDB writes a log file whenever it opens the folder, and the lock files contain a
        // process id.
        if (!name.startsWith("store") && !name.endsWith(".lock")) {
          contents.put(name, Arrays.hashCode(Files.readAllBytes(file)));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    var lines = new ArrayList<String>();
    contents.forEach((name, hash) -> lines.add(name + " " + hash));
    return lines;
  }

  /**
   * Also deletes the segment's index, because the broker would remove a single one as a leftover.
   */
  void deleteSegment(Path segment) {
    delete(segment);
    delete(segment.resolveSibling(segment.getFileName().toString().replace(".seg", ".idx")));
  }

  static void cut(Path file, int bytes) {
    change(file, all -> Arrays.copyOf(all, all.length - bytes));
  }

  static void flip(Path file, long at) {
    change(
        file,
        all -> {
          all[(int) at] ^= 0x10;
          return all;
        });
  }

  /**
   * Flips the last byte of the entry in the middle of a segment. Readers skip an entry's header.
   */
  static void flipMessage(Path segment) {
    change(
        segment,
        all -> {
          // FORMAT.md has the sizes of both headers, and the position of a record's length.
          int end = 32;
          while (end <= all.length / 2) {
            end += 44 + ByteBuffer.wrap(all).getInt(end + 12);
          }
          all[end - 1] ^= 0x10;
          return all;
        });
  }

  /** Writes a newer format number into the head of a log file. */
  public static void makeNewer(Path file, int checksummedBytes) {
    change(
        file,
        all -> {
          var bytes = ByteBuffer.wrap(all);
          bytes.putInt(8, bytes.getInt(8) + 1);
          var crc = new CRC32C();
          crc.update(all, 0, 12);
          crc.update(all, 16, checksummedBytes - 16);
          bytes.putInt(12, (int) crc.getValue());
          return all;
        });
  }

  /** Replaces text in the identity file and updates its checksum. */
  void rewriteIdentity(String found, String replacement) {
    change(
        identity(),
        all -> {
          String text = new String(all, UTF_8);
          String body =
              text.substring(0, text.lastIndexOf("crc32c ")).replaceAll(found, replacement);
          var crc = new CRC32C();
          crc.update(body.getBytes(UTF_8));
          return (body + "crc32c %08x\n".formatted(crc.getValue())).getBytes(UTF_8);
        });
  }

  /** Gives the rows a newer format number. */
  public void makeStoreNewer() {
    byte[] newer = ByteBuffer.allocate(4).putInt(3).array();
    inFamily("default", (db, family) -> db.put(family, "format".getBytes(UTF_8), newer));
  }

  /** Simulates a defect in applying: all later digests differ. */
  void makeStateDiverge() {
    byte[] key = {'A'};
    inFamily(
        "meta",
        (db, family) -> {
          byte[] applied = db.get(family, key);
          applied[applied.length - 1] ^= 1;
          db.put(family, key, applied);
        });
  }

  /**
   * Changes the end offset of the last queue of the last topic, as a flipped bit in memory could
   * before the row is stored. The digest differs only after an entry has read the row.
   */
  void makeLastQueueWrong() {
    inFamily(
        "catalog",
        (db, family) -> {
          try (RocksIterator rows = db.newIterator(family)) {
            rows.seekForPrev(new byte[] {'R'});
            if (!rows.isValid() || rows.key()[0] != 'Q') {
              throw new IllegalStateException("there is no queue in " + store());
            }
            byte[] row = rows.value();
            row[2 * Long.BYTES - 1] ^= 1;
            db.put(family, rows.key(), row);
          }
        });
  }

  private interface StoreChange {
    void in(RocksDB db, ColumnFamilyHandle family) throws RocksDBException;
  }

  private void inFamily(String wanted, StoreChange change) {
    RocksDB.loadLibrary();
    try (var listing = new Options();
        var options = new DBOptions()) {
      var families = new ArrayList<ColumnFamilyDescriptor>();
      for (byte[] name : RocksDB.listColumnFamilies(listing, store().toString())) {
        families.add(new ColumnFamilyDescriptor(name));
      }
      var handles = new ArrayList<ColumnFamilyHandle>();
      try (RocksDB db = RocksDB.open(options, store().toString(), families, handles)) {
        for (ColumnFamilyHandle family : handles) {
          if (new String(family.getName(), UTF_8).equals(wanted)) {
            change.in(db, family);
          }
        }
        handles.forEach(ColumnFamilyHandle::close);
      }
    } catch (RocksDBException e) {
      throw new IllegalStateException(e);
    }
  }

  private interface Change {
    byte[] of(byte[] all);
  }

  private static void change(Path file, Change change) {
    try {
      Files.write(file, change.of(Files.readAllBytes(file)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
