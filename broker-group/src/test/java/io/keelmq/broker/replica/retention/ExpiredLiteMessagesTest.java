package io.keelmq.broker.replica.retention;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.Missed;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.testing.LiteScript;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.broker.state.topics.Deletions;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The log needs no body of an expired lite topic. Each message has 10 bytes. */
class ExpiredLiteMessagesTest {

  private static final long EXPIRY_MILLIS = 60_000;

  @TempDir Path folder;

  @Test
  void freesTheBodiesBetweenThoseOfANameThatLivesOn() {
    var lite = new LiteScript(LiteScript.withTopic(0, EXPIRY_MILLIS), "g");
    try (var replica = new LedgerStore(folder.resolve("store"), lite.script())) {
      sendAroundAThousandOthers(lite);
      replica.catchUp();

      lite.pass(40_000);
      replica.catchUp();

      assertEquals(Optional.of(20L), replica.ledger.queueBytes(lite.topicId(), 0));
      assertEquals(2, replica.ledger.bodies().orElseThrow().stream().mapToLong(Tally::rows).sum());
      assertEquals(List.of(0L, 1_001L), bodies(lite));
      assertTrue(rows(lite).size() < 16, "gaps are joined");

      lite.purge(500);
      lite.pass(EXPIRY_MILLIS);
      replica.catchUp();

      assertEquals(Optional.of(List.of()), replica.ledger.bodies());
      assertEquals(List.of(), rows(lite));
    }
  }

  @Test
  void retentionPassesTheGapsAndIsNotBlamedForThem() {
    var lite = new LiteScript(LiteScript.withTopic(90_000, EXPIRY_MILLIS), "g");
    lite.script()
        .apply(
            TestCommands.commitOffsets(
                "g", LiteScript.TOPIC, 0, List.of(TestCommands.queueOffset(0, 0))));
    try (var replica = new LedgerStore(folder.resolve("store"), lite.script())) {
      sendAroundAThousandOthers(lite);
      lite.pass(40_000);
      lite.send("kept");
      replica.catchUp();

      lite.pass(20_000);
      lite.pass(Deletions.GRACE_MILLIS);
      lite.pass(Deletions.GRACE_MILLIS);
      replica.catchUp();

      assertEquals(Optional.of(20L), replica.ledger.queueBytes(lite.topicId(), 0));
      assertEquals(2, lite.lag().lag());
      assertEquals(
          Map.of(Missed.Cause.RETENTION, 1L, Missed.Cause.EXPIRY, 1_000L),
          lite.script().view.missed(lite.groupId(), lite.topicId()).counts());
    }
  }

  @Test
  void deletesWhatHadExpiredBeforeTheUpgrade() {
    var script = new StateScript().raisedTo(6);
    script.apply(LiteScript.createTopic(0, EXPIRY_MILLIS));
    var lite = new LiteScript(script, "g");
    sendAroundAThousandOthers(lite);
    lite.pass(40_000);
    assertEquals(1_002, bodies(lite).size());

    script.apply(TestCommands.raiseLevel(7, "test"));
    lite.pass(0);

    assertEquals(List.of(0L, 1_001L), bodies(lite));
  }

  private static void sendAroundAThousandOthers(LiteScript lite) {
    lite.send("kept");
    for (int i = 0; i < 1_000; i++) {
      lite.send("old" + i % 3);
    }
    lite.pass(40_000);
    lite.send("kept");
  }

  /** The first offsets of the rows that refer to the log. */
  private static List<Long> bodies(LiteScript lite) {
    return rows(lite).stream().filter(row -> !row.isHole()).map(StoredRun::firstOffset).toList();
  }

  private static List<StoredRun> rows(LiteScript lite) {
    return lite.script().view.runsAndHoles(lite.topicId(), 0, 0, 2_000);
  }
}
