package io.keelmq.broker.replica;

import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.storage.snapshot.Snapshot;
import com.alipay.sofa.jraft.storage.snapshot.local.LocalSnapshotMetaTable;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.keelmq.broker.ReplicaControl;
import io.keelmq.broker.ReplicaControl.Plan;
import io.keelmq.broker.replica.backup.ObjectsOfBackups;
import io.keelmq.broker.replica.backup.RestoredArchive;
import io.keelmq.broker.replica.datadir.BrokerFolder;
import io.keelmq.broker.replica.datadir.IdentityFile;
import io.keelmq.broker.replica.datadir.ReplicaIdentity;
import io.keelmq.broker.replica.datadir.ReplicaIdentity.Stage;
import io.keelmq.broker.replica.datadir.SnapshotFile;
import io.keelmq.broker.replica.datadir.SnapshotFiles;
import io.keelmq.broker.replica.datadir.UnsupportedLevelException;
import io.keelmq.broker.replica.datadir.VoteFile;
import io.keelmq.broker.replica.jraft.RaftProperties;
import io.keelmq.broker.replica.snapshot.SnapshotInfo;
import io.keelmq.broker.state.machine.BrokerState;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Features;
import io.keelmq.broker.state.model.Names;
import io.keelmq.broker.state.store.RocksTables;
import io.keelmq.common.BackupManifest;
import io.keelmq.common.BackupObjects.Report;
import io.keelmq.common.BackupRestorer;
import io.keelmq.common.BackupSet;
import io.keelmq.common.DamagedBackupException;
import io.keelmq.raftlog.disk.Disk;
import io.keelmq.raftlog.disk.RealDisk;
import io.keelmq.server.Scheduler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Creates data folders of a new cluster from a backup. Each folder has an identity of the new
 * cluster, a term, and the backup as a published snapshot. At its start a broker treats this
 * snapshot like one that it received: it checks every file and installs log and rows. Then the
 * group elects a leader.
 *
 * <p>Two things of the old cluster are not restored: its members, in Raft's configuration and in
 * the rows, and its id. The broker groups of a member share its folder ({@link BrokerFolder}).
 * Stateless.
 */
public final class RestoredFolders implements BackupRestorer {

  private static final String WORK = "restoring.tmp";
  private static final String STORE = "store";
  private static final String ROWS = "rows";
  private static final Disk DISK = new RealDisk();

  /**
   * The backup of one broker group, and its members in the new cluster.
   *
   * @param flaws of the objects that it contains
   */
  private record Source(Path folder, BackupManifest manifest, Plan plan, List<String> flaws) {}

  @Override
  public void restore(List<Path> backups, Path target, String clusterId, Layout layout)
      throws IOException {
    RaftProperties.ensure();
    requireEmpty(target);
    restoreInto(backups, target, clusterId, layout, () -> {});
  }

  /**
   * As {@link #restore}, but the target may have the caller's temporary files.
   *
   * @param consent runs after all checks, and throws to cancel
   */
  static void restoreInto(
      List<Path> backups, Path target, String clusterId, Layout layout, Runnable consent)
      throws IOException {
    Map<String, Source> sources = sources(backups, clusterId, layout);
    Files.createDirectories(target);
    Path work = target.resolve(WORK);
    try {
      var saved = new ArrayList<SavedCatalogue>();
      for (Source source : sources.values()) {
        saved.add(copyRows(source, work.resolve(source.plan().brokerGroup())));
      }
      List<String> groups = SavedCatalogue.toRestore(saved, layout.without());
      requireUsed(layout, sources);
      requireObjects(groups.stream().map(sources::get).toList(), layout.archive());
      consent.run();
      // The first group comes last, so that an interrupted restore does not start as a cluster.
      for (int number = groups.size() - 1; number >= 0; number--) {
        String group = groups.get(number);
        Source source = sources.get(group);
        Features features = beginNewCluster(source, work.resolve(group), layout.archive());
        for (ReplicaControl.Member member : source.plan().members()) {
          Path data = target.resolve(member.node());
          Path folder = number == 0 ? data : newFolderOfGroup(data, group);
          write(
              source.manifest(),
              source.folder(),
              work.resolve(group).resolve(ROWS),
              features,
              source.plan(),
              member.node(),
              folder);
        }
      }
    } finally {
      delete(work);
    }
    DISK.forceDirectory(target);
  }

