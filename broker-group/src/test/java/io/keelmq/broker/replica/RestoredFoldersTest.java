package io.keelmq.broker.replica;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.SnapshotCopy;
import io.keelmq.broker.archive.FileStore;
import io.keelmq.broker.replica.archive.ArchiveAccess;
import io.keelmq.broker.replica.datadir.BrokerFolder;
import io.keelmq.broker.replica.datadir.IdentityFile;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.common.BackupManifest;
import io.keelmq.common.BackupObjects.StoreAccess;
import io.keelmq.common.BackupRestorer;
import io.keelmq.common.BackupRestorer.Layout;
import io.keelmq.common.BackupRestorer.Member;
import io.keelmq.common.DamagedBackupException;
import io.keelmq.server.Scheduler;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Snapshots copied for a backup, and the new groups restored from them. */
@Tag("cluster")
class RestoredFoldersTest {

  private static final String NEW_CLUSTER = "restored";
  private static final int MESSAGES = 60;

  @TempDir Path folder;

  private final List<String> bodies = new ArrayList<>();
  private String oldGroup;

  @Test
  void aNewGroupHasTheMessagesOfTheOldOneAndItsOwnMembers() throws Exception {
    Path backup = backUp(3, true);
    try (var restored = new SnapshotCluster(folder.resolve("new"), 3)) {
      restore(backup, restored.group);

      for (var member : restored.group.plan().members()) {
        restored.group.open(member.node());
      }
      RaftReplica leader = restored.group.leader();
      restored.group.awaitApplied(leader.state().applied().index());
      restored.group.commonState();

      var incarnations = new HashSet<String>();
      for (RaftReplica replica : restored.group.replicas()) {
        for (int i = 0; i < MESSAGES; i++) {
          assertEquals(bodies.get(i), restored.bodyAt(replica, i));
        }
        assertEquals(NEW_CLUSTER, replica.status().plan().orElseThrow().clusterId());
        incarnations.add(replica.status().peerId());
      }
      assertEquals(3, incarnations.size());
      // New messages continue after a gap.
      assertTrue(nextOffset(restored) > MESSAGES);
    }
  }

  @Test
  void aRestoredGroupCopiesTheArchiveOfItsSource() throws Exception {
    Path bucket = Files.createDirectories(folder.resolve("bucket"));
    Path backup = folder.resolve("backup");
    try (var access = SnapshotCluster.archiveIn(bucket)) {
      String first;
      Path ofSource;
      try (var old =
              new SnapshotCluster(folder.resolve("old"), 1).beginWithArchivedMessages(access);
          SnapshotCopy lent = lend(old.group.leader())) {
        oldGroup = old.group.plan().brokerGroup();
        ofSource = bucket.resolve(old.group.plan().clusterId());
        first = old.bodyAt(old.group.leader(), 0);
        copy(lent, backup);
      }

      try (var restored = new SnapshotCluster(folder.resolve("new"), 1)) {
        restore(backup, restored.group);
        RaftReplica replica = openUntilArchiveIsCopied(restored.group, access);

        assertTrue(ofSource.resolve(oldGroup).toFile().list().length > 0);
        Files.move(ofSource, folder.resolve("gone"));
        assertEquals(first, restored.bodyAt(replica, 0));
      }
    }
  }

  @Test
  void aGroupRecoveredFromAStandbyReadsAndCopiesTheArchiveAndDeletesNoneOfIt() throws Exception {
    Path bucket = Files.createDirectories(folder.resolve("bucket"));
    var store = new FileStore(bucket);
    try (var access = SnapshotCluster.archiveIn(bucket);
        var old = new SnapshotCluster(folder.resolve("old"), 1);
        var recovered = new ReplicaCluster(folder.resolve("new"), 1)) {
      old.beginWithArchivedMessages(access).awaitApplied(old.addStandby("n2", access));
      old.group.close();
      oldGroup = old.group.plan().brokerGroup();
      String source = old.group.plan().clusterId() + "/" + oldGroup;
      List<String> ofSource = store.list(source, "");

      new RecoveredFolders()
          .recover(
              List.of(old.group.dataFolder("n2")),
              folder.resolve("new"),
              NEW_CLUSTER,
              layout(members(recovered)),
              survived -> {});
      RaftReplica replica = openUntilArchiveIsCopied(recovered, access);

      assertEquals(ofSource, store.list(source, ""));
      Files.move(bucket.resolve(source), folder.resolve("gone"));
      old.assertBodies(replica);
    }
  }

