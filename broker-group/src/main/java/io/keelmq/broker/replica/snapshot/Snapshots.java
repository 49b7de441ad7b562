package io.keelmq.broker.replica.snapshot;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotWriter;
import io.keelmq.broker.ReplicaVersion;
import io.keelmq.broker.replica.datadir.BadSnapshotException;
import io.keelmq.broker.replica.datadir.ReplicaIdentity;
import io.keelmq.broker.replica.datadir.RestoredRows;
import io.keelmq.broker.replica.datadir.SnapshotFile;
import io.keelmq.broker.replica.datadir.SnapshotFiles;
import io.keelmq.broker.replica.datadir.SnapshotListing;
import io.keelmq.broker.replica.datadir.UnsupportedLevelException;
import io.keelmq.broker.replica.replication.ApplyLoop;
import io.keelmq.failpoint.Failpoint;
import io.keelmq.raftlog.LinkedSegment;
import io.keelmq.raftlog.SegmentedLog;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes snapshots of a replica, and installs them.
 *
 * <p>A snapshot is a checkpoint of the rows and hard links to the segments. The apply thread
 * creates these; the snapshot thread adds the checksums of the files that the previous snapshot
 * does not have. {@link #load} runs on the apply thread, at each start and after a download, and
 * can be repeated: after a crash in the middle, the next start calls it again with the same
 * snapshot.
 */
public final class Snapshots {

  private static final Logger LOG = LoggerFactory.getLogger(Snapshots.class);

  private static final Duration DURABLE_LIMIT = Duration.ofSeconds(10);

  /**
   * The snapshot from which a restart and other replicas begin.
   *
   * @param index the last entry that it covers
   * @param term of that entry
   * @param applied the last entry that is applied to its rows
   */
  public record Published(long index, long term, long applied, long bytes) {
    public static final Published NONE = new Published(0, 0, 0, 0);
  }

  private record Listed(Path folder, SnapshotListing listing) {}

  private final ReplicaIdentity identity;
  private final ReplicaVersion version;
  private final SegmentedLog log;
  private final ApplyLoop applyLoop;
  private final RestoredRows inherited;
  private final RaftSnapshotStorage storage;
  private final SnapshotCounters counters;
  private final Executor background;
  private final TailChecksum tail = new TailChecksum();

  private volatile boolean stopped;
  private volatile boolean loading;

  /** Guarded by this. Incremented when the replacement of log and rows begins. */
  private long loads;

  private volatile Published published = Published.NONE;

  /** The files of the last snapshot that was saved or loaded. Its folder may not exist. */
  private volatile Optional<Listed> previous = Optional.empty();

  /** Saved but not yet published; one at a time. */
  private volatile Published saved = Published.NONE;

  /** Why the last {@link #load} failed; JRaft does not report it. */
  private volatile Optional<Exception> loadFailure = Optional.empty();

  public Snapshots(
      ReplicaIdentity identity,
      ReplicaVersion version,
      SegmentedLog log,
      ApplyLoop applyLoop,
      RestoredRows inherited,
      RaftSnapshotStorage storage,
      SnapshotCounters counters,
      Executor background) {
    this.identity = identity;
    this.version = version;
    this.log = log;
    this.applyLoop = applyLoop;
    this.inherited = inherited;
    this.storage = storage;
    this.counters = counters;
    this.background = background;
  }

  /** The published snapshot. */
  public Published published() {
    return published;
  }

  /** Whether this is the index of the last snapshot that this replica has taken itself. */
  public boolean isOwn(long index) {
    return saved.index() == index;
  }

  public boolean isInstalling() {
    return loading || storage.isDownloading();
  }

  /** How often log and rows were replaced; empty during a replacement. */
  public synchronized OptionalLong loads() {
    return loading ? OptionalLong.empty() : OptionalLong.of(loads);
  }

  /**
   * Runs the action only if no replacement of log and rows has begun since {@code before} was read
   * from {@link #loads}. No replacement begins meanwhile. For short actions that were decided from
   * the rows' references to the log.
   *
   * @return whether the action ran
   */
  public synchronized boolean unlessLoadedSince(long before, Runnable action) {
    if (loads != before) {
      return false;
    }
    action.run();
    return true;
  }

  public Optional<Exception> loadFailure() {
    return loadFailure;
  }

  public boolean isStopped() {
    return stopped;
  }

  /** Cancels a snapshot that is being taken; it fails. */
  public void stop() {
    stopped = true;
  }

  /**
   * Writes the content of a snapshot that ends at the last applied entry. Always calls {@code
   * done}: otherwise JRaft would never take or install another snapshot.
   */
  public void save(SnapshotWriter writer, Closure done) {
    Path folder = Path.of(writer.getPath());
    try {
      if (!writer.isOk()) {
        throw new IOException(writer.getErrorMsg());
      }
      long index = writer.getCurrentMeta().getLastIncludedIndex();
      if (applyLoop.committedIndex() > index) {
        // After a start without a snapshot, Raft passes entries that the rows already include. A
        // snapshot that is named after an earlier entry than its rows include cannot be used.
        throw new IOException(
            "this replica started with entry %d applied, and its log replay is at entry %d"
                .formatted(applyLoop.committedIndex(), index));
      }
      // Rows must not survive without their entries, and these rows are about to become durable.
      if (!log.awaitDurable(index, DURABLE_LIMIT)) {
        throw new IOException(
            "the log is durable up to entry %d only, expected %d within %s"
                .formatted(log.durableLast(), index, DURABLE_LIMIT));
      }
      requireTerm(writer.getCurrentMeta(), index);
      long applied = applyLoop.checkpoint(folder.resolve(SnapshotFile.ROWS));
      Failpoint.SNAPSHOT_ROWS_SAVED.hit();
      List<LinkedSegment> segments = log.linkUpTo(index, folder.resolve(SnapshotFile.LOG));
      Failpoint.SNAPSHOT_LOG_LINKED.hit();
      var about =
          new SnapshotInfo(
              identity.plan().clusterId(),
              identity.plan().brokerGroup(),
              index,
              applied,
              applyLoop.features());
      background.execute(() -> finish(writer, about, segments, done));
    } catch (IOException | RuntimeException e) {
      failed(done, e);
    } catch (InterruptedException e) {
      failed(done, e);
      Thread.currentThread().interrupt();
    }
  }

  /**
   * On a slow disk, the durable entry at that index may still be one of an older leader that will
   * be truncated. Its bytes must not be in a snapshot of applied entries.
   */
  private void requireTerm(SnapshotMeta meta, long index) throws IOException {
    OptionalLong term = log.term(index);
    if (term.isPresent() && term.getAsLong() != meta.getLastIncludedTerm()) {
      throw new IOException(
          "the log has entry %d of term %d, expected the applied entry of term %d"
              .formatted(index, term.getAsLong(), meta.getLastIncludedTerm()));
    }
  }

  private void finish(
      SnapshotWriter writer, SnapshotInfo about, List<LinkedSegment> segments, Closure done) {
    try {
      Path folder = Path.of(writer.getPath());
      about.write(storage.disk(), folder.resolve(SnapshotFile.ABOUT));
      var files = new ArrayList<SnapshotFile>();
      files.add(whole(folder, folder.resolve(SnapshotFile.ABOUT)));
      for (LinkedSegment segment : segments) {
        list(folder, about.index(), segment, files);
      }
      try (DirectoryStream<Path> rows =
          Files.newDirectoryStream(folder.resolve(SnapshotFile.ROWS))) {
        for (Path file : rows) {
          Optional<SnapshotFile> known = unchanged(folder, file);
          if (known.isEmpty()) {
            SnapshotFiles.force(storage.disk(), file);
          }
          files.add(known.isPresent() ? known.get() : whole(folder, file));
        }
      }
      Failpoint.SNAPSHOT_FILES_WRITTEN.hit();
      SnapshotFiles.forceFolders(storage.disk(), folder);
      for (SnapshotFile file : files) {
        writer.addFile(file.name(), file.listed());
      }
      // Every receiver parses the listing in the same way.
      previous =
          Optional.of(new Listed(storage.folderOf(about.index()), SnapshotListing.of(writer)));
      ((DurableSnapshotWriter) writer).list();
      saved =
          new Published(
              about.index(),
              writer.getCurrentMeta().getLastIncludedTerm(),
              about.applied(),
              files.stream().mapToLong(SnapshotFile::bytes).sum());
      Failpoint.SNAPSHOT_SAVED.hit();
      done.run(new Status());
    } catch (IOException | RuntimeException e) {
      failed(done, e);
    }
  }

  private void list(Path folder, long index, LinkedSegment segment, List<SnapshotFile> files)
      throws IOException {
    String name = SnapshotFile.LOG + "/" + segment.file().getFileName();
    if (segment.sealed().isEmpty()) {
      int checksum =
          tail.of(
              segment.file(),
              segment.bytes(),
              storage.folderOf(index).resolve(name),
              () -> stopped);
      files.add(new SnapshotFile(name, segment.bytes(), checksum, Optional.empty()));
      return;
    }
    Path sidecar = folder.resolve(SnapshotFile.sidecarOf(name));
    Optional<SnapshotFile> knownSidecar = unchanged(folder, sidecar);
    Optional<SnapshotFile> known = unchanged(folder, segment.file());
    if (known.isPresent() && knownSidecar.isPresent()) {
      files.add(known.get());
      files.add(knownSidecar.get());
      return;
    }
    // Uses the checksums from when the segment was sealed, so that a snapshot does not read the
    // whole log. The receiver detects later damage.
    var sealed = segment.sealed().get();
    files.add(
        new SnapshotFile(
            name, sealed.bytes(), sealed.checksum(), Optional.of(SnapshotFile.Content.of(sealed))));
    files.add(whole(folder, sidecar));
  }

  /**
   * The entry of the previous snapshot, if that has a link to the same file. The name alone proves
   * nothing: RocksDB uses names again after a restore.
   */
  private Optional<SnapshotFile> unchanged(Path folder, Path file) throws IOException {
    String name = folder.relativize(file).toString();
    Optional<Listed> before = previous;
    Optional<SnapshotFile> listed = before.flatMap(snapshot -> snapshot.listing().file(name));
    if (listed.isEmpty()) {
      return listed;
    }
    Path earlier = before.orElseThrow().folder().resolve(name);
    return Files.exists(earlier)
            && Files.isSameFile(earlier, file)
            && Files.size(file) == listed.get().bytes()
        ? listed
        : Optional.empty();
  }

  private SnapshotFile whole(Path folder, Path file) throws IOException {
    long bytes = Files.size(file);
    return new SnapshotFile(
        folder.relativize(file).toString(),
        bytes,
        SnapshotFiles.checksum(file, bytes, () -> stopped),
        Optional.empty());
  }

  private static void failed(Closure done, Exception e) {
    LOG.warn("no snapshot was taken, the previous one stays: {}", e.toString());
    LOG.debug("it failed here", e);
    // Not EIO: JRaft would put the node into its error state, although nothing is lost.
    done.run(new Status(RaftError.EINTERNAL, "%s", String.valueOf(e.getMessage())));
  }

  /** Must be called when JRaft has published the result of {@link #save}. */
  Published publishedSaved() {
    published = saved;
    Failpoint.SNAPSHOT_PUBLISHED.hit();
    storage.seal(published.index());
    return published;
  }

  /**
   * Brings log and rows to the end of a published snapshot, unless they are there or beyond. In
   * that case a restart continues with its own data and does not read the snapshot's.
   *
   * @return false if it failed; JRaft's node then enters its error state
   */
  public boolean load(SnapshotReader reader) {
    synchronized (this) {
      loads++;
      loading = true;
    }
    try {
      install(reader);
      loadFailure = Optional.empty();
      return true;
    } catch (NoSuchFileException e) {
      loadFailure = Optional.of(new BadSnapshotException(e.getFile() + " is missing"));
      LOG.error("the snapshot in {} lacks a file", reader.getPath(), e);
      return false;
    } catch (IOException | RuntimeException e) {
      loadFailure = Optional.of(e);
      LOG.error("the snapshot in {} cannot be used", reader.getPath(), e);
      return false;
    } finally {
      loading = false;
    }
  }

  private void install(SnapshotReader reader) throws IOException {
    SnapshotMeta meta = reader.load();
    long index = meta.getLastIncludedIndex();
    Path folder = Path.of(reader.getPath());
    Failpoint.LOAD_BEGUN.hit();
    var listing = SnapshotListing.of(reader).requireWhole();
    SnapshotInfo about = readAbout(folder, listing, index);
    // Before log or rows are changed.
    UnsupportedLevelException.require(version, about.features(), "the snapshot in " + folder);
    boolean logHolds = logHolds(index, meta.getLastIncludedTerm());
    boolean rowsHold = logHolds && applyLoop.appliedIndex() >= about.applied();
    if (!rowsHold && !storage.isVerified(index)) {
      // A download was verified already; a snapshot that is found after a crash was not.
      for (SnapshotFile file : listing.files()) {
        if (!logHolds || !file.name().startsWith(SnapshotFile.LOG)) {
          SnapshotFiles.requireAsListed(folder.resolve(file.name()), file, () -> stopped);
        }
      }
    }
    Failpoint.LOAD_CHECKED.hit();
    // The log first: the next start would reject rows that are ahead of their log.
    if (!logHolds) {
      log.adopt(folder.resolve(SnapshotFile.LOG), index);
      Failpoint.LOAD_LOG_ADOPTED.hit();
    }
    if (rowsHold) {
      applyLoop.loaded(index);
      LOG.info(
          "continuing from entry {}, after the snapshot at {}", applyLoop.appliedIndex(), index);
    } else {
      inherited.begin(index);
      applyLoop.restore(folder.resolve(SnapshotFile.ROWS), index);
      Failpoint.LOAD_ROWS_RESTORED.hit();
      counters.installs.increment();
      LOG.info(
          "restored from the snapshot at {}, log_adopted={} applied={}",
          index,
          !logHolds,
          applyLoop.appliedIndex());
    }
    published = new Published(index, meta.getLastIncludedTerm(), about.applied(), listing.bytes());
    previous = Optional.of(new Listed(folder, listing));
  }

  private SnapshotInfo readAbout(Path folder, SnapshotListing listing, long index)
      throws IOException {
    Path file = folder.resolve(SnapshotFile.ABOUT);
    SnapshotFiles.requireAsListed(
        file, listing.file(SnapshotFile.ABOUT).orElseThrow(), () -> stopped);
    SnapshotInfo about = SnapshotInfo.read(file);
    String cluster = identity.plan().clusterId();
    String group = identity.plan().brokerGroup();
    if (!about.cluster().equals(cluster) || !about.group().equals(group)) {
      throw new IOException(
          "%s belongs to group %s of cluster %s, this replica to group %s of cluster %s"
              .formatted(folder, about.group(), about.cluster(), group, cluster));
    }
    if (about.index() != index || about.applied() > index) {
      throw new BadSnapshotException(
          "%s says that the snapshot ends at %d with entry %d applied, its listing says %d"
              .formatted(file, about.index(), about.applied(), index));
    }
    return about;
  }

  /**
   * @throws BadSnapshotException if the log can neither continue from the snapshot nor be replaced
   *     by it without losing entries
   */
  private boolean logHolds(long index, long term) throws BadSnapshotException {
    if (log.awaitsAdoption()) {
      return false;
    }
    OptionalLong found = log.term(index);
    if (found.isPresent()) {
      return found.getAsLong() == term;
    }
    if (index <= log.last()) {
      throw new BadSnapshotException(
          "the snapshot ends at entry %d, the log has entries %d to %d: entries are missing"
              .formatted(index, log.physicalFirst(), log.last()));
    }
    return false;
  }
}
