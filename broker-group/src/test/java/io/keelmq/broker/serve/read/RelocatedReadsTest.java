package io.keelmq.broker.serve.read;

import static io.keelmq.broker.serve.api.testing.ApiCluster.run;
import static io.keelmq.broker.serve.api.testing.TestConsumer.bodies;
import static io.keelmq.broker.serve.api.testing.TestConsumer.consumer;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.keelmq.broker.serve.api.testing.ApiCluster;
import io.keelmq.broker.serve.api.testing.TestConsumer;
import io.keelmq.broker.serve.api.testing.TestProducer;
import io.keelmq.broker.serve.api.testing.TestReader;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.Code;
import io.keelmq.v1.Message;
import io.keelmq.v1.ReadRequest;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Readers that looked up the log address of messages before these were relocated and the old log
 * deleted. They must still receive the right messages.
 */
class RelocatedReadsTest {

  private ApiCluster cluster;

  @BeforeEach
  void start() throws Exception {
    cluster = new ApiCluster(1, 1);
    cluster.createTopic("t", 1);
    TestProducer producer = TestProducer.open(cluster.asyncStreams(0), "p", 0);
    producer.opened();
    producer.publish(
        1,
        run(
            "t",
            0,
            List.of(
                Message.newBuilder().setBody(ByteString.copyFromUtf8("m0")).setTag("yes").build(),
                Message.newBuilder()
                    .setBody(ByteString.copyFromUtf8("m1"))
                    .setTag("yes")
                    .build())));
    assertEquals(Code.OK, producer.receipt().getCode());
    cluster.group.missEntries(3, this::relocate);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  /** Relocates the messages after a reader with the old address has failed to read them. */
  private void relocate() {
    long topic = cluster.group.state().topic("t").orElseThrow().id();
    var old = cluster.group.state().runs(topic, 0, 0, 1).get(0);
    cluster.group.relocate(old, List.of(TestCommands.runKey(topic, 0, 0)), List.of());
  }

  @Test
  void aReaderContinuesAtTheNewPlace() throws Exception {
    var reader =
        TestReader.open(cluster.asyncStreams(0), ReadRequest.newBuilder().setTopic("t").build());
    assertTrue(reader.response().hasOpened());

    var batch = reader.response().getBatch();
    assertEquals(0, batch.getFirstOffset());
    assertEquals(2, batch.getCount());
    assertTrue(batch.getRecords().toStringUtf8().contains("m1"));
  }

  @Test
  void aLeaseOnItsWayIsDeliveredFromTheNewPlace() throws Exception {
    var consumer = TestConsumer.open(cluster.asyncStreams(0), consumer("c", "g", "t"), 9);

    assertEquals(List.of("m0", "m1"), bodies(consumer.delivery()));
  }

  @Test
  void aPlannerThatFiltersChecksTheNewPlace() throws Exception {
    var consumer =
        TestConsumer.open(cluster.asyncStreams(0), consumer("c", "g", "t").setTags("yes"), 9);

    assertEquals(List.of("m0", "m1"), bodies(consumer.delivery()));
  }
}