  @Test
  void aRestoredReplicaStartsAgain() throws Exception {
    Path backup = backUp(1, false);
    try (var restored = new SnapshotCluster(folder.resolve("new"), 1)) {
      restore(backup, restored.group);
      restored.group.open("n1");
      long first = nextOffset(restored);
      restored.group.close("n1");

      restored.group.open("n1");

      assertEquals(first + 1, nextOffset(restored));
      assertEquals(bodies.get(0), restored.bodyAt(restored.group.leader(), 0));
    }
  }

  @Test
  void withoutItsSnapshotARestoredReplicaMakesNoGroup() throws Exception {
    Path backup = backUp(1, false);
    try (var restored = new SnapshotCluster(folder.resolve("new"), 1)) {
      restore(backup, restored.group);
      Path published = restored.published("n1").get(0);
      Files.move(published, published.resolveSibling("elsewhere"));

      RaftReplica replica = restored.group.open("n1");

      assertFalse(replica.status().ready());
      assertTrue(replica.leadership().leaderNode().isEmpty());
      assertEquals(0, replica.status().logLastIndex());
    }
  }

  @Test
  void refusesADamagedBackup() throws Exception {
    Path backup = backUp(1, false);
    SnapshotCluster.damage(backup.resolve("log").resolve("00000000000000000001.seg"));
    Path target = folder.resolve("target");

    var failure =
        assertThrows(
            DamagedBackupException.class,
            () ->
                new RestoredFolders().restore(List.of(backup), target, NEW_CLUSTER, layout(one())));

    assertTrue(failure.getMessage().contains("00000000000000000001.seg"), failure.getMessage());
    assertFalse(Files.exists(target));
  }

  @Test
  void refusesMembersThatAreNoGroupAndFoldersThatAreNotEmpty() throws Exception {
    Path backup = backUp(1, false);
    Path target = Files.createDirectories(folder.resolve("target"));
    var restorer = new RestoredFolders();
    var two = List.of(new Member("n1", "h:1", "h:2"), new Member("n2", "h:3", "h:4"));

    assertThrows(
        IllegalArgumentException.class,
        () -> restorer.restore(List.of(backup), target, NEW_CLUSTER, layout(two)));
    Files.createFile(target.resolve("something"));
    var failure =
        assertThrows(
            IllegalArgumentException.class,
            () -> restorer.restore(List.of(backup), target, NEW_CLUSTER, layout(one())));

    assertTrue(failure.getMessage().contains("something"), failure.getMessage());
  }

