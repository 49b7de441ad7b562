package io.keelmq.broker.replica;

import io.keelmq.broker.replica.datadir.DamagedFolderException;
import io.keelmq.broker.replica.datadir.FolderLock;
import io.keelmq.broker.replica.datadir.IdentityFile;
import io.keelmq.broker.replica.datadir.IncompleteFolderException;
import io.keelmq.broker.replica.datadir.Quarantine;
import io.keelmq.broker.replica.datadir.ReplicaIdentity;
import io.keelmq.broker.replica.datadir.ReplicaIdentity.Stage;
import io.keelmq.broker.replica.datadir.ReserveFile;
import io.keelmq.broker.replica.datadir.RestoredRows;
import io.keelmq.broker.replica.datadir.StoredMembers;
import io.keelmq.broker.replica.datadir.UnsupportedLevelException;
import io.keelmq.broker.replica.datadir.UnusableFolderException;
import io.keelmq.broker.replica.datadir.VoteFile;
import io.keelmq.broker.replica.replication.RowProof;
import io.keelmq.broker.replica.replication.RowSums;
import io.keelmq.broker.replica.snapshot.SeedFolder;
import io.keelmq.broker.state.machine.BrokerState;
import io.keelmq.broker.state.model.Applied;
import io.keelmq.broker.state.store.RocksTables;
import io.keelmq.raftlog.CorruptLogException;
import io.keelmq.raftlog.LostEntriesException;
import io.keelmq.raftlog.SegmentedLog;
import io.keelmq.raftlog.SegmentedLogOptions;
import io.keelmq.raftlog.disk.Disk;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.commons.io.FileUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A replica's data folder, opened and checked: {@code identity}, {@code log/}, {@code store/},
 * {@code raft-meta/} with term and vote, {@code snapshot/}, {@code inherited} ({@link
 * RestoredRows}), {@code reserve}, which only reserves space ({@link ReserveFile}), and for a new
 * replica {@code seed/} ({@link SeedFolder}).
 *
 * <p>Opening refuses a folder if the replica could vote or acknowledge based on data that it has
 * lost.
 */