  /** Checks the backups, and returns them by broker group. */
  private static Map<String, Source> sources(List<Path> backups, String clusterId, Layout layout)
      throws IOException {
    var sources = new TreeMap<String, Source>();
    for (Path backup : backups) {
      for (Path folder : BackupSet.folders(backup)) {
        BackupManifest manifest = BackupManifest.read(folder);
        String group = manifest.brokerGroup();
        if (!layout.without().contains(group)) {
          requireFits(folder, manifest, sources.values());
          RestoredArchive.requireStore(manifest, layout.archive().store());
          List<String> flaws = requireSound(folder, manifest);
          sources.put(group, new Source(folder, manifest, plan(clusterId, group, layout), flaws));
        }
      }
    }
    return sources;
  }

  private static void requireFits(Path folder, BackupManifest manifest, Collection<Source> others)
      throws DamagedBackupException {
    for (Source other : others) {
      if (!other.manifest().clusterId().equals(manifest.clusterId())) {
        throw new DamagedBackupException(
            "%s and %s are backups of different clusters".formatted(other.folder(), folder));
      }
      if (other.manifest().brokerGroup().equals(manifest.brokerGroup())) {
        throw new DamagedBackupException(
            "%s and %s are both backups of group %s"
                .formatted(other.folder(), folder, manifest.brokerGroup()));
      }
    }
  }

  /** Returns the flaws of contained objects, which cost only their own messages. */
  private static List<String> requireSound(Path backup, BackupManifest manifest)
      throws IOException {
    if (!Names.isBrokerGroup(manifest.brokerGroup())) {
      throw new DamagedBackupException(
          "%s: \"%s\" is not a valid name of a broker group"
              .formatted(backup, manifest.brokerGroup()));
    }
    List<String> flaws = manifest.flaws(backup);
    Optional<String> fatal =
        flaws.stream().filter(flaw -> !BackupManifest.isOfObject(flaw)).findFirst();
    if (fatal.isPresent()) {
      throw new DamagedBackupException(
          "%s is damaged in %d places, first: %s".formatted(backup, flaws.size(), fatal.get()));
    }
    return flaws;
  }

  /** Reports on all groups before it fails. */
  private static void requireObjects(List<Source> sources, ArchiveUse use) throws IOException {
    long missing = 0;
    for (Source source : sources) {
      Report report =
          new ObjectsOfBackups()
              .check(
                  source.folder(), source.manifest(), source.flaws(), use.store(), true, _ -> {});
      if (report.needs().objects() > 0) {
        use.reports().accept(report);
      }
      missing += report.loss().getMessages();
    }
    if (missing > 0 && !use.allowsMissing()) {
      throw new DamagedBackupException(
          "%d archived messages were not found: repair the store, name it with --store, or go on without them with --allow-missing"
              .formatted(missing));
    }
  }

  /**
   * @throws IllegalArgumentException if the layout is invalid for this group
   */
  static Plan plan(String clusterId, String group, Layout layout) {
    List<String> all = layout.members().stream().map(Member::node).toList();
    List<String> nodes = layout.nodes().getOrDefault(group, all);
    if (nodes.isEmpty() || !all.containsAll(nodes)) {
      throw new IllegalArgumentException(
          "group %s is placed on %s, but the members are %s".formatted(group, nodes, all));
    }
    List<Member> members =
        layout.members().stream().filter(member -> nodes.contains(member.node())).toList();
    var plan = new Plan(clusterId, group, incarnations(members));
    for (Member member : members) {
      ReplicaIdentity.flawOfNew(plan, member.node(), group, member.raftAddress())
          .ifPresent(flaw -> {
            throw new IllegalArgumentException(flaw);
          });
    }
    return plan;
  }

