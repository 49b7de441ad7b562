package io.keelmq.broker.replica.archive;

import static io.keelmq.broker.replica.archive.ArchivedGroup.GRACE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.archive.FileStore;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.RemovalStage;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.RemoveBrokerGroup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RemovedGroupsTest {
  private static final Duration SECOND = Duration.ofSeconds(1);

  @TempDir Path folder;
  private ArchivedGroup first;

  @BeforeEach
  void open() throws IOException {
    first = new ArchivedGroup(folder);
    first.apply(TestCommands.putBrokerGroups(List.of("g0", "g1", "g10", "g2", "G2"), 0));
  }

  @AfterEach
  void close() {
    first.close();
  }

  @Test
  void theObjectsStayForTheGraceTime() throws IOException {
    String object = noteRemovalOfAGroup();

    first.pass(GRACE.minus(SECOND));
    beginCycle();
    assertTrue(first.namesInStore().contains(object));

    first.pass(SECOND);
    beginCycle();
    assertEquals(Set.of(), first.namesInStore());
  }

  @Test
  void aRestartDoesNotBeginTheGraceTimeAgain() throws IOException {
    noteRemovalOfAGroup();

    first.restart(ArchivedGroup.OWN);
    for (int change = 0; change < Ownership.CHANGES_BEFORE_DELETION; change++) {
      first.pass(GRACE.dividedBy(Ownership.CHANGES_BEFORE_DELETION));
      first.rounds(2);
    }

    assertEquals(Set.of(), first.namesInStore());
  }

  @Test
  void aBackupKeepsThemUntilItsDate() throws IOException {
    String object = put("cluster", "g1");
    write(new ObjectFolder("cluster", "g1").markerName(7));
    first.hold("monday", new ObjectFolder("cluster", "g1"), 0, 0, Duration.ofDays(1));
    remove("g1");

    first.settle();
    assertTrue(first.namesInStore().contains(object));

    first.pass(Duration.ofDays(1));
    first.settle();
    assertEquals(List.of(), new FileStore(first.bucket).list("cluster/g1", ""));
  }

  @Test
  void anUploadThatArrivesLateIsDeletedToo() throws IOException {
    remove("g1");
    first.settle();
    put("cluster", "g1");

    first.settle();

    assertEquals(Set.of(), first.namesInStore());
  }

  @Test
  void nothingElseIsDeleted() throws IOException {
    Set<String> others =
        Set.of(
            put("cluster", "g10"),
            put("source", "g1"),
            write("cluster/g1/notes.txt"),
            // The store may take this for the folder of G2.
            put("cluster", "g2"));
    put("cluster", "g1");
    first.apply(TestCommands.drainBrokerGroup("g10", true));
    remove("g1");
    remove("g2");

    first.settle();

    assertEquals(others, first.namesInStore());
  }

  @Test
  void aRestoredClusterLeavesThemToItsSource() throws IOException {
    String object = put("cluster", "g1");
    remove("g1");

    restart(new ObjectFolder("restored", "g0"));
    first.settle();

    assertEquals(Set.of(object), first.namesInStore());
  }

  private String noteRemovalOfAGroup() throws IOException {
    String object = put("cluster", "g1");
    first.settle();
    remove("g1");
    first.pass(GRACE);
    first.round();
    return object;
  }

  /** Each new term of a leader begins with a cycle. */
  private void beginCycle() {
    first.leads = false;
    first.round();
    first.leads = true;
    first.round();
  }

  private void remove(String name) {
    first.apply(TestCommands.drainBrokerGroup(name, true));
    first.apply(
        Commands.of(
            RemoveBrokerGroup.newBuilder()
                .setBrokerGroup(name)
                .setCheckedVersion(first.view.catalogueVersion())));
    assertEquals(RemovalStage.REMOVED, first.view.brokerGroups().stage(name));
  }

  private void restart(ObjectFolder own) {
    first.restart(own);
    first.round();
  }

  private String put(String clusterId, String brokerGroup) throws IOException {
    return write(new ObjectFolder(clusterId, brokerGroup).newName(7, 0));
  }

  private String write(String name) throws IOException {
    Files.createDirectories(first.bucket.resolve(name).getParent());
    Files.writeString(first.bucket.resolve(name), "-");
    return name;
  }
}
