package io.keelmq.broker.replica.snapshot;

import io.keelmq.broker.replica.datadir.SnapshotFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The open readers of snapshots, and the files that each still needs.
 *
 * <p>JRaft keeps a replaced snapshot until its last reader is closed, and its links would keep all
 * deleted segments on the disk. A receiver requests files in the order of their names, so it gets
 * segments in the order in which retention deletes them. The links that all readers have passed are
 * deleted early. A restart never uses a replaced snapshot.
 *
 * <p>Thread-safe. The lock keeps a loan from ending while a file is deleted: JRaft fails to delete
 * a folder whose files disappear meanwhile.
 */
final class SnapshotLoans {

  /**
   * A receiver that has requested nothing for this long is gone, or is verifying the files. The
   * call that would report its end stays open for hours.
   */
  static final long SILENT_NANOS = TimeUnit.MINUTES.toNanos(30);

  private final LongSupplier nanos;
  private final List<Loan> loans = new CopyOnWriteArrayList<>();

  SnapshotLoans(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /** One reader. It needs all files, unless it sends them to a replica. */
  final class Loan {
    private final long index;
    private final Path folder;
    private volatile boolean sending;
    private volatile String neededFrom = "";
    private volatile long requestedNanos;

    private Loan(long index, Path folder) {
      this.index = index;
      this.folder = folder;
    }

    /** A replica needs the files from this name on. */
    void sendsFrom(String name) {
      neededFrom = name;
      requestedNanos = nanos.getAsLong();
      sending = true;
    }

    /** Call this before the reader is closed. */
    void end() {
      synchronized (SnapshotLoans.this) {
        loans.remove(this);
      }
    }
  }

  Loan begin(long index, Path folder) {
    var loan = new Loan(index, folder);
    loans.add(loan);
    return loan;
  }

  boolean isEmpty() {
    return loans.isEmpty();
  }

  /** The index of the oldest snapshot that is being sent. */
  OptionalLong oldestSent() {
    long now = nanos.getAsLong();
    return loans.stream()
        .filter(loan -> loan.sending && now - loan.requestedNanos < SILENT_NANOS)
        .mapToLong(loan -> loan.index)
        .min();
  }

  /**
   * Deletes the files of replaced snapshots that no reader needs.
   *
   * @param newest the index of a published snapshot; no loan of an earlier one may begin any more
   * @param physicalFirst of the log
   * @param diskLow whether receivers also lose the segments that the log has deleted; they then
   *     continue with a newer snapshot
   * @return the bytes of segments that the log has deleted and these snapshots still have
   */
  long release(long newest, long physicalFirst, boolean diskLow) throws IOException {
    String firstLive = SnapshotFile.LOG + "/%020d".formatted(physicalFirst);
    Map<String, Long> kept = new HashMap<>();
    for (Loan loan : loans) {
      if (loan.index >= newest) {
        continue;
      }
      for (String name : filesOf(loan)) {
        boolean dead = name.endsWith(".seg") && name.compareTo(firstLive) < 0;
        synchronized (this) {
          if (!loans.contains(loan)) {
            break;
          }
          Path file = loan.folder.resolve(name);
          if (!isNeeded(loan.index, name, dead && diskLow)) {
            Files.deleteIfExists(file);
          } else if (dead && Files.exists(file)) {
            kept.put(name, Files.size(file));
          }
        }
      }
    }
    return kept.values().stream().mapToLong(Long::longValue).sum();
  }

  private boolean isNeeded(long index, String name, boolean withheld) {
    return loans.stream()
        .filter(loan -> loan.index == index)
        .anyMatch(loan -> !loan.sending || (!withheld && name.compareTo(loan.neededFrom) >= 0));
  }

  private static List<String> filesOf(Loan loan) throws IOException {
    var names = new ArrayList<String>();
    for (String part : List.of(SnapshotFile.ROWS, SnapshotFile.LOG)) {
      try (var files = Files.newDirectoryStream(loan.folder.resolve(part))) {
        files.forEach(file -> names.add(part + "/" + file.getFileName()));
      } catch (NoSuchFileException e) {
        // The loan has ended meanwhile.
        return List.of();
      }
    }
    return names;
  }
}