  @Test
  void restoresSeveralGroupsOnlyIfTheyFitTheCatalogue() throws Exception {
    Path target = folder.resolve("target");
    Path early = folder.resolve("early");
    Path other = folder.resolve("other");
    Path late = folder.resolve("late");
    List<String> names;
    try (var first = new SnapshotCluster(folder.resolve("old"), 1).begin();
        var second = new SnapshotCluster(first.group.beside("g1")).begin()) {
      names = List.of(first.group.plan().brokerGroup(), second.group.plan().brokerGroup());
      first.group.apply(TestCommands.putBrokerGroups(names, 0));
      second.group.apply(TestCommands.putBrokerGroups(names, 1));
      save(first, early);
      first.group.apply(TestCommands.createConsumerGroup("billing", ConsumptionKind.LEASE));
      second.group.apply(
          TestCommands.catalogueFollowed(first.group.leader().state().catalogueVersion()));
      save(second, other);
      save(first, late);
    }

    assertRefused("use a later backup of the first group", early, other);
    assertRefused("--without " + names.get(1), late);
    assertRefused("the first group is missing", other);
    assertRefused("are both backups of group", early, late, other);
    var restorer = new RestoredFolders();
    var members = List.of(new Member("n1", "h:1", "h:2"), new Member("n2", "h:3", "h:4"));
    var nodes = Map.of(names.get(0), List.of("n1"), names.get(1), List.of("n2"));
    restorer.restore(
        List.of(other, late), target, NEW_CLUSTER, new Layout(members, nodes, Set.of()));
    restorer.restore(
        List.of(early),
        folder.resolve("part"),
        NEW_CLUSTER,
        new Layout(one(), Map.of(), Set.of(names.get(1))));

    assertEquals(names.get(0), groupIn(target.resolve("n1")));
    assertEquals(names.get(1), groupIn(BrokerFolder.ofGroup(target.resolve("n2"), names.get(1))));
    assertFalse(Files.exists(BrokerFolder.ofGroup(target.resolve("n1"), names.get(1))));
    assertEquals(names.get(0), groupIn(folder.resolve("part").resolve("n1")));
  }

  private static void save(SnapshotCluster cluster, Path backup) throws Exception {
    try (SnapshotCopy lent = lend(cluster.group.leader())) {
      copy(lent, backup);
    }
  }

  private void assertRefused(String reason, Path... backups) {
    var layout = new Layout(one(), Map.of(), Set.of());
    var failure =
        assertThrows(
            DamagedBackupException.class,
            () ->
                new RestoredFolders()
                    .restore(List.of(backups), folder.resolve("target"), NEW_CLUSTER, layout));
    assertTrue(failure.getMessage().contains(reason), failure.getMessage());
  }

  private static String groupIn(Path folder) throws Exception {
    return new IdentityFile(folder).read().orElseThrow().plan().brokerGroup();
  }

  @Test
  void aLentSnapshotStaysWhileNewerOnesAreTaken() throws Exception {
    try (var cluster = new SnapshotCluster(folder.resolve("old"), 1).begin()) {
      cluster.send(MESSAGES);
      RaftReplica replica = cluster.group.leader();
      try (SnapshotCopy lent = lend(replica)) {
        cluster.send(20);
        cluster.snapshotTwice(replica);

        assertNotEquals(lent.header().getIndex(), replica.snapshotStatus().index());
        copy(lent, folder.resolve("backup"));
      }
      assertEquals(
          List.of(), BackupManifest.read(folder.resolve("backup")).flaws(folder.resolve("backup")));
    }
  }

  @Test
  void noSnapshotIsTakenWhereTheLastOneHoldsEverything() throws Exception {
    try (var cluster = new SnapshotCluster(folder.resolve("old"), 1).beginQuiet()) {
      cluster.send(MESSAGES);
      RaftReplica replica = cluster.group.leader();
      long first;
      try (SnapshotCopy lent = lend(replica)) {
        first = lent.header().getIndex();
      }

      try (SnapshotCopy again = lend(replica)) {
        assertEquals(first, again.header().getIndex());
      }
      cluster.send(1);
      try (SnapshotCopy newer = lend(replica)) {
        assertTrue(newer.header().getIndex() > first);
      }
    }
  }

  @Test
  void theCommandLineFindsIt() {
    assertTrue(BackupRestorer.find().orElseThrow() instanceof RestoredFolders);
  }

  /**
   * @param changesMembers adds rows about members of the old group to the backup
   */
  private Path backUp(int size, boolean changesMembers) throws Exception {
    Path backup = folder.resolve("backup");
    try (var cluster = new SnapshotCluster(folder.resolve("old"), size).begin()) {
      oldGroup = cluster.group.plan().brokerGroup();
      if (changesMembers) {
        String follower = cluster.followers().get(0);
        cluster.group.wipe(follower);
        cluster.group.joinUntilVoter(follower);
      }
      cluster.send(MESSAGES);
      RaftReplica replica = cluster.group.leader();
      for (int i = 0; i < MESSAGES; i++) {
        bodies.add(cluster.bodyAt(replica, i));
      }
      assertEquals(changesMembers, !replica.state().members().isEmpty());
      try (SnapshotCopy lent = lend(replica)) {
        copy(lent, backup);
      }
    }
    return backup;
  }

