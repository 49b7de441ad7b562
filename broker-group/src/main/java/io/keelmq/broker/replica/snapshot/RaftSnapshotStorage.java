package io.keelmq.broker.replica.snapshot;

import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.option.SnapshotCopierOptions;
import com.alipay.sofa.jraft.storage.FileService;
import com.alipay.sofa.jraft.storage.snapshot.Snapshot;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotCopier;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotWriter;
import com.alipay.sofa.jraft.storage.snapshot.local.LocalSnapshotStorage;
import com.alipay.sofa.jraft.util.Utils;
import com.google.protobuf.Message;
import io.keelmq.broker.replica.datadir.SnapshotSeal;
import io.keelmq.raftlog.SegmentedLog;
import io.keelmq.raftlog.disk.Disk;
import io.keelmq.server.Scheduler;
import io.keelmq.server.Timing;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * JRaft's folder of snapshots, which keeps the newest one, with its own download (see {@link
 * SnapshotDownload}) and a record of its readers (see {@link SnapshotLoans}). Thread-safe.
 *
 * <p>A snapshot appears by a rename when it is complete and durable. The next start removes what a
 * crash left unfinished.
 */
public final class RaftSnapshotStorage extends LocalSnapshotStorage {

  private static final Logger LOG = LoggerFactory.getLogger(RaftSnapshotStorage.class);

  /** A folder that is never created. */
  private static final String UNUSABLE = "unusable";

  private final Path folder;
  private final RaftOptions raftOptions;
  private final SegmentedLog log;
  private final Disk disk;
  private final SnapshotCounters counters;
  private final Scheduler scheduler;
  private final long retryNanos;
  private final String node;

  /** JRaft's numbers for the objects that answer receivers' requests. */
  private final Set<Long> senders = ConcurrentHashMap.newKeySet();

  private final SnapshotLoans loans;

  /** Guards that a reader has its loan as soon as it is open. */
  private final Object opening = new Object();

  /** The reader of the snapshot that was downloaded last; see {@link #openToInstall}. */
  private final AtomicReference<SnapshotReader> installed = new AtomicReference<>();

  private volatile SnapshotDownload download;
  private volatile long verifiedIndex;
  private volatile long failedNanos;
  private volatile boolean failed;

  public RaftSnapshotStorage(
      Path folder,
      RaftOptions options,
      SegmentedLog log,
      Disk disk,
      SnapshotCounters counters,
      Scheduler scheduler,
      Timing timing,
      String node) {
    super(folder.toString(), null, options);
    this.folder = folder;
    this.raftOptions = options;
    this.log = log;
    this.disk = disk;
    this.counters = counters;
    this.scheduler = scheduler;
    this.node = node;
    this.loans = new SnapshotLoans(scheduler::nanoTime);
    this.retryNanos = timing.rounds(SnapshotDownload.RETRY_ROUNDS).toNanos();
  }

  @Override
  public boolean init(Void nothing) {
    try {
      // JRaft or the check for hard links may have created the folder just now, so its name may not
      // be durable.
      disk.createFolder(folder);
      disk.forceDirectory(folder.toAbsolutePath().getParent());
      // After a killed process, the newest snapshot's name may be only in the page cache, and JRaft
      // deletes all others.
      disk.forceDirectory(folder);
    } catch (IOException e) {
      LOG.error("the folder {} for snapshots cannot be created", folder, e);
      return false;
    }
    return super.init(null);
  }

  /**
   * The writer with which JRaft saves a snapshot. Never null, because JRaft would put the node into
   * its error state. {@link Snapshots#save} rejects a writer that is in error, and no snapshot is
   * taken.
   */
  @Override
  public SnapshotWriter create() {
    SnapshotWriter made = create(true);
    if (made != null) {
      return made;
    }
    var unusable =
        new DurableSnapshotWriter(folder.resolve(UNUSABLE).toString(), this, raftOptions);
    unusable.setError(
        RaftError.EINTERNAL, "the folder for a new snapshot cannot be created in %s", folder);
    return unusable;
  }

  @Override
  public SnapshotWriter create(boolean fromEmpty) {
    Utils.closeQuietly(installed.getAndSet(null));
    SnapshotWriter made = super.create(fromEmpty);
    if (made == null) {
      return null;
    }
    var writer = new DurableSnapshotWriter(made.getPath(), this, raftOptions);
    return writer.init(null) ? writer : null;
  }

  /** The disk on which snapshots are made durable. */
  Disk disk() {
    return disk;
  }

  /** Keeps the newest snapshot from being deleted until the result is closed. */
  Optional<SnapshotReader> hold() {
    return Optional.ofNullable(open());
  }

  @Override
  public SnapshotReader open() {
    synchronized (opening) {
      // JRaft calls this at each start, and would log a warning for a normal condition.
      SnapshotReader reader = getLastSnapshotIndex() == 0 ? null : super.open();
      return reader == null ? null : new OpenSnapshot(reader);
    }
  }

  /**
   * JRaft does not close this reader after it has installed the snapshot, whose links would then
   * keep deleted segments on the disk (SnapshotExecutorImpl.onSnapshotLoadDone, seen in 1.4.1). So
   * it is closed when the next snapshot begins, which is never during an installation.
   */
  SnapshotReader openToInstall() {
    SnapshotReader reader = open();
    installed.set(reader);
    return reader;
  }

