package io.keelmq.broker.state.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.state.testing.LeaseScript;
import io.keelmq.broker.state.testing.StateScript;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The queue has runs of two messages. All but the first were stored while it had a reader. */
class RecentRunsTest {
  private final LeaseScript story = new LeaseScript(new StateScript().raised(), false, 3);
  private final StateView view = story.script.view.caching();
  private final long topicId = story.topicId();

  @BeforeEach
  void send() {
    story.sendPlain(2);
    view.bounds(topicId, 0);
    story.sendPlain(2);
    story.sendPlain(2);
  }

  @Test
  void areTheRunsOfTheStore() {
    for (int offset = 0; offset <= 7; offset++) {
      for (int limit = 1; limit <= 4; limit++) {
        assertEquals(
            view.runs(topicId, 0, offset, limit), view.recentRuns(topicId, 0, offset, limit));
      }
    }
  }

  @Test
  void needOnlyMemoryForAReaderThatKeepsUp() {
    var stored = view.runs(topicId, 0, 2, 8);
    view.topic(topicId);

    assertEquals(Optional.of(stored), view.fromMemory(state -> state.recentRuns(topicId, 0, 2, 8)));
  }
}
