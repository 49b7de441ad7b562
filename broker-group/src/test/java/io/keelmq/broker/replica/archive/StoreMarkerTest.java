package io.keelmq.broker.replica.archive;

import static io.keelmq.broker.replica.archive.ArchivedGroup.AFTER;
import static io.keelmq.broker.replica.archive.ArchivedGroup.OWN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.ReplicaControl.Refused;
import io.keelmq.broker.archive.FileStore;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.table.Table;
import io.keelmq.v1.ClaimArchiveRequest;
import io.keelmq.v1.VerifyArchiveRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.commons.io.file.PathUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoreMarkerTest {

  private static final int LEVEL_OF_1_1_0 = 7;

  private static final ClaimArchiveRequest NEW_STORE =
      ClaimArchiveRequest.newBuilder().setNewStore(true).build();

  @TempDir Path folder;

  private ArchivedGroup group;

  @AfterEach
  void close() {
    group.close();
  }

  @Test
  void aShareThatIsNotMountedGetsNoObjectAndLacksNone() throws IOException {
    archive(new ArchivedGroup(folder));
    Path mountPoint = group.unmount(folder.resolve("mount"));
    group.restart(OWN);
    group.sendMany(1);

    assertEquals(Optional.empty(), group.messages.stored(first()));
    group.settle();

    assertTrue(PathUtils.isEmptyDirectory(mountPoint));
    assertTrue(group.status().getLastError().contains("lacks the marker"));
    assertEquals(List.of(), group.status().getDamagedList());
    assertTrue(
        group
            .messages
            .archiveFailure(first().logIndex())
            .orElseThrow()
            .contains("mount the share"));
    assertThrows(
        Refused.class,
        () -> group.archiver.calls().verify(VerifyArchiveRequest.getDefaultInstance()));
    group.mount = group.bucket;
    assertAllIsArchived();
  }

  @Test
  void aShareThatVanishesDuringAnUploadCostsNoMessage() throws IOException {
    archive(new ArchivedGroup(folder));
    group.sendMany(1);
    long before = group.status().getObjects();
    group.interference =
        (step, effect) -> {
          // An upload asks this after its look for the marker, and before it writes.
          if (step.equals("lead")
              && StackWalker.getInstance()
                  .walk(
                      frames -> frames.anyMatch(frame -> frame.getMethodName().equals("store")))) {
            group.unmount(folder.resolve("mount"));
          }
          effect.run();
        };

    group.settle();

    assertEquals(1, ArchivedGroup.namesIn(folder.resolve("mount")).size());
    assertEquals(before, group.status().getObjects());
    group.interference = ArchivedGroup.Interference.NONE;
    group.mount = group.bucket;
    assertAllIsArchived();
  }

  @Test
  void anIdleFollowerReportsItsLostMount() throws IOException {
    archive(ArchivedGroup.threeReplicas(folder, LevelRange.NEWEST));

    replica(1).unmount(folder.resolve("mount"));
    group.rounds(10);

    assertTrue(replica(1).status().getLastError().contains("lacks the marker"));
    assertEquals("", group.status().getLastError());
  }

  @Test
  void aMarkerThatOnlyTheLeaderFindsIsNotRecordedAndProvesNothingLater() throws IOException {
    group = ArchivedGroup.threeReplicas(folder, LevelRange.NEWEST);
    group.createTopic("t", 0);
    Path mountPoint = group.unmount(folder.resolve("mount"));
    group.sendMany(0);
    group.settle();
    assertTrue(group.status().getLastError().contains("most brokers do not find the marker"));

    group.mount = group.bucket;
    assertAllIsArchived();
    group.mount = mountPoint;
    group.sendMany(1);
    group.settle();

    assertTrue(group.status().getLastError().contains("lacks the marker"));
    assertEquals(Set.of(), ArchivedGroup.namesIn(mountPoint));
  }

  @Test
  void aLeaderWithACopyOfTheStoreKeepsItsSegments() throws IOException {
    archive(ArchivedGroup.threeReplicas(folder, LevelRange.NEWEST));
    group.mountCopy(folder.resolve("copy"));
    group.sendMany(1);

    group.settle();

    assertEquals(0, group.status().getLagBytes());
    assertTrue(group.replicas.stream().allMatch(replica -> replica.hasInLog(firstOfSecondSend())));
    group.mount = group.bucket;
    assertAllIsArchived();
  }

  @Test
  void noReplicaDropsItsCopyUntilAMajorityHasReadTheObject() throws IOException {
    archive(ArchivedGroup.threeReplicas(folder, LevelRange.NEWEST));
    replica(1).isDown = true;
    replica(2).unmount(folder.resolve("mount"));
    group.sendMany(1);

    group.settle();
    assertTrue(group.hasInLog(firstOfSecondSend()));

    replica(1).isDown = false;
    group.settle();
    assertEquals(
        List.of(false, false, true),
        group.replicas.stream().map(replica -> replica.hasInLog(firstOfSecondSend())).toList());
  }

  @Test
  void twoReplicasThatHaveReadDifferentObjectsAreNoMajority() throws IOException {
    archive(ArchivedGroup.threeReplicas(folder, LevelRange.NEWEST));
    replica(2).isDown = true;
    group.mountCopy(folder.resolve("first"));
    replica(1).mountCopy(folder.resolve("second"));
    group.sendMany(1);
    group.settle();

    replica(1).takeOver();
    group.settle();

    assertEquals(List.of(), replica(1).status().getDamagedList());
    assertTrue(group.replicas.stream().allMatch(replica -> replica.hasInLog(firstOfSecondSend())));
  }

  @Test
  void anArchiveOfAnEarlierVersionGetsItsMarkerOnlyWhereItsObjectsAre() throws IOException {
    archive(new ArchivedGroup(folder, LEVEL_OF_1_1_0));
    assertFalse(StoreMarker.isIn(new FileStore(group.bucket), OWN));
    // That version has left one of the objects below the mount point.
    String stray = group.namesInRows().iterator().next();
    Path mountPoint = group.unmount(folder.resolve("mount"));
    Files.copy(
        group.bucket.resolve(stray),
        PathUtils.createParentDirectories(mountPoint.resolve(stray))
            .resolve(Path.of(stray).getFileName()));

    group.raiseTo(LevelRange.NEWEST);
    group.sendMany(1);
    group.settle();

    assertTrue(group.status().getLastError().contains("most of the group's objects"));
    assertFalse(StoreMarker.isIn(new FileStore(mountPoint), OWN));
    assertEquals(Set.of(stray), ArchivedGroup.namesIn(mountPoint));
    group.mount = group.bucket;
    assertAllIsArchived();
    assertTrue(StoreMarker.isIn(new FileStore(group.bucket), OWN));
  }

  @Test
  void aRestoredClusterWritesItsMarkerOnlyIntoTheStoreOfItsSource() throws IOException {
    archive(new ArchivedGroup(folder));
    group.restart(new ObjectFolder("restored", "g0"));
    Path mountPoint = group.unmount(folder.resolve("mount"));

    group.settle();

    assertTrue(PathUtils.isEmptyDirectory(mountPoint));
    group.mount = group.bucket;
    assertAllIsArchived();
    assertEquals(0, group.status().getInheritedObjects());
  }

  @Test
  void aNewBrokerGroupWritesItsMarkerOnlyBesideThatOfTheFirstGroup() throws IOException {
    group = new ArchivedGroup(folder);
    group.firstGroup = Optional.of("g0");
    group.restart(new ObjectFolder("cluster", "g1"));
    group.createTopic("t", 0);
    group.sendMany(0);

    group.settle();
    assertTrue(PathUtils.isEmptyDirectory(group.bucket));

    new FileStore(group.bucket).put(OWN.markerName(7), new byte[1]);
    assertAllIsArchived();
  }

  @Test
  void theStoreCanBeChangedAsTheManualSays() throws IOException {
    archive(ArchivedGroup.threeReplicas(folder, LevelRange.NEWEST));
    Path next = Files.createDirectory(folder.resolve("next"));
    restartAll(Optional.empty(), group.bucket);
    PathUtils.copyDirectory(group.bucket, next);
    // The copy takes long, so its token is an old one.
    group.settle();

    restartAll(Optional.empty(), next);
    PathUtils.cleanDirectory(group.bucket);
    restartAll(Optional.of(AFTER), next);
    group.sendMany(1);

    assertAllIsArchived();
    assertFalse(group.status().getContested());
  }

  @Test
  void anOperatorCanAcceptAnEmptyStoreUnlessAnotherReplicaFindsTheOldOne() throws Exception {
    archive(ArchivedGroup.threeReplicas(folder, LevelRange.NEWEST));
    group.unmount(folder.resolve("mount"));
    group.settle();
    Refused refused = assertThrows(Refused.class, () -> group.archiver.calls().claim(NEW_STORE));
    assertTrue(refused.getMessage().startsWith("n1 finds the marker"), refused::getMessage);

    group.mount = group.bucket;
    PathUtils.cleanDirectory(group.bucket);
    group.settle();
    assertThrows(
        Refused.class,
        () -> group.archiver.calls().claim(ClaimArchiveRequest.getDefaultInstance()));
    assertTrue(group.archiver.calls().claim(NEW_STORE).getWroteMarker());
    group.settle();

    assertEquals("", group.status().getLastError());
    assertTrue(group.status().getDamaged(0).getLoss().getMessages() > 0);
  }

  private void archive(ArchivedGroup opened) {
    group = opened;
    group.createTopic("t", 0);
    group.sendMany(0);
    assertAllIsArchived();
  }

  private void restartAll(Optional<Duration> after, Path store) {
    for (ArchivedGroup replica : group.replicas) {
      replica.after = after;
      replica.mount = store;
      replica.restart(OWN);
      group.rounds(3);
    }
  }

  private void assertAllIsArchived() {
    group.settle();
    for (ArchivedGroup replica : group.replicas) {
      assertEquals("", replica.status().getLastError());
      assertEquals(List.of(), replica.unreadable());
      assertTrue(replica.runs(Table.RUNS).stream().noneMatch(replica::hasInLog));
    }
  }

  private ArchivedGroup replica(int number) {
    return group.replicas.get(number);
  }

  private StoredRun first() {
    return group.runs(Table.RUNS).getFirst();
  }

  private StoredRun firstOfSecondSend() {
    return group.runs(Table.RUNS).get(10);
  }
}
