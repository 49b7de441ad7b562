package io.keelmq.broker.serve.consume;

import static io.keelmq.broker.serve.api.testing.ApiCluster.run;
import static io.keelmq.broker.serve.api.testing.TestConsumer.consumer;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.keelmq.broker.memory.MemoryBudget;
import io.keelmq.broker.memory.MemoryUse;
import io.keelmq.broker.serve.api.testing.ApiCluster;
import io.keelmq.broker.serve.api.testing.ServingCluster;
import io.keelmq.broker.serve.api.testing.SocketCluster;
import io.keelmq.broker.serve.api.testing.TestConsumer;
import io.keelmq.broker.serve.api.testing.TestProducer;
import io.keelmq.testing.Seeds;
import io.keelmq.v1.Code;
import io.keelmq.v1.ConsumeResponse;
import io.keelmq.v1.Delivery;
import io.keelmq.v1.Message;
import io.keelmq.v1.Run;
import io.keelmq.v1.StreamsGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The cost of consumers that do not read, wait for a long time, or are very numerous. */
class ConsumeBoundsTest {

  private static final int BIG = 100 << 10;

  /** The clock of the broker. No client counts as stuck before the test moves it. */
  private final AtomicLong nanos = new AtomicLong(1);

  private final MemoryBudget memory = new MemoryBudget(160L << 20, 48L << 20, () -> 0);
  private final long deliveriesBytes = memory.share(MemoryUse.DELIVERIES).limitBytes();
  private ServingCluster cluster;
  private TestProducer producer;
  private long sequence;

