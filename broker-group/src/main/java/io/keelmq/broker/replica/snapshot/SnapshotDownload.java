package io.keelmq.broker.replica.snapshot;

import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.option.SnapshotCopierOptions;
import com.alipay.sofa.jraft.rpc.RaftClientService;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotCopier;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.storage.snapshot.local.LocalSnapshotMetaTable;
import com.alipay.sofa.jraft.util.Endpoint;
import io.keelmq.broker.replica.datadir.BadSnapshotException;
import io.keelmq.broker.replica.datadir.SnapshotFile;
import io.keelmq.broker.replica.datadir.SnapshotListing;
import io.keelmq.failpoint.Failpoint;
import io.keelmq.raftlog.SegmentedLog;
import io.keelmq.server.Scheduler;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Downloads a snapshot from the leader, and publishes it only when every file matches its checksum
 * and is durable. JRaft's own copier verifies nothing.
 *
 * <p>Runs on its own thread; any thread may call {@link #cancel} and {@link #join}. Segments whose
 * entries this replica has are not copied; see {@link SnapshotStaging}. A failed attempt changes
 * only the unpublished folder, and the next attempt reuses its valid files. The download never ends
 * with JRaft's EIO, because JRaft would put the whole node into its error state.
 */
final class SnapshotDownload extends SnapshotCopier {

  private static final Logger LOG = LoggerFactory.getLogger(SnapshotDownload.class);

  /**
   * The leader retries at once after a failed attempt. This pause limits how often the same fault
   * repeats.
   */
  static final int RETRY_ROUNDS = 2;

  /** A piece may wait for those before it. */
  private static final int PIECE_LIMIT_MILLIS = 10_000 * RemoteFiles.PIECES_IN_FLIGHT;

  /** The leader's host and port, and the number of its reader. */
  private static final Pattern ADDRESS =
      Pattern.compile("remote://(.+):([0-9]{1,5})/([0-9]{1,19})");

  private final RaftSnapshotStorage storage;
  private final SegmentedLog log;
  private final SnapshotCounters counters;
  private final SeedFolder seeds;
  private final Scheduler scheduler;
  private final CountDownLatch cancelled = new CountDownLatch(1);
  private final Thread thread;

  /** Written before the thread starts. */
  private RaftOptions raftOptions;

  private long waitNanos;

  private RemoteFiles leader;

  private volatile SnapshotReader reader;

  SnapshotDownload(
      RaftSnapshotStorage storage,
      SegmentedLog log,
      SeedFolder seeds,
      SnapshotCounters counters,
      String node,
      Scheduler scheduler) {
    this.storage = storage;
    this.log = log;
    this.seeds = seeds;
    this.counters = counters;
    this.scheduler = scheduler;
    this.thread = scheduler.thread("snapshot-download-" + node, this::run);
  }

  /** Returns false if the leader cannot be reached. */
  boolean connect(String uri, SnapshotCopierOptions options) {
    raftOptions = options.getRaftOptions();
    Matcher address = ADDRESS.matcher(uri);
    if (!address.matches()) {
      return false;
    }
    long readerId = Long.parseUnsignedLong(address.group(3));
    var endpoint = new Endpoint(address.group(1), Integer.parseInt(address.group(2)));
    RaftClientService client = options.getRaftClientService();
    leader =
        new RemoteFiles(
            (request, done) -> {
              // The closure gets the result, and every failure.
              var _ = client.getFile(endpoint, request, PIECE_LIMIT_MILLIS, done);
            },
            readerId,
            raftOptions.getMaxByteCountPerRpc(),
            scheduler);
    return client.connect(endpoint);
  }

  @Override
  public void start() {
    thread.start();
  }

  /**
   * @param nanos to wait before the first request
   */
  void start(long nanos) {
    waitNanos = nanos;
    start();
  }

  boolean isRunning() {
    return thread.isAlive();
  }

  private void run() {
    boolean ok = false;
    try {
      if (cancelled.await(waitNanos, TimeUnit.NANOSECONDS)) {
        throw new IOException("cancelled");
      }
      reader = download();
      ok = true;
    } catch (IOException | RuntimeException e) {
      if (isCancelled()) {
        setError(RaftError.ECANCELED, "the download of a snapshot was cancelled");
        LOG.info("the download of a snapshot was cancelled: {}", e.getMessage());
      } else {
        setError(RaftError.EINTERNAL, "%s", String.valueOf(e.getMessage()));
        LOG.warn("no snapshot was installed, this replica keeps its state: {}", e.toString());
        LOG.debug("it failed here", e);
      }
    } catch (InterruptedException e) {
      setError(RaftError.ECANCELED, "interrupted");
      Thread.currentThread().interrupt();
    } finally {
      storage.downloadEnded(ok);
    }
  }

  private SnapshotReader download() throws IOException, InterruptedException {
    LocalSnapshotMetaTable table = fetchListing();
    var remote = SnapshotListing.of(table.listFiles(), table::getFileMeta).requireWhole();
    long index = table.getMeta().getLastIncludedIndex();
    LOG.info(
        "downloading a snapshot, index={} files={} bytes={}",
        index,
        remote.files().size(),
        remote.bytes());
    var staging = SnapshotStaging.open(storage, counters, this::isCancelled);
    boolean published = false;
    try {
      Failpoint.DOWNLOAD_BEGUN.hit();
      staging.keepWhatFits(remote);
      staging.linkSegmentsOf(log);
      staging.takeSeeds(seeds);
      staging.requireSpace();
      for (SnapshotFile file : staging.missing()) {
        copy(file, staging.path(file));
        staging.add(file);
        Failpoint.DOWNLOAD_FILE_HERE.hit();
      }
      Failpoint.DOWNLOAD_COMPLETE.hit();
      staging.publish(table.getMeta());
      published = true;
    } finally {
      if (!published) {
        staging.leave();
      }
    }
    Failpoint.DOWNLOAD_PUBLISHED.hit();
    storage.verified(index);
    storage.seal(index);
    SnapshotReader opened = storage.openToInstall();
    if (opened == null || opened.load().getLastIncludedIndex() != index) {
      throw new IOException("the snapshot at " + index + " could not be published");
    }
    LOG.info(
        "downloaded a snapshot, index={} segments_copied={} segments_skipped={} bytes_copied={}"
            + " bytes_of_seeds={}",
        index,
        staging.segmentsCopied(),
        staging.segmentsSkipped(),
        staging.bytesCopied(),
        staging.bytesOfSeeds());
    seeds.empty();
    return opened;
  }

  private LocalSnapshotMetaTable fetchListing() throws IOException, InterruptedException {

    var table = new LocalSnapshotMetaTable(raftOptions);
    if (!table.loadFromIoBufferAsRemote(leader.listing()) || !table.hasMeta()) {
      throw new BadSnapshotException("the leader's listing of its snapshot cannot be read");
    }
    return table;
  }

  private void copy(SnapshotFile file, Path target) throws IOException, InterruptedException {
    // An existing file may be a link to one of the log.
    Files.deleteIfExists(target);
    try (OutputStream written = Files.newOutputStream(target, StandardOpenOption.CREATE_NEW)) {
      leader.copy(file, written);
    }
  }

  private boolean isCancelled() {
    return cancelled.getCount() == 0;
  }

  /** Returns at once; use {@link #join} to wait until the thread has ended. */
  @Override
  public void cancel() {
    cancelled.countDown();
    leader.cancel();
  }

  @Override
  public void join() throws InterruptedException {
    thread.join();
  }

  @Override
  public SnapshotReader getReader() {
    return reader;
  }

  @Override
  public void close() {
    cancel();
    try {
      join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
