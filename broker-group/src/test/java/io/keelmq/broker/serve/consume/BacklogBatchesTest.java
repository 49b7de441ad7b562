package io.keelmq.broker.serve.consume;

import static io.keelmq.broker.serve.api.testing.TestConsumer.consumer;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.serve.api.testing.ApiCluster;
import io.keelmq.broker.serve.api.testing.TestConsumer;
import io.keelmq.broker.serve.api.testing.TestProducer;
import io.keelmq.v1.Message;
import java.util.ArrayList;
import java.util.Collections;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The size of deliveries to consumers that take large ones from a long queue. */
class BacklogBatchesTest {

  private static final int USUAL = 10;

  @ParameterizedTest
  @CsvSource({
    "3000, 1, 500, 500",
    "3000, 1, 5000, 1024",
    "3000, 1, 0, 10",
    "3000, 1, -1, 10",
    "400, 4, 500, 100",
    "40, 4, 500, 10"
  })
  void aDeliveryHasAtMostTheConsumersShareOfTheQueue(
      int messages, int consumers, int wanted, int expected) throws Exception {
    try (var cluster = new ApiCluster(1, 1)) {
      cluster.createTopic("t", 1);
      var producer = TestProducer.open(cluster.asyncStreams(0), "p", 0);
      producer.opened();
      var takers = new ArrayList<TestConsumer>();
      for (int i = 0; i < consumers; i++) {
        var open =
            consumer("c" + i, "g", "t").setMaxBatchMessages(USUAL).setBacklogBatchMessages(wanted);
        takers.add(TestConsumer.open(cluster.asyncStreams(0), open, messages));
      }
      cluster.runUntil(() -> cluster.stats(0).parkedConsumers.sum() == consumers);

      producer.publish(
          1, ApiCluster.run("t", 0, Collections.nCopies(messages, Message.getDefaultInstance())));

      int largest = 0;
      for (TestConsumer taker : takers) {
        largest = Math.max(largest, TestConsumer.messages(taker.delivery()));
      }
      assertEquals(expected, largest);
    }
  }
}
