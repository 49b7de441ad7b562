package io.keelmq.broker.replica.archive;

import static io.keelmq.broker.replica.archive.ArchivedGroup.GRACE;
import static io.keelmq.broker.replica.archive.ArchivedGroup.OWN;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.state.testing.TestCommands;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HoldsTest {

  private static final Duration WEEK = Duration.ofDays(7);
  private static final ObjectFolder RESTORED = new ObjectFolder("restored", "g0");

  @TempDir Path folder;

  private ArchivedGroup group;

  @BeforeEach
  void archiveTwoTopicsInOneObject() throws IOException {
    group = new ArchivedGroup(folder.resolve("source"));
    group.createTopic("t", 0);
    group.createTopic("filler", 0);
    group.send("t", 0, 100);
    group.send("filler", 0, 900);
    group.settle();
  }

  @AfterEach
  void close() {
    group.close();
  }

  @Test
  void aBackupOutlastsADeletedTopicAndTheRewriteOfItsObject() throws IOException {
    try (ArchivedGroup backup = group.backUp(folder.resolve("backup"), RESTORED, WEEK)) {
      group.apply(TestCommands.deleteTopic("filler"));
      group.settle();
      assertEquals(100, group.status().getBodyBytes());
      assertEquals(List.of(), backup.unreadable());

      group.pass(WEEK);
      group.settle();
      assertEquals(group.namesInRows(), group.namesInStore());
      assertEquals(List.of(), group.view.archive().holds().all());
    }
  }

  @Test
  void aHoldKeepsNoObjectThatCameLaterOrWasRetiredBefore() throws IOException {
    group.apply(TestCommands.deleteTopic("filler"));
    group.pass(GRACE);
    group.rounds(4);
    assertEquals(1, group.status().getRetiredObjects());
    Set<String> ofBackup = group.namesInRows();
    long version = group.messages.list().version();

    group.hold("monday", OWN, version, version, WEEK);
    group.sendMany(1);
    group.settle();
    group.apply(TestCommands.deleteTopic("t"));
    group.settle();

    assertEquals(ofBackup, group.namesInStore());
  }

  @Test
  void aRestoredClusterKnowsItsTimeAndCopiesEvenWithoutArchiveAfter() throws IOException {
    try (ArchivedGroup restored = group.backUp(folder.resolve("backup"), RESTORED, WEEK)) {
      restored.after = Optional.empty();
      restored.restart(RESTORED);
      assertEquals(
          group.view.archive().holds().all().getFirst().getUntilMillis(),
          restored.status().getInheritedUntilMillis());

      restored.rounds(2);
      assertEquals(0, restored.status().getInheritedObjects());

      restored.settle();
      assertEquals(List.of(), restored.view.archive().holds().all());
    }
  }
}