  /** Checks that the layout names no unknown group, and no member without a group. */
  private static void requireUsed(Layout layout, Map<String, Source> sources) {
    for (String group : layout.nodes().keySet()) {
      if (!sources.containsKey(group)) {
        throw new IllegalArgumentException(
            "there is no group %s: the backup has %s".formatted(group, sources.keySet()));
      }
    }
    for (Member member : layout.members()) {
      if (sources.values().stream()
          .flatMap(source -> source.plan().members().stream())
          .noneMatch(each -> each.node().equals(member.node()))) {
        throw new IllegalArgumentException("no group is placed on member " + member.node());
      }
    }
  }

  private static List<ReplicaControl.Member> incarnations(List<Member> members) {
    var random = new SecureRandom();
    var given = new HashSet<Integer>();
    var all = new ArrayList<ReplicaControl.Member>();
    for (Member member : members) {
      int incarnation;
      do {
        // Like `cluster init`: far below the maximum, because later incarnations count up.
        incarnation = ReplicaIdentity.LEAST_INCARNATION + random.nextInt(1_000_000_000);
      } while (!given.add(incarnation));
      all.add(
          new ReplicaControl.Member(
              member.node(), member.raftAddress(), incarnation, member.clientAddress()));
    }
    all.sort((one, other) -> one.node().compareTo(other.node()));
    return all;
  }

  private static Path newFolderOfGroup(Path dataFolder, String group) throws IOException {
    Path folder = BrokerFolder.ofGroup(dataFolder, group);
    Files.createDirectories(folder);
    DISK.forceDirectory(folder.getParent());
    DISK.forceDirectory(dataFolder);
    return folder;
  }

  static void requireEmpty(Path target) throws IOException {
    if (!Files.exists(target)) {
      return;
    }
    try (Stream<Path> there = Files.list(target)) {
      Optional<Path> first = there.findFirst();
      if (first.isPresent()) {
        throw new IllegalArgumentException(
            "%s is not empty, it has %s: name another folder"
                .formatted(target, first.get().getFileName()));
      }
    }
  }

  /** Makes a store with the rows of the backup, at {@link #STORE} in the folder {@code work}. */
  private static SavedCatalogue copyRows(Source source, Path work) throws IOException {
    // Refuses a newer feature level before its rows are read.
    about(source.manifest(), source.folder());
    Path copy = Files.createDirectories(work.resolve("copy"));
    copyFiles(source.folder().resolve(SnapshotFile.ROWS), copy);
    try (RocksTables tables = RocksTables.open(work.resolve(STORE))) {
      tables.restore(copy);
      return SavedCatalogue.of(source.plan().brokerGroup(), new StateView(tables.committed()));
    }
  }

  /**
   * Writes the first rows of the new cluster to {@link #ROWS} in the folder {@code work}.
   *
   * @return the features that they use
   */
  private static Features beginNewCluster(Source source, Path work, ArchiveUse archive)
      throws IOException {
    try (RocksTables tables = RocksTables.open(work.resolve(STORE))) {
      new RestoredArchive(source.folder(), source.manifest(), tables)
          .prepare(source.plan().clusterId(), archive.store());
      BrokerState.beginNewCluster(
          tables, Scheduler.SYSTEM.wall().millis(), tables::commitWithoutLog);
      tables.commit();
      tables.checkpoint(work.resolve(ROWS));
      return new StateView(tables.committed()).features();
    }
  }

