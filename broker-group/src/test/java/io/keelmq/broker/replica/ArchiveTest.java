package io.keelmq.broker.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.archive.FileStore;
import io.keelmq.broker.replica.archive.ArchiveAccess;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.VerifyArchiveRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three replicas whose messages move to a folder. */
@Tag("cluster")
class ArchiveTest {
  @TempDir Path folder;

  private Path bucket;
  private ArchiveAccess access;
  private SnapshotCluster cluster;

  @BeforeEach
  void archiveSomeMessages() throws Exception {
    bucket = Files.createDirectories(folder.resolve("bucket"));
    access = SnapshotCluster.archiveIn(bucket);
    cluster = new SnapshotCluster(folder, 3).beginWithArchivedMessages(access);
  }

  @AfterEach
  void close() {
    cluster.close();
    access.close();
  }

  @Test
  void everyReplicaReadsThemAlsoAfterARestartOrARebuild() throws Exception {
    List<String> followers = cluster.followers();
    // The last snapshot may have links to the segments that the leader has deleted since.
    cluster.snapshotTwice(cluster.group.leader());
    cluster.group.close(followers.get(0));
    cluster.group.open(followers.get(0));
    RaftReplica rebuilt = cluster.group.wipe(followers.get(1));
    cluster.group.joinUntilVoter(followers.get(1));

    cluster.assertAllEqual();

    assertTrue(rebuilt.log().isArchived(firstRun(rebuilt).logIndex()));
    cluster.group.apply(TestCommands.deleteTopic(ReplicaCluster.TOPIC));
    var store = new FileStore(bucket);
    var plan = cluster.group.plan();
    cluster.group.until(() ->
        store.list(plan.clusterId() + "/" + plan.brokerGroup(), "").stream()
            .noneMatch(name -> name.contains(".keel")));
  }

  @Test
  void aStandbyFreesItsSegmentsAndArchivesWhenItHasTakenOver() throws Exception {
    RaftReplica standby = cluster.addStandby("n4", access);
    cluster.assertBodies(standby);

    cluster.group.changeMembers(TestCommands.promoteReplica("n4"));
    cluster.group.joinUntilVoter("n4");
    cluster.group.lead("n4");
    cluster.archiveMore();

    cluster.assertAllEqual();
  }

  @Test
  void aDamagedObjectIsReportedAndStopsNoReplica() throws Exception {
    RaftReplica leader = cluster.group.leader();
    var list = VerifyArchiveRequest.newBuilder().setListOnly(true).build();
    String name = leader.verifyArchive(list).get().getObjects(0).getName();
    Files.write(bucket.resolve(name), new byte[] {1});

    cluster.group.until(() ->
        leader.log().stored(firstRun(leader)).isEmpty()
            && leader.archiveStatus().orElseThrow().getDamagedCount() > 0);

    assertEquals(name, leader.archiveStatus().orElseThrow().getDamaged(0).getName());
    cluster.send(1);
    assertEquals(Map.of(), cluster.group.fatal);
  }

  private static StoredRun firstRun(RaftReplica replica) {
    long topicId = replica.state().topic(ReplicaCluster.TOPIC).orElseThrow().id();
    return replica.state().runs(topicId, 0, 0, 1).get(0);
  }
}