  Path folderOf(long index) {
    return folder.resolve(Snapshot.JRAFT_SNAPSHOT_PREFIX + index);
  }

  /** Whether {@link #releaseLent} may have work. */
  boolean hasLent() {
    return !loans.isEmpty() || counters.lentBytes > 0;
  }

  /** See {@link SnapshotLoans#release}. Blocks on the disk. */
  synchronized void releaseLent(boolean diskLow) {
    long newest;
    synchronized (opening) {
      newest = getLastSnapshotIndex();
    }
    try {
      counters.lentBytes = loans.release(newest, log.physicalFirst(), diskLow);
    } catch (IOException e) {
      LOG.warn("the files of a replaced snapshot stay until it is closed: {}", e.toString());
    }
  }

  @Override
  public SnapshotCopier startToCopyFrom(String uri, SnapshotCopierOptions options) {
    var begun =
        new SnapshotDownload(
            this, log, new SeedFolder(folder.getParent(), counters), counters, node, scheduler);
    long sinceFailure = scheduler.nanoTime() - failedNanos;
    if (!begun.connect(uri, options)) {
      LOG.warn("cannot connect to {} for a snapshot", uri);
      return null;
    }
    download = begun;
    begun.start(failed ? Math.max(0, retryNanos - sinceFailure) : 0);
    return begun;
  }

  @Override
  public SnapshotReader copyFrom(String uri, SnapshotCopierOptions options) {
    throw new UnsupportedOperationException("JRaft downloads by startToCopyFrom");
  }

  void downloadEnded(boolean ok) {
    failedNanos = scheduler.nanoTime();
    failed = !ok;
    if (!ok) {
      counters.failedDownloads.increment();
    }
  }

  /** Writes the seal over JRaft's listing of a published snapshot. */
  void seal(long index) {
    try {
      SnapshotSeal.write(disk, folderOf(index));
    } catch (IOException e) {
      LOG.warn("the snapshot at {} has no seal", index, e);
    }
  }

  /** Records that every file of this snapshot was compared with its listing in this process. */
  void verified(long index) {
    verifiedIndex = index;
  }

  boolean isVerified(long index) {
    return verifiedIndex == index;
  }

  /** Whether a snapshot is being downloaded from the leader. */
  boolean isDownloading() {
    SnapshotDownload last = download;
    return last != null && last.isRunning();
  }

  /** Whether a snapshot is being sent to another replica. */
  public boolean isSending() {
    return oldestSent().isPresent();
  }

  /** The index of the oldest snapshot that is being sent. Its receiver needs the log after it. */
  public OptionalLong oldestSent() {
    return loans.oldestSent();
  }

  /** Whether JRaft's number of a file reader belongs to a snapshot of this replica. */
  public boolean sends(long reader) {
    return senders.contains(reader);
  }

  /** A reader that is counted while its snapshot is sent. Used by one thread at a time. */
  private final class OpenSnapshot extends SnapshotReader {

    private final SnapshotReader reader;
    private final SnapshotLoans.Loan loan;
    private final AtomicBoolean closed = new AtomicBoolean();

    /** Its number in {@link #senders}; 0 while nothing is sent. */
    private long sender;

    OpenSnapshot(SnapshotReader reader) {
      this.reader = reader;
      Path path = Path.of(reader.getPath());
      String index = path.getFileName().toString().substring(JRAFT_SNAPSHOT_PREFIX.length());
      this.loan = loans.begin(Long.parseLong(index), path);
    }

    @Override
    public SnapshotMeta load() {
      return reader.load();
    }

    /** The address of JRaft's reader, with the number of this sender in place of the reader's. */
    @Override
    public String generateURIForCopy() {
      String uri = reader.generateURIForCopy();
      if (uri == null || sender != 0) {
        return uri == null ? null : addressed(uri);
      }
      try {
        sender =
            FileService.getInstance()
                .addReader(new SnapshotSender(Path.of(getPath()), raftOptions, loan::sendsFrom));
      } catch (IOException e) {
        LOG.error("the snapshot in {} cannot be sent", getPath(), e);
        return null;
      }
      loan.sendsFrom("");
      senders.add(sender);
      return addressed(uri);
    }

    private String addressed(String uri) {
      return uri.substring(0, uri.lastIndexOf('/') + 1) + sender;
    }

    @Override
    public String getPath() {
      return reader.getPath();
    }

    @Override
    public Set<String> listFiles() {
      return reader.listFiles();
    }

    @Override
    public Message getFileMeta(String name) {
      return reader.getFileMeta(name);
    }

    @Override
    public boolean init(Void nothing) {
      return true;
    }

    @Override
    public void shutdown() {
      Utils.closeQuietly(this);
    }

    @Override
    public void close() throws IOException {
      // A second release would make JRaft delete a snapshot that is still needed.
      if (closed.getAndSet(true)) {
        return;
      }
      if (sender != 0) {
        FileService.getInstance().removeReader(sender);
        senders.remove(sender);
        sender = 0;
      }
      loan.end();
      reader.close();
    }
  }
}
