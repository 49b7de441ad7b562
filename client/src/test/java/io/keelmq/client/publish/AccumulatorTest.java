package io.keelmq.client.publish;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.publish.Accumulator.Added;
import io.keelmq.client.publish.Batch.TopicQueue;
import io.keelmq.client.publish.BufferedMessage.Placing;
import io.keelmq.common.TimerProperties;
import io.keelmq.route.TopicLayout;
import io.keelmq.v1.TopicType;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AccumulatorTest {

  private final Accumulator accumulator = new Accumulator(64 << 10, 1_024);
  private final OpenQueues open = openQueues();

  @Test
  void refusesMessagesWhoseQueuesAreOutdated() {
    assertEquals(Added.WAKE_LOOP, accumulator.add(message("a", 1), open));
    assertEquals(Added.YES, accumulator.add(message("b", 2), open));

    open.outdate();

    assertEquals(Added.NO, accumulator.add(message("c", 3), open));
    assertEquals(List.of("a", "b"), ids(accumulator.takeAll()));
  }

  @Test
  void mergesOlderMessagesByDeadline() {
    accumulator.add(message("b", 20), open);
    accumulator.add(message("d", 40), open);
    accumulator.add(message("e", 50), open);

    accumulator.merge(List.of(message("a", 10), message("c", 30), message("f", 50)));

    assertEquals(List.of("a", "b", "c"), ids(accumulator.takeExpired(30)));
    assertEquals(List.of("d", "e", "f"), ids(accumulator.takeBatch()));
  }

  @Test
  void removesWhatCanBeForAQueue() {
    accumulator.add(message("its", 1), open);
    BufferedMessage any = message("any", 2);
    any.aim(BufferedMessage.NO_QUEUE, new int[] {0, 3});
    accumulator.add(any, open);
    BufferedMessage other = message("other", 3);
    other.aim(1, BufferedMessage.NO_CHOICE);
    accumulator.add(other, open);

    assertTrue(accumulator.has(new TopicQueue("orders", 0)));
    assertEquals(
        List.of("its", "any"),
        ids(accumulator.take(each -> each.canBeFor(new TopicQueue("orders", 0)))));
    assertEquals(1, accumulator.nextBatchBytes());
    assertEquals(List.of("other"), ids(accumulator.takeAll()));
  }

  @ParameterizedTest
  @CsvSource({"4, 0, 4096", "2000, 0, 1024", "1, 5, 1024"})
  void aBatchHasNoMoreRunsThanTheBrokerAccepts(int queues, long deliverAtMillis, int expected) {
    var large = new Accumulator(1 << 20, 4_096);
    var placing = new Placing(deliverAtMillis, false, 0, TimerProperties.NONE);
    for (int i = 0; i < 5_000; i++) {
      large.add(new BufferedMessage("orders", i % queues, "m" + i, new byte[1], i, placing), open);
    }

    var batch = new Batch(large.takeBatch(), any -> 0);

    assertEquals(expected, batch.messages().size());
    assertTrue(batch.runs().size() <= Batch.MAX_RUNS);
  }

  private static List<String> ids(List<BufferedMessage> messages) {
    return messages.stream().map(message -> message.messageId).toList();
  }

  private static BufferedMessage message(String id, long deadlineNanos) {
    return new BufferedMessage("orders", 0, id, new byte[] {0}, deadlineNanos, Placing.AT_ONCE);
  }

  private static OpenQueues openQueues() {
    var layout = TopicLayout.whole("orders", TopicType.NORMAL, 4, "g0");
    var turns = new BrokerGroupRotation(layout, Set.of(), group -> () -> 0, 64 << 10);
    return new OpenQueues(layout, new BitSet(), turns);
  }
}
