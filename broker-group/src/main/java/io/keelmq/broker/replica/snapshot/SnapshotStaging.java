package io.keelmq.broker.replica.snapshot;

import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.storage.snapshot.local.LocalSnapshotWriter;
import io.keelmq.broker.replica.datadir.BadSnapshotException;
import io.keelmq.broker.replica.datadir.SnapshotFile;
import io.keelmq.broker.replica.datadir.SnapshotFile.Content;
import io.keelmq.broker.replica.datadir.SnapshotFiles;
import io.keelmq.broker.replica.datadir.SnapshotListing;
import io.keelmq.common.Sizes;
import io.keelmq.raftlog.SegmentSummary;
import io.keelmq.raftlog.SegmentedLog;
import io.keelmq.raftlog.disk.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The folder in which a downloaded snapshot is assembled before it is published. Owned by the
 * download's thread.
 *
 * <p>Segments of two replicas need not be equal byte by byte. A sealed segment with the same base
 * index, last index and content checksum has the same entries, and replaces the leader's segment,
 * with its own index file and checksums. Every file is read and verified before it is accepted,
 * including those of this replica; a damaged file is copied again.
 */
final class SnapshotStaging {

  private static final Logger LOG = LoggerFactory.getLogger(SnapshotStaging.class);

  /** Kept free for the log, term and vote. */
  private static final long RESERVE_BYTES = 64L << 20;

  /** The bytes that all downloads of this process still have to write. */
  private static final AtomicLong EXPECTED = new AtomicLong();

  private final LocalSnapshotWriter writer;
  private final Disk disk;
  private final Path folder;
  private final SnapshotCounters counters;
  private final BooleanSupplier stopped;

  /** Files that are still needed, by name. */
  private final Map<String, SnapshotFile> missing = new TreeMap<>();

  private int skipped;
  private int copied;
  private long copiedBytes;
  private long seedBytes;

  /** This download's part of {@link #EXPECTED}. */
  private long expectedBytes;

  private SnapshotStaging(
      LocalSnapshotWriter writer, Disk disk, SnapshotCounters counters, BooleanSupplier stopped) {
    this.writer = writer;
    this.disk = disk;
    this.folder = Path.of(writer.getPath());
    this.counters = counters;
    this.stopped = stopped;
  }

  static SnapshotStaging open(
      RaftSnapshotStorage storage, SnapshotCounters counters, BooleanSupplier stopped)
      throws IOException {
    var writer = (LocalSnapshotWriter) storage.create(false);
    if (writer == null) {
      // The files of an earlier attempt cannot be read.
      writer = (LocalSnapshotWriter) storage.create(true);
    }
    if (writer == null) {
      throw new IOException(
          "the folder for a snapshot cannot be created; see the log for the reason");
    }
    var staging = new SnapshotStaging(writer, storage.disk(), counters, stopped);
    Files.createDirectories(staging.folder.resolve(SnapshotFile.ROWS));
    Files.createDirectories(staging.folder.resolve(SnapshotFile.LOG));
    return staging;
  }

  /** Keeps the files of an earlier attempt that belong to this snapshot. */
  void keepWhatFits(SnapshotListing wanted) throws IOException {
    wanted.files().forEach(file -> missing.put(file.name(), file));
    SnapshotListing here = SnapshotListing.of(List.copyOf(writer.listFiles()), writer::getFileMeta);
    for (SnapshotFile file : here.files()) {
      writer.removeFile(file.name());
      if (!file.isSidecar()) {
        keepIfWanted(file, here);
      }
    }
    deleteUnlisted();
  }

  private void keepIfWanted(SnapshotFile file, SnapshotListing here) throws IOException {
    SnapshotFile wanted = missing.get(file.name());
    boolean asGood =
        wanted != null
            && (wanted.equals(file)
                || (wanted.content().isPresent() && wanted.content().equals(file.content())));
    if (!asGood) {
      return;
    }
    if (file.content().isEmpty()) {
      accept(List.of(file));
      return;
    }
    var sidecar = here.file(SnapshotFile.sidecarOf(file.name()));
    if (sidecar.isPresent() && accept(List.of(file, sidecar.get()))) {
      skipped++;
      counters.segmentsSkipped.increment();
    }
  }

