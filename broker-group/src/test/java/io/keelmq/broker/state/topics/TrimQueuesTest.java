package io.keelmq.broker.state.topics;

import static io.keelmq.broker.state.testing.StateScript.batch;
import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static io.keelmq.broker.state.testing.StateScript.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords.QueueBounds;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.Trim;
import java.util.Collections;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Queues lose their oldest messages by size or to free disk space, as the log commands. */
class TrimQueuesTest {

  private final StateScript script = new StateScript().raised();

  private void sizedTopic(long retentionMillis, long retentionBytes) {
    var reply =
        script.apply(
            TestCommands.createTopic(
                "sized", TopicType.NORMAL, 1, retentionMillis, retentionBytes));
    assertEquals(retentionBytes, expect(Reply.TopicSettings.class, reply).topic().retentionBytes());
  }

  private void trim(long toOffset, Trim reason) {
    expect(
        Reply.Done.class,
        script.apply(
            TestCommands.trimQueues(List.of(TestCommands.trim(id(), 0, toOffset, reason)))));
  }

  private long id() {
    return script.view.topic("sized").orElseThrow().id();
  }

  private QueueBounds bounds() {
    return script.view.bounds(id(), 0);
  }

  @Test
  void takesWholeRunsUpToTheOffset() {
    sizedTopic(0, 50);
    for (int i = 1; i <= 4; i++) {
      script.apply(batch("p", i, run("sized", 0, 2)));
    }

    trim(5, TestCommands.bySize(50));
    assertEquals(new QueueBounds(4, 8), bounds());

    trim(5, TestCommands.bySize(50));
    assertEquals(new QueueBounds(4, 8), bounds(), "a repeat finds nothing");

    trim(100, TestCommands.bySize(50));
    script.apply(batch("p", 5, run("sized", 0, 2)));
    assertEquals(new QueueBounds(8, 10), bounds(), "an emptied queue goes on where it was");
    assertEquals(8, script.view.runs(id(), 0, 8, 9).get(0).firstOffset());
  }

  @Test
  void aSizeThatIsNoLongerTheTopicsTakesNothing() {
    sizedTopic(0, 50);
    script.apply(batch("p", 1, run("sized", 0, 2)));

    trim(2, TestCommands.bySize(49));
    assertEquals(new QueueBounds(0, 2), bounds());

    script.apply(
        TestCommands.alterTopic(
            "sized", OptionalInt.empty(), OptionalLong.empty(), OptionalLong.of(0)));
    trim(2, TestCommands.bySize(50));
    trim(2, TestCommands.bySize(0));
    assertEquals(new QueueBounds(0, 2), bounds());
  }

  @Test
  void ofAFullDiskOnlyWhatIsOldEnoughGoes() {
    sizedTopic(0, 0);
    script.apply(batch("p", 1, run("sized", 0, 2)));
    script.at(60_000).apply(batch("p", 2, run("sized", 0, 2)));

    script.at(60_999);
    trim(4, TestCommands.byDisk(61_000));
    assertEquals(new QueueBounds(0, 4), bounds());

    script.at(61_000);
    trim(4, TestCommands.byDisk(61_000));
    assertEquals(new QueueBounds(2, 4), bounds());

    trim(4, TestCommands.byDisk(Long.MAX_VALUE));
    assertEquals(new QueueBounds(2, 4), bounds());
  }

  @Test
  void whatWasTrimmedLeavesTheRetentionByTimeAsItWas() {
    sizedTopic(10_000, 50);
    script.apply(batch("p", 1, run("sized", 0, 2)));
    trim(2, TestCommands.bySize(50));
    script.at(5_000).apply(batch("p", 2, run("sized", 0, 2)));

    script.at(12_000).apply(TestCommands.advanceTime());
    assertEquals(new QueueBounds(2, 4), bounds());
    script.at(16_001).apply(TestCommands.advanceTime());

    assertEquals(new QueueBounds(4, 4), bounds());
    assertTrue(script.view.nextDueMillis().isEmpty(), "no deadline is left behind");
  }

  @Test
  void touchesNoMoreRowsThanASweepAndContinuesWithTheNextCommand() {
    sizedTopic(0, 50);
    for (int i = 1; i <= 1_000; i++) {
      script.apply(batch("p", i, run("sized", 0, 1)));
    }

    int before = script.tables.changes();
    trim(1_000, TestCommands.bySize(50));

    assertTrue(script.tables.changes() - before <= Limits.SWEEP_ROWS + 10);
    assertEquals(Limits.SWEEP_ROWS, bounds().firstOffset());
    trim(1_000, TestCommands.bySize(50));
    trim(1_000, TestCommands.bySize(50));
    assertEquals(new QueueBounds(1_000, 1_000), bounds());
  }

  @Test
  void refusesSizesThatMakeNoSense() {
    expectRejected(
        Rejection.INVALID,
        script.apply(TestCommands.createTopic("sized", TopicType.NORMAL, 1, 0, -1)));
    expectRejected(
        Rejection.INVALID,
        script.apply(
            TestCommands.createTopic(
                "sized", TopicType.NORMAL, 1, 0, Limits.MAX_RETENTION_BYTES + 1)));
    expectRejected(
        Rejection.INVALID,
        script.apply(TestCommands.createTopic("%DLQ%g", TopicType.NORMAL, 1, 0, 50)));
    sizedTopic(0, 50);
    expectRejected(
        Rejection.TOPIC_EXISTS,
        script.apply(TestCommands.createTopic("sized", TopicType.NORMAL, 1, 0, 51)));
    expectRejected(
        Rejection.INVALID,
        script.apply(
            TestCommands.trimQueues(
                Collections.nCopies(
                    Limits.MAX_TRIMS + 1,
                    TestCommands.trim(id(), 0, 1, TestCommands.bySize(50))))));
  }
}
