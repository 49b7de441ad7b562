package io.keelmq.broker.operate.inspect;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Placing;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Run;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.PreviewTopicChangeRequest;
import io.keelmq.v1.SeekOffsetsRequest;
import io.keelmq.v1.TopicActivity;
import io.keelmq.v1.TopicLoss;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CensusTest {
  private final StateScript script = new StateScript();

  @Test
  void saysWhenItStopsCountingPendingMessages() throws Exception {
    script.topic("t", 1, TopicType.DELAY);
    for (int sequence = 1; sequence <= 10; sequence++) {
      delay(sequence, 1_000);
    }
    assertCounts(10_000, false);

    delay(11, 1);

    assertCounts(10_000, true);
  }

  @Test
  void previewsCountWhatAnImportedGroupWouldLose() throws Exception {
    script.raised().topic("t", 1);
    script.apply(StateScript.batch("p", 1, StateScript.run("t", 0, 10)));
    script.apply(TestCommands.createConsumerGroup("g", ConsumptionKind.LEASE));
    script.apply(TestCommands.importOffsets("g", "t", List.of(TestCommands.queueOffset(0, 7))));
    var retries =
        List.of(TestCommands.importedRetry(1, 1, 0, 0), TestCommands.importedRetry(5, 1, 0, 0));
    script.apply(TestCommands.importRetries("g", "t", 0, retries));
    var seek = SeekOffsetsRequest.newBuilder().setConsumerGroup("g").setTopic("t");
    seek.getFromBuilder().setOffset(9);

    assertEquals(Map.of("g", 1L), unconsumedBefore(5));
    assertEquals(Map.of("g", 4L), unconsumedBefore(9));
    assertEquals(2, ChangePreviews.of(script.view, seek.build()).getSkippedMessages());
    var expiry = PreviewTopicChangeRequest.newBuilder().setTopic("t").setRetentionMillis(1).build();
    assertEquals(
        Map.of("g", 5L),
        ChangePreviews.of(script.view, expiry, script.nowMillis() + 9, () -> false)
            .getUnconsumedMap());
  }

  private Map<String, Long> unconsumedBefore(long offset) throws Exception {
    var purge = PreviewTopicChangeRequest.newBuilder().setTopic("t");
    purge.getPurgeToBuilder().setOffset(offset);
    return ChangePreviews.of(script.view, purge.build(), script.nowMillis(), () -> false)
        .getUnconsumedMap();
  }

  private void delay(long sequence, int runs) {
    var later = Placing.at(StateScript.time(60_000));
    Run[] delayed =
        IntStream.range(0, runs)
            .mapToObj(run -> StateScript.held("t", 0, 10 * run, later))
            .toArray(Run[]::new);
    StateScript.expect(Reply.Stored.class, script.apply(StateScript.batch("p", sequence, delayed)));
  }

  /** Checks the topic's activity, and the preview of its deletion. */
  private void assertCounts(long pending, boolean incomplete) throws Exception {
    TopicActivity activity =
        Counting.pending(script.view, script.view.topic("t").orElseThrow()).build();
    assertEquals(pending, activity.getDelayed());
    assertEquals(incomplete, activity.getPendingIncomplete());

    var delete = PreviewTopicChangeRequest.newBuilder().setTopic("t").setDelete(true).build();
    TopicLoss loss = ChangePreviews.of(script.view, delete, script.nowMillis(), () -> false);
    assertEquals(pending, loss.getPending());
    assertEquals(incomplete, loss.getIncomplete());
  }
}