  private static SnapshotCopy lend(RaftReplica replica) throws Exception {
    return replica.lendSnapshot().get(ReplicaCluster.DEADLINE_SECONDS, SECONDS);
  }

  /** Stores a snapshot copy as the client does. */
  private static void copy(SnapshotCopy lent, Path backup) throws IOException {
    Files.createDirectories(backup.resolve("db"));
    Files.createDirectories(backup.resolve("log"));
    var files = new ArrayList<BackupManifest.Entry>();
    for (var file : lent.header().getFilesList()) {
      var bytes = ByteBuffer.allocate((int) file.getBytes());
      lent.read(file, 0, bytes);
      Files.write(backup.resolve(file.getName()), bytes.array());
      files.add(
          new BackupManifest.Entry(
              file.getName(),
              file.getBytes(),
              file.getCrc32C(),
              Optional.of(new BackupManifest.Content(file.getLastIndex(), file.getContentCrc32C()))
                  .filter(content -> file.getSealed())));
    }
    var about = lent.header();
    new BackupManifest(
            about.getClusterId(),
            about.getBrokerGroup(),
            "n1",
            "1",
            about.getIndex(),
            about.getTerm(),
            0,
            files)
        .write(backup);
  }

  private void restore(Path backup, ReplicaCluster group) throws IOException {
    List<Member> members = members(group);
    new RestoredFolders()
        .restore(List.of(backup), folder.resolve("new"), NEW_CLUSTER, layout(members));
    for (Member member : members) {
      group.set(member.node(), options -> SnapshotCluster.smallSegments(inOldGroup(options)));
    }
  }

  private static List<Member> members(ReplicaCluster group) {
    return group.plan().members().stream()
        .map(one -> new Member(one.node(), one.raftAddress(), one.clientAddress()))
        .toList();
  }

  private RaftReplica openUntilArchiveIsCopied(ReplicaCluster group, ArchiveAccess access)
      throws Exception {
    group.set("n1", options -> inOldGroup(options).withArchive(access));
    RaftReplica replica = group.open("n1");
    group.until(() ->
        replica
            .archiveStatus()
            .filter(its ->
                its.getObjects() > 0 && its.getInheritedObjects() + its.getRetiredObjects() == 0)
            .isPresent());
    return replica;
  }

  /** Options that keep the name of the old group. */
  private RaftReplicaOptions inOldGroup(RaftReplicaOptions options) {
    return RaftReplicaOptions.of(
            options.node(),
            oldGroup,
            options.dataFolder(),
            options.raftListen(),
            Scheduler.SYSTEM,
            options.onFatal())
        .withTiming(ReplicaCluster.TIMING);
  }

  private static long nextOffset(SnapshotCluster cluster) {
    cluster.group.send("the first of the new group");
    RaftReplica leader = cluster.group.leader();
    var topic = leader.state().topic(ReplicaCluster.TOPIC).orElseThrow();
    return leader.state().runs(topic.id(), 0, 0, 1_000).stream()
        .mapToLong(run -> run.firstOffset() + run.count() - 1)
        .max()
        .orElseThrow();
  }

  private static List<Member> one() {
    return List.of(new Member("n1", "127.0.0.1:10911", "127.0.0.1:8081"));
  }

  /** It names the store of the tests that have an archive. */
  private BackupRestorer.Layout layout(List<BackupRestorer.Member> members) {
    var store =
        new StoreAccess(Map.of("archive.url", "file://" + folder.resolve("bucket")), Map.of());
    return new BackupRestorer.Layout(
        members, Map.of(), Set.of(), new BackupRestorer.ArchiveUse(store, false, _ -> {}));
  }
}