  private void deleteUnlisted() throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (writer.getFileMeta(folder.relativize(file).toString()) == null) {
          Files.delete(file);
        }
      }
    }
  }

  /** Links the segments of this replica that have the wanted content. */
  void linkSegmentsOf(SegmentedLog log) throws IOException {
    Map<String, SegmentSummary> sealed =
        log.sealedSegments().stream()
            .collect(
                Collectors.toMap(s -> SnapshotFile.LOG + "/" + s.file().getFileName(), s -> s));
    for (SnapshotFile wanted : List.copyOf(missing.values())) {
      SegmentSummary own = sealed.get(wanted.name());
      if (own != null
          && wanted.content().isPresent()
          && wanted.content().get().equals(Content.of(own))) {
        // The first use of a segment verifies its sidecar, and rebuilds a damaged one.
        if (log.term(own.baseIndex()).isPresent()) {
          link(wanted.name(), own);
        }
      }
    }
  }

  /** Takes the operator's seeds for segments that are still needed. */
  void takeSeeds(SeedFolder seeds) throws IOException {
    for (SnapshotFile wanted : List.copyOf(missing.values())) {
      Optional<SegmentSummary> taken = seeds.take(wanted, path(wanted));
      if (taken.isPresent()) {
        filesOf(wanted.name(), taken.get()).forEach(this::count);
        skipped++;
        seedBytes += taken.get().bytes();
        counters.segmentsSkipped.increment();
      }
    }
  }

  private void link(String name, SegmentSummary own) throws IOException {
    String sidecar = SnapshotFile.sidecarOf(name);
    try {
      Files.createLink(folder.resolve(name), own.file());
      Files.createLink(folder.resolve(sidecar), own.sidecar());
    } catch (NoSuchFileException e) {
      // Retention has deleted the segment, so it is copied from the leader. No link to one of the
      // two files may remain, because the copy would be written into it.
      Files.deleteIfExists(folder.resolve(name));
      Files.deleteIfExists(folder.resolve(sidecar));
      return;
    } catch (UnsupportedOperationException e) {
      throw new IOException("the file system of " + folder + " has no hard links", e);
    }
    if (accept(filesOf(name, own))) {
      skipped++;
      counters.segmentsSkipped.increment();
    }
  }

  private List<SnapshotFile> filesOf(String name, SegmentSummary segment) throws IOException {
    String sidecar = SnapshotFile.sidecarOf(name);
    Path index = folder.resolve(sidecar);
    long indexBytes = Files.size(index);
    return List.of(
        new SnapshotFile(
            name, segment.bytes(), segment.checksum(), Optional.of(Content.of(segment))),
        new SnapshotFile(
            sidecar,
            indexBytes,
            SnapshotFiles.checksum(index, indexBytes, stopped),
            Optional.empty()));
  }

  /** Returns true if the files are intact, and so need not be copied. Deletes them otherwise. */
  private boolean accept(List<SnapshotFile> files) throws IOException {
    try {
      for (SnapshotFile file : files) {
        SnapshotFiles.requireAsListed(path(file), file, stopped);
      }
    } catch (BadSnapshotException e) {
      LOG.warn("copying a file again that is damaged here: {}", e.getMessage());
      for (SnapshotFile file : files) {
        Files.deleteIfExists(path(file));
      }
      return false;
    }
    files.forEach(this::count);
    return true;
  }

  private void count(SnapshotFile file) {
    writer.addFile(file.name(), file.listed());
    missing.remove(file.name());
  }

  /** The files to be copied, by name: {@link SnapshotLoans} of the sender relies on that order. */
  List<SnapshotFile> missing() {
    return new ArrayList<>(missing.values());
  }

  /**
   * @throws IOException if the missing files do not fit on the disk, besides those of other
   *     downloads
   */
  void requireSpace() throws IOException {
    expect(missing.values().stream().mapToLong(SnapshotFile::bytes).sum());
    long needed = EXPECTED.get();
    long free = Files.getFileStore(folder).getUsableSpace();
    if (needed + RESERVE_BYTES > free) {
      throw new IOException(
          "snapshots need %s plus a reserve of %s in %s, only %s are free: free disk space"
              .formatted(Sizes.text(needed), Sizes.text(RESERVE_BYTES), folder, Sizes.text(free)));
    }
  }

  private void expect(long bytes) {
    EXPECTED.addAndGet(bytes - expectedBytes);
    expectedBytes = bytes;
  }

  Path path(SnapshotFile file) {
    return folder.resolve(file.name());
  }

  /**
   * Accepts a file that was copied.
   *
   * @throws BadSnapshotException if it does not match the listing; only this file is deleted
   */
  void add(SnapshotFile file) throws IOException {
    Path path = path(file);
    SnapshotFiles.force(disk, path);
    expect(expectedBytes - file.bytes());
    copiedBytes += file.bytes();
    counters.bytesCopied.add(file.bytes());
    try {
      SnapshotFiles.requireAsListed(path, file, stopped);
    } catch (BadSnapshotException e) {
      Files.delete(path);
      throw e;
    }
    if (file.name().endsWith(".seg")) {
      copied++;
      counters.segmentsCopied.increment();
    }
    count(file);
  }

  /** Publishes the snapshot durably. The previous one is deleted. */
  void publish(SnapshotMeta meta) throws IOException {
    if (!missing.isEmpty()) {
      throw new IllegalStateException("still missing: " + missing.keySet());
    }
    expect(0);
    SnapshotFiles.forceFolders(disk, folder);
    writer.saveMeta(meta);
    writer.close(false);
  }

  /** Keeps the files for the next attempt. */
  void leave() {
    expect(0);
    try {
      writer.sync();
      writer.setError(RaftError.EINTERNAL, "not published");
      writer.close(true);
    } catch (IOException | IllegalStateException e) {
      LOG.debug("what was copied cannot be kept", e);
    }
  }

  int segmentsSkipped() {
    return skipped;
  }

  int segmentsCopied() {
    return copied;
  }

  long bytesOfSeeds() {
    return seedBytes;
  }

  long bytesCopied() {
    return copiedBytes;
  }
}
