package io.keelmq.broker.replica.archive;

import static io.keelmq.broker.replica.archive.ArchivedGroup.GRACE;
import static io.keelmq.broker.replica.archive.ArchivedGroup.OWN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.ReplicaControl.Refused;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.ClaimArchiveRequest;
import io.keelmq.v1.ClaimArchiveResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A source, and a cluster that was started from copies of its data folders. */
class OwnershipTest {

  private static final Duration INTERVAL = GRACE.dividedBy(Ownership.CHANGES_BEFORE_DELETION);

  @TempDir Path folder;

  private ArchivedGroup source;
  private ArchivedGroup copy;

  @BeforeEach
  void copyTheFolders() throws IOException {
    source = new ArchivedGroup(folder.resolve("source"));
    source.createTopic("t", 0);
    source.sendMany(0);
    source.settle();
    copy = source.copy(folder.resolve("copy"), OWN);
  }

  @AfterEach
  void close() {
    source.close();
    copy.close();
  }

  @Test
  void neitherDeletesWhatTheOtherNeeds() {
    copy.apply(TestCommands.deleteTopic("t"));
    runBoth();
    assertEquals(List.of(), source.unreadable());

    copy.createTopic("t", 0);
    copy.sendMany(0);
    runBoth();

    assertEquals(List.of(), copy.unreadable());
    assertTrue(source.status().getContested());
    assertTrue(copy.status().getContested());
  }

  @Test
  void aCopyLeavesTheObjectsThatTheSourceHasAddedSince() {
    source.sendMany(1);
    source.settle();

    runBoth();

    assertEquals(List.of(), source.unreadable());
  }

  @Test
  void aCopyWithAShortGraceTimeWaitsForTheNextTokenOfItsSource() {
    copy.grace = Duration.ofSeconds(1);
    copy.restart(OWN);
    copy.apply(TestCommands.deleteTopic("t"));

    for (int step = 0; step < 30; step++) {
      copy.pass(INTERVAL.dividedBy(30));
      copy.round();
    }
    runBoth();

    assertEquals(List.of(), source.unreadable());
  }

  @Test
  void deletionsContinueOnlyWhenTheCopyIsGoneAndAnOperatorHasDecided() throws Exception {
    runBoth();
    source.apply(TestCommands.deleteTopic("t"));

    assertTrue(claim().getWasContested());
    runBoth();
    assertTrue(source.status().getContested());

    source.restart(OWN);
    source.settle();
    assertEquals(List.of(), copy.unreadable());

    claim();
    source.settle();
    assertFalse(source.status().getContested());
    assertEquals(Set.of(), source.namesInStore());
  }

  @Test
  void theReplicasOfOneClusterDoNotContestEachOther() throws IOException {
    try (var group = ArchivedGroup.threeReplicas(folder.resolve("three"), LevelRange.NEWEST)) {
      for (int term = 0; term < Limits.MAX_OWNER_TOKENS + 6; term++) {
        ArchivedGroup leader = group.replicas.get(term % 3);
        leader.restart(OWN);
        leader.takeOver();
        group.rounds(2);
      }

      assertEquals(Limits.MAX_OWNER_TOKENS, group.view.archive().store().getTokensCount());
      assertFalse(group.status().getContested());
    }
  }

  private ClaimArchiveResponse claim() throws Refused {
    return source.archiver.calls().claim(ClaimArchiveRequest.getDefaultInstance());
  }

  /** Several times as long as the deletion of an object takes. */
  private void runBoth() {
    for (int step = 0; step < 24; step++) {
      for (ArchivedGroup cluster : List.of(copy, source)) {
        cluster.pass(INTERVAL);
        cluster.rounds(3);
      }
    }
  }
}