  private static void write(
      BackupManifest manifest,
      Path backup,
      Path rows,
      Features features,
      Plan plan,
      String node,
      Path folder)
      throws IOException {
    Path snapshot =
        folder
            .resolve(ReplicaFolder.SNAPSHOT_FOLDER)
            .resolve(Snapshot.JRAFT_SNAPSHOT_PREFIX + manifest.index());
    Files.createDirectories(snapshot.resolve(SnapshotFile.LOG));
    var table = new LocalSnapshotMetaTable(new RaftOptions());
    for (BackupManifest.Entry file : manifest.files()) {
      if (file.name().startsWith(SnapshotFile.LOG + "/")) {
        Path copied = snapshot.resolve(file.name());
        copy(backup.resolve(file.name()), copied);
        SnapshotFiles.force(DISK, copied);
        add(table, listed(file));
      }
    }
    copyFiles(rows, Files.createDirectories(snapshot.resolve(SnapshotFile.ROWS)));
    try (Stream<Path> files = Files.list(snapshot.resolve(SnapshotFile.ROWS))) {
      for (Path file : files.toList()) {
        add(table, whole(snapshot, file));
      }
    }
    SnapshotInfo old = about(manifest, backup);
    new SnapshotInfo(plan.clusterId(), old.group(), old.index(), old.applied(), features)
        .write(DISK, snapshot.resolve(SnapshotFile.ABOUT));
    add(table, whole(snapshot, snapshot.resolve(SnapshotFile.ABOUT)));
    table.setMeta(meta(manifest, plan));
    Path listing = snapshot.resolve(Snapshot.JRAFT_SNAPSHOT_META_FILE);
    if (!table.saveToFile(listing.toString())) {
      throw new IOException("the listing " + listing + " cannot be written");
    }
    SnapshotFiles.force(DISK, listing);
    SnapshotFiles.forceFolders(DISK, snapshot);
    DISK.forceDirectory(snapshot.getParent());
    // A term lower than the log's would be treated as damage.
    Path votes = Files.createDirectories(folder.resolve(ReplicaFolder.META_FOLDER));
    new VoteFile(votes).write(new VoteFile.Vote(manifest.term(), VoteFile.Vote.NONE.votedFor()));
    // Written last: a folder without it is refused. The stage is REJOINING, so that a replica that
    // loses its snapshot before its first start knows no members, instead of creating an empty
    // group from the plan.
    new IdentityFile(folder).write(new ReplicaIdentity(plan, node, Stage.REJOINING));
  }

  private static SnapshotInfo about(BackupManifest manifest, Path backup) throws IOException {
    SnapshotInfo old = SnapshotInfo.read(backup.resolve(SnapshotFile.ABOUT));
    if (old.index() != manifest.index() || !old.group().equals(manifest.brokerGroup())) {
      throw new DamagedBackupException(
          "the manifest of %s is of group %s up to entry %d, its snapshot of group %s up to %d"
              .formatted(
                  backup, manifest.brokerGroup(), manifest.index(), old.group(), old.index()));
    }
    UnsupportedLevelException.require(
        ObjectsOfBackups.VERSION, old.features(), "the backup " + backup);
    return old;
  }

  private static SnapshotMeta meta(BackupManifest manifest, Plan plan) {
    var meta =
        SnapshotMeta.newBuilder()
            .setLastIncludedIndex(manifest.index())
            .setLastIncludedTerm(manifest.term());
    plan.members().forEach(member -> meta.addPeers(ReplicaIdentity.peerId(member).toString()));
    return meta.build();
  }

  private static SnapshotFile listed(BackupManifest.Entry file) {
    return new SnapshotFile(
        file.name(),
        file.bytes(),
        file.checksum(),
        file.content().map(held -> new SnapshotFile.Content(held.lastIndex(), held.checksum())));
  }

  private static SnapshotFile whole(Path snapshot, Path file) throws IOException {
    SnapshotFiles.force(DISK, file);
    return new SnapshotFile(
        snapshot.relativize(file).toString(),
        Files.size(file),
        BackupManifest.checksumOf(file),
        Optional.empty());
  }

  private static void add(LocalSnapshotMetaTable table, SnapshotFile file) throws IOException {
    if (!table.addFile(file.name(), file.listed())) {
      throw new IOException("file " + file.name() + " is listed twice");
    }
  }

  private static void copyFiles(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.list(from)) {
      for (Path file : files.toList()) {
        copy(file, to.resolve(file.getFileName().toString()));
      }
    }
  }

  /** Without the permissions of the source, which may be read-only. */
  static void copy(Path source, Path target) throws IOException {
    try (var bytes = Files.newInputStream(source)) {
      Files.copy(bytes, target);
    }
  }

  /** Follows no symbolic link. */
  static void delete(Path folder) throws IOException {
    if (Files.exists(folder)) {
      MoreFiles.deleteRecursively(folder, RecursiveDeleteOption.ALLOW_INSECURE);
    }
  }
}