public final class ReplicaFolder {

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaFolder.class);

  public static final String LOG_FOLDER = "log";
  private static final String STORE_FOLDER = "store";

  /** Version 1.1.0 writes objects of the archive here. It may have left one of a segment's size. */
  private static final String UPLOADS_FOLDER = "uploads";

  static final String META_FOLDER = "raft-meta";
  private static final String MUST_NOT_VOTE =
      "it must not vote, because it may have acknowledged entries that it has lost";
  public static final String SNAPSHOT_FOLDER = "snapshot";
  private static final String REJOIN =
      MUST_NOT_VOTE + ": empty the folder and let the replica rejoin as a new incarnation";
  private static final String ALONE =
      ": restore the folder; its group has no other member that it could come back from";

  private final Path folder;
  private final FolderLock lock;
  private final IdentityFile identityFile;

  /** Written under the replica's stage lock. */
  private volatile Optional<ReplicaIdentity> identity;

  private RocksTables store;
  private BrokerState state;
  private SegmentedLog log;
  private StoredMembers members;
  private RowProof rowProof;
  private long termAtOpen;

  private ReplicaFolder(Path folder, FolderLock lock) {
    this.folder = folder;
    this.lock = lock;
    this.identityFile = new IdentityFile(folder);
  }

  /**
   * @param onDamage receives damage that is found later
   * @throws DamagedFolderException if the folder is damaged, or has lost data that a member must
   *     not forget; nothing has been changed
   * @throws CorruptLogException if the log is damaged
   * @throws UnusableFolderException if continuing would risk acknowledged messages
   */
  static ReplicaFolder open(RaftReplicaOptions options, Consumer<Throwable> onDamage)
      throws IOException, UnusableFolderException {
    create(options.dataFolder(), options.disk());
    var opened = new ReplicaFolder(options.dataFolder(), FolderLock.take(options.dataFolder()));
    boolean fit = false;
    try {
      opened.forceNames(options.disk());
      opened.identity = opened.identityFile.read();
      if (opened.identity.isPresent()) {
        requireAsConfigured(opened.identity.get(), options);
      }
      // This comes first, because the store cannot be opened on a full disk.
      FileUtils.deleteQuietly(options.dataFolder().resolve(UPLOADS_FOLDER).toFile());
      opened.openFiles(options, onDamage);
      opened.keepCopyOfIdentity();
      fit = true;
      return opened;
    } finally {
      if (!fit) {
        opened.close();
      }
    }
  }

  /** Also makes the names of the created folders durable: a power loss must not remove them. */
  private static void create(Path folder, Disk disk) throws IOException {
    if (Files.isDirectory(folder)) {
      return;
    }
    Path parent = folder.toAbsolutePath().getParent();
    if (!Files.exists(parent)) {
      create(parent, disk);
    }
    Files.createDirectories(folder);
    disk.forceDirectory(parent);
  }

  /** After a process was killed, the names of its files may be in the page cache only. */
  private void forceNames(Disk disk) throws IOException {
    disk.forceDirectory(folder);
    if (Files.isDirectory(metaFolder())) {
      disk.forceDirectory(metaFolder());
    }
  }

  /**
   * @throws UnusableFolderException if the folder belongs to another node, group, or address
   */
  public static void requireAsConfigured(ReplicaIdentity found, RaftReplicaOptions options)
      throws UnusableFolderException {
    Path folder = options.dataFolder();
    if (!found.node().equals(options.node())) {
      throw new UnusableFolderException(
          "data folder %s belongs to node %s, this is node %s: set data.dir or node"
              .formatted(folder, found.node(), options.node()));
    }
    Optional<String> flaw =
        ReplicaIdentity.flaw(
            found.plan(), options.node(), options.brokerGroup(), options.raftAdvertised());
    if (flaw.isPresent()) {
      throw new UnusableFolderException("data folder %s: %s".formatted(folder, flaw.get()));
    }
  }

  private void openFiles(RaftReplicaOptions options, Consumer<Throwable> onDamage)
      throws IOException, UnusableFolderException {
    if (identity.isPresent() && identity.get().stage() == Stage.EMPTYING) {
      new Quarantine(folder).finish(identity.get());
      identity = identityFile.read();
    }
    try {
      requireFilesOfStage(options);
      openLogAndStore(options, onDamage);
    } catch (IncompleteFolderException e) {
      if (identity.orElseThrow().plan().members().size() == 1) {
        throw new IncompleteFolderException(e.getMessage() + ALONE);
      }
      throw e;
    }
  }

  /**
   * Folders of earlier versions have no copy. A failure is not fatal: a later start tries again.
   */
  private void keepCopyOfIdentity() {
    try {
      if (identity.isPresent() && !identity.equals(copyOfIdentity())) {
        IdentityFile.copyIn(folder).write(identity.get());
      }
    } catch (IOException e) {
      LOG.warn("no copy of the identity could be written", e);
    }
  }

  /** Empty also if the copy cannot be used. */
  private Optional<ReplicaIdentity> copyOfIdentity() throws IOException {
    try {
      return IdentityFile.copyIn(folder).read();
    } catch (UnusableFolderException e) {
      LOG.warn("{}", e.getMessage());
      return Optional.empty();
    }
  }

  private void requireFilesOfStage(RaftReplicaOptions options)
      throws IOException, UnusableFolderException {
    // A log that is still being filled from a snapshot is not lost.
    boolean hasLog =
        hasSegments()
            || (Files.isDirectory(folder.resolve(LOG_FOLDER))
                && SegmentedLog.awaitsAdoption(folder.resolve(LOG_FOLDER), options.disk()));
    boolean hasMeta = hasMeta();
    if (identity.isEmpty() && (hasLog || hasMeta)) {
      throw new DamagedFolderException(
          "data folder %s holds a log or votes, but no file \"%s\" says whose: restore that file; if it is lost, %s"
              .formatted(folder, IdentityFile.NAME, REJOIN));
    }
    if (identity.isEmpty()) {
      return;
    }
    if (identity.get().stage() == Stage.REPLACED) {
      throw new IncompleteFolderException(
          "replica %s of cluster %s was replaced in its group by a later incarnation"
              .formatted(identity.get().peerId(), identity.get().plan().clusterId()));
    }
    boolean joined = identity.get().hasJoined();
    // The term is stored before the first entry: if there is a log without a term, the term was
    // lost, in any stage.
    if ((joined && !hasLog) || ((joined || hasLog) && !hasMeta)) {
      throw new IncompleteFolderException(
          "replica %s of cluster %s has been a member and lost its %s (%s): %s"
              .formatted(
                  identity.get().node(),
                  identity.get().plan().clusterId(),
                  hasLog ? "term and vote" : "log",
                  hasLog ? metaFolder() : folder.resolve(LOG_FOLDER),
                  MUST_NOT_VOTE));
    }
  }

  private boolean hasSegments() throws IOException {
    Path segments = folder.resolve(LOG_FOLDER);
    if (!Files.isDirectory(segments)) {
      return false;
    }
    try (DirectoryStream<Path> found = Files.newDirectoryStream(segments, "*.seg")) {
      return found.iterator().hasNext();
    }
  }

  boolean hasMeta() throws IOException {
    return new VoteFile(metaFolder()).exists();
  }

  private void openLogAndStore(RaftReplicaOptions options, Consumer<Throwable> onDamage)
      throws IOException, UnusableFolderException {
    openStore(onDamage);
    requireSupportedLevel(options);
    // Read before the first write to the open batch: this is the state that survived.
    Applied durable = state.applied();
    log = openLog(options, durable, onDamage);
    if (identity.isPresent() && identity.get().hasJoined() && log.last() == 0) {
      throw new IncompleteFolderException(
          "replica %s has been a member and its log is empty: %s"
              .formatted(identity.get().node(), MUST_NOT_VOTE));
    }
    if (hasMeta()) {
      var votes = new VoteFile(metaFolder());
      votes.requireSound(log.term(log.last()).orElse(0));
      termAtOpen = votes.read().orElse(VoteFile.Vote.NONE).term();
    }
    members = StoredMembers.read(log, snapshotFolder());
    requireIdentityOfMembers();
    requireHardLinks();
    requireSnapshotOfLog();
    requireStoreOfLog(durable, onDamage);
    var sums = new RowSums(store, options.name(), options.scheduler());
    sums.resume(state.applied());
    // Last, because this may write to the folder, and a refused folder must stay unchanged.
    RestoredRows inherited = RestoredRows.open(folder, durable.index(), options.disk());
    rowProof = new RowProof(inherited, sums);
  }

  private void requireSupportedLevel(RaftReplicaOptions options) throws UnusableFolderException {
    if (!options.version().levels().covers(state.features().level())) {
      throw new UnusableFolderException(
          UnsupportedLevelException.message(
              options.version(), state.features(), "data folder " + folder));
    }
  }

  /** Without hard links no snapshot can be taken or installed; report this at the start. */
  private void requireHardLinks() throws IOException, UnusableFolderException {
    Files.createDirectories(snapshotFolder());
    Path probe = snapshotFolder().resolve("link.probe");
    Path linked = folder.resolve(LOG_FOLDER).resolve("link.tmp");
    Files.deleteIfExists(linked);
    Files.deleteIfExists(probe);
    Files.createFile(probe);
    try {
      Files.createLink(linked, probe);
    } catch (IOException | UnsupportedOperationException e) {
      throw new UnusableFolderException(
          "files of %s cannot be hard-linked to %s (%s): log and snapshots must lie on one file system that has hard links"
              .formatted(snapshotFolder(), folder.resolve(LOG_FOLDER), e));
    } finally {
      Files.deleteIfExists(linked);
      Files.deleteIfExists(probe);
    }
  }

  /** Only the snapshot has the state from before the log's logical beginning. */
  private void requireSnapshotOfLog() throws IncompleteFolderException {
    long needed = log.logicalFirst() - 1;
    long snapshot = members.snapshotIndex();
    if (needed > 0 && snapshot < needed) {
      throw new IncompleteFolderException(
          "the log in %s begins after entry %d, expected a snapshot of that or a later entry in %s, found %s: %s"
              .formatted(
                  folder.resolve(LOG_FOLDER),
                  needed,
                  snapshotFolder(),
                  snapshot > 0 ? "one of entry " + snapshot : "none",
                  MUST_NOT_VOTE));
    }
  }

  private SegmentedLog openLog(
      RaftReplicaOptions options, Applied durable, Consumer<Throwable> onDamage)
      throws IncompleteFolderException {
    try {
      return SegmentedLog.open(
          new SegmentedLogOptions(
              folder.resolve(LOG_FOLDER),
              options.segmentBytes(),
              options.sync(),
              durable.index(),
              onDamage::accept,
              options.nanos(),
              new SecureRandom()::nextLong),
          options.disk());
    } catch (LostEntriesException e) {
      if (identity.isEmpty()) {
        throw e;
      }
      throw new IncompleteFolderException(e.getMessage());
    }
  }

  /** A replica with an identity that the group does not know would wait forever. */
  private void requireIdentityOfMembers() throws UnusableFolderException {
    if (identity.isPresent() && !members.mayBe(identity.get())) {
      throw new UnusableFolderException(
          "%s names this replica %s of cluster %s, but the members in its log are %s: the identity and the log are of different clusters or incarnations; restore the one that was replaced"
              .formatted(
                  folder.resolve(IdentityFile.NAME),
                  identity.get().peerId(),
                  identity.get().plan().clusterId(),
                  members.last().orElseThrow().voters()));
    }
  }

  /** The group's members as found in the folder when it was opened. */
  StoredMembers members() {
    return members;
  }

  private void openStore(Consumer<Throwable> onDamage) {
    store = RocksTables.open(folder.resolve(STORE_FOLDER));
    store.onDamage(onDamage::accept);
    state = new BrokerState(store);
  }

  /**
   * Rows that belong to another log would make this log's entries look applied. They are rebuilt,
   * from the snapshot if there is one, otherwise from this log.
   */
  private void requireStoreOfLog(Applied durable, Consumer<Throwable> onDamage)
      throws UnusableFolderException {
    if (durable.index() == 0) {
      return;
    }
    long term = log.term(durable.index()).orElse(-1);
    if (term == durable.term()) {
      return;
    }
    if (log.physicalFirst() > 1 && members.snapshotIndex() == 0) {
      throw new IncompleteFolderException(
          "data folder %s: the rows come from entry %d of term %d, the log has term %d there and begins at %d, so they cannot be rebuilt: %s"
              .formatted(
                  folder,
                  durable.index(),
                  durable.term(),
                  term,
                  log.physicalFirst(),
                  MUST_NOT_VOTE));
    }
    LOG.warn(
        "the rows do not match the log and are rebuilt, snapshot={} index={} term_of_rows={}"
            + " term_in_log={}",
        members.snapshotIndex(),
        durable.index(),
        durable.term(),
        term);
    store.close();
    RocksTables.discard(folder.resolve(STORE_FOLDER));
    openStore(onDamage);
  }

  Optional<ReplicaIdentity> identity() {
    return identity;
  }

  /** Returns when the identity and the names of the folders here are on disk. */
  void write(ReplicaIdentity next) throws IOException {
    // A vote is synced with its name in its folder, but not with the name of that folder in the
    // data folder: a power loss could remove the whole folder with the vote. The identity's own
    // sync covers it.
    Files.createDirectories(metaFolder());
    identityFile.write(next);
    identity = Optional.of(next);
    keepCopyOfIdentity();
  }

  /** Whether the replica has started, and its first entry is not noted yet. */
  boolean isJoining() {
    return identity
        .map(ReplicaIdentity::stage)
        .filter(stage -> stage == Stage.STARTED || stage == Stage.REJOINING)
        .isPresent();
  }

  /** After its first entry a replica must never start without its log. */
  void noteJoined(Object stageLock) throws IOException, InterruptedException {
    if (isJoining() && log.last() >= 1 && hasMeta() && log.awaitDurable(1, Duration.ZERO)) {
      synchronized (stageLock) {
        write(identity.orElseThrow().joined());
      }
    }
  }

  /** The stored term when the folder was opened. */
  long termAtOpen() {
    return termAtOpen;
  }

  Path metaFolder() {
    return folder.resolve(META_FOLDER);
  }

  Path snapshotFolder() {
    return folder.resolve(SNAPSHOT_FOLDER);
  }

  RocksTables store() {
    return store;
  }

  BrokerState state() {
    return state;
  }

  SegmentedLog log() {
    return log;
  }

  RowProof rowProof() {
    return rowProof;
  }

  /** Closes what is open. Rows that the store has not flushed are rebuilt from the log. */
  void close() throws IOException {
    try {
      closeLogAndStore();
    } finally {
      lock.close();
    }
  }

  private void closeLogAndStore() throws IOException {
    if (rowProof != null) {
      rowProof.rowSums().stop();
    }
    if (store != null) {
      store.close();
      store = null;
    }
    if (log != null) {
      log.close();
      log = null;
    }
  }
}