  private <C extends ServingCluster> C start(C brokers) {
    cluster = brokers;
    cluster.createTopic("t", 1);
    producer = TestProducer.open(cluster.asyncStreams(0), "p", 0);
    producer.opened();
    return brokers;
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  /** Uses a separate connection, so that unread data on it does not block other clients. */
  private static StreamsGrpc.StreamsStub connect(SocketCluster sockets) {
    return sockets.asyncStreams(sockets.connect(0, 64 << 10));
  }

  private void publish(Run run) throws Exception {
    producer.publish(++sequence, run);
    assertEquals(Code.OK, producer.receipt().getCode());
  }

  private void publishBig(String topic, int messages) throws Exception {
    Message big = Message.newBuilder().setBody(ByteString.copyFrom(new byte[BIG])).build();
    for (int i = 0; i < messages; i += 10) {
      publish(run(topic, 0, Collections.nCopies(10, big)));
    }
  }

  @Test
  void aConsumerThatNeverReadsCostsItsWindowAndNoMore() throws Exception {
    var sockets = start(new SocketCluster(1, nanos::get, memory));
    publishBig("t", 200);
    var idle = TestConsumer.start(connect(sockets), consumer("idle", "g", "t"), 1);
    idle.opened();
    idle.credit(100_000);
    cluster.runUntil(
        () -> cluster.stats(0).undeliveredBytes.sum() >= DeliveryPlanner.MAX_UNSENT_BYTES / 2);

    var reading = TestConsumer.open(connect(sockets), consumer("reading", "g", "t"), 10);

    long mostOfIdle = 2 * DeliveryPlanner.MAX_UNSENT_BYTES / BIG + 4;
    var got = new AtomicLong();
    cluster.runUntil(() -> {
      while (reading.waitingEvents() > 0) {
        ConsumeResponse event = reading.response();
        if (event.hasDelivery()) {
          Delivery delivery = event.getDelivery();
          got.addAndGet(TestConsumer.messages(delivery));
          reading.ack(delivery);
          reading.credit(TestConsumer.messages(delivery));
        }
      }
      return cluster.stats(0).deliveredMessages.sum() >= 200 && 200 - got.get() <= mostOfIdle;
    });

    assertTrue(
        cluster.stats(0).undeliveredBytes.sum()
            < 2 * DeliveryPlanner.MAX_UNSENT_BYTES + 2 * LeaseDeliveries.MAX_DELIVERY_BYTES);
  }

  @Test
  void consumersThatReadNothingMakeSpaceForOthers() throws Exception {
    var sockets = start(new SocketCluster(1, nanos::get, memory));
    publishBig("t", 350);

    var idle = new ArrayList<TestConsumer>();
    var connection = connect(sockets);
    while (cluster.stats(0).undeliveredBytes.sum() < deliveriesBytes) {
      long before = cluster.stats(0).deliveredMessages.sum();
      var one = TestConsumer.start(connection, consumer("idle" + idle.size(), "g", "t"), 1);
      one.opened();
      one.credit(100_000);
      idle.add(one);
      assertTrue(idle.size() < 400, "consumers " + idle.size());
      cluster.runUntil(() ->
          cluster.stats(0).deliveredMessages.sum() > before
              || cluster.stats(0).undeliveredBytes.sum() >= deliveriesBytes);
    }
    var reading = TestConsumer.open(connect(sockets), consumer("reading", "g", "t"), 500);

    nanos.addAndGet(Duration.ofSeconds(11).toNanos());

    TestConsumer.messages(reading.delivery());
    cluster.runUntil(() -> cluster.stats(0).refused().get(Code.TOO_MANY_REQUESTS) > 0);
  }

  @Test
  void aMessageTouchesFewOfThousandsThatWait() throws Exception {
    start(new ApiCluster(1, 1));
    int consumers = Seeds.rounds(2_000, 10_000);
    int messages = 50;
    cluster.createTopic("idle", 1);
    var all = new ArrayList<TestConsumer>();

    for (int i = 0; i < consumers; i++) {
      // Every hundredth consumer is in its own group on another topic that receives no messages.
      boolean aside = i % 100 == 0;
      var open = consumer("c" + i, aside ? "g" + i : "g", aside ? "idle" : "t");
      all.add(TestConsumer.start(cluster.asyncStreams(0), open));
    }
    for (TestConsumer one : all) {
      one.opened();
      one.credit(1);
    }
    cluster.runUntil(() -> cluster.stats(0).parkedConsumers.sum() == consumers);
    // The delivery of a first message shows that the planner has finished with the new consumers.
    publish(run("t", 0, "first"));
    cluster.runUntil(() -> cluster.stats(0).deliveredMessages.sum() == 1);
    long before = cluster.stats(0).plannerRuns.sum();
    long proposed = cluster.group.applied();

    for (int i = 0; i < messages; i++) {
      publish(run("t", 0, "m" + i));
    }

    cluster.runUntil(() -> cluster.stats(0).deliveredMessages.sum() == 1 + messages);
    cluster.runUntil(
        () -> all.stream().filter(one -> one.waitingEvents() > 0).count() == 1 + messages);
    assertEquals(consumers - 1 - messages, cluster.stats(0).parkedConsumers.sum());
    long turns = cluster.stats(0).plannerRuns.sum() - before;
    assertTrue(turns <= 4L * messages, "turns " + turns);
    // At most one entry for each message and one for its grant; none for the waiting consumers.
    assertTrue(cluster.group.applied() - proposed <= 2L * messages);
  }

  @Test
  void anOverloadedReplicaIsNotAskedInALoop() throws Exception {
    start(new ApiCluster(1, 1));
    publish(run("t", 0, "a"));
    var consumer = TestConsumer.open(cluster.asyncStreams(0), consumer("c", "g", "t"), 0);
    cluster.group.overload(true);
    long startNanos = cluster.context(0).now();
    consumer.credit(10);
    cluster.runUntil(() -> cluster.stats(0).grants.sum() >= 8);
    // Retry pauses double from 10 ms to 640 ms: seven grants, then one for each longest pause.
    long refused = cluster.stats(0).grants.sum();
    long millis = Duration.ofNanos(cluster.context(0).now() - startNanos).toMillis();
    assertTrue(refused < 11 + millis / 640, refused + " grants in " + millis + " ms");

    cluster.group.overload(false);

    assertEquals(List.of("a"), TestConsumer.bodies(consumer.delivery()));
  }
}
