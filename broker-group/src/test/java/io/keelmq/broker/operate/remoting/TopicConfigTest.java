package io.keelmq.broker.operate.remoting;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.remoting.RemotingException;
import io.keelmq.v1.Spread;
import io.keelmq.v1.Topic;
import io.keelmq.v1.TopicType;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class TopicConfigTest {

  /** A move has closed two of its four queues. */
  private static final Topic MOVED =
      Topic.newBuilder()
          .setTopic("orders")
          .setType(TopicType.MIXED)
          .setQueues(4)
          .setSpread(Spread.newBuilder().setVersion(3).addHeads(2).addHeads(3))
          .build();

  private static TopicConfig queues(int read, int write) {
    return new TopicConfig(read, write, Optional.empty(), OptionalLong.empty());
  }

  @Test
  void acceptsTheNumbersThatItShowsForAMovedTopic() {
    TopicConfig shown = TopicConfig.of(MOVED);

    assertEquals(new TopicConfig(4, 2, Optional.of(TopicType.MIXED), OptionalLong.empty()), shown);
    assertFalse(shown.grows(MOVED));
    assertFalse(queues(2, 2).grows(MOVED));
    assertTrue(queues(3, 3).grows(MOVED));
  }

  @Test
  void refusesFewerQueuesAndUnequalNumbers() {
    assertThrows(RemotingException.class, () -> queues(1, 1).grows(MOVED));
    assertThrows(RemotingException.class, () -> queues(8, 2).grows(MOVED));
    assertThrows(RemotingException.class, () -> queues(8, 16).newTopic("new"));
  }

  @Test
  void letsANormalTopicTakeEveryKindOfMessage() {
    var normal = new TopicConfig(2, 2, Optional.of(TopicType.NORMAL), OptionalLong.empty());
    var fifo = new TopicConfig(2, 2, Optional.of(TopicType.FIFO), OptionalLong.empty());

    assertEquals(TopicType.MIXED, normal.newTopic("new").getType());
    assertFalse(normal.grows(MOVED));
    assertEquals(TopicType.FIFO, fifo.newTopic("new").getType());
    assertThrows(RemotingException.class, () -> fifo.grows(MOVED));
  }
}
