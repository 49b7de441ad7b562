package io.keelmq.chaos;

import io.keelmq.client.Consumer;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.client.Verdict;
import io.keelmq.common.Json;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.ReachedLevels;
import io.keelmq.local.Waiting;
import io.keelmq.v1.ConsumerGroupDescription;
import io.keelmq.v1.QueueProgress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Goal: consumers of one group with different filters do not lose each other's messages. Method:
 * messages with five tags, and one consumer for each tag, all of one group. Meanwhile a consumer is
 * stopped for a while, another one changes its filter through a second instance, and two leaders
 * are killed. Each message must be delivered once, to a consumer that subscribed to its tag.
 */
final class FilteredGroupRun {

  static final int TAGS = 5;

  private static final String TOPIC = "filtered";
  private static final String GROUP = "filtered";
  private static final int QUEUES = 4;
  private static final Duration PROGRESS = Duration.ofMinutes(3);

  int messages;
  int bodyBytes;

  private final AtomicLong delivered = new AtomicLong();
  private final AtomicInteger duplicates = new AtomicInteger();
  private final AtomicInteger astray = new AtomicInteger();
  private final AtomicInteger notSent = new AtomicInteger();
  private final List<String> schedule = new ArrayList<>();
  private AtomicIntegerArray deliveries = new AtomicIntegerArray(0);
  private long mostWaiting;

  boolean holds() {
    return delivered.get() == messages
        && duplicates.get() == 0
        && astray.get() == 0
        && notSent.get() == 0;
  }

  Json measure(LocalCluster cluster, KeelClient client) {
    deliveries = new AtomicIntegerArray(messages);
    ReachedLevels.await(client, PROGRESS);
    client.admin().createTopic(TOPIC, QUEUES);
    long startNanos = System.nanoTime();
    var consumers = new ArrayList<Consumer>();
    for (int tag = 0; tag < TAGS; tag++) {
      consumers.add(consumer(client, tag, "t" + tag));
    }
    var sender = new Thread(() -> send(client), "sender");
    sender.start();
    disturb(cluster, client, consumers);
    awaitDelivered(messages);
    sender.interrupt();
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    Json result =
        new Json()
            .put("messages", messages)
            .put("delivered", delivered.get())
            .put("duplicates", duplicates.get())
            .put("to_another_consumer", astray.get())
            .put("not_sent", notSent.get())
            .put("seconds", Math.round(seconds * 10) / 10.0)
            .put("most_waiting", mostWaiting)
            .put("outstanding", outstanding(client))
            .putTexts("schedule", schedule);
    consumers.forEach(Consumer::close);
    return result;
  }

  private Consumer consumer(KeelClient client, int tag, String filter) {
    return client
        .consumer()
        .group(GROUP)
        .topic(TOPIC)
        .tags(filter)
        .openTimeout(PROGRESS)
        .closeTimeout(PROGRESS)
        .concurrency(2)
        .listener(message -> {
          int number = message.body().getInt();
          if (!message.tag().equals("t" + tag) || number % TAGS != tag) {
            astray.incrementAndGet();
          }
          if (deliveries.incrementAndGet(number) == 1) {
            delivered.incrementAndGet();
          } else {
            duplicates.incrementAndGet();
          }
          return Verdict.ACK;
        })
        .open();
  }

  private void send(KeelClient client) {
    try (Producer producer = client.producer().deliveryTimeout(PROGRESS).open()) {
      for (int i = 0; i < messages; i++) {
        ByteBuffer body = ByteBuffer.allocate(Math.max(Integer.BYTES, bodyBytes)).putInt(0, i);
        producer
            .send(OutgoingMessage.builder(TOPIC).tag("t" + i % TAGS).body(body).build())
            .whenComplete((receipt, failure) -> {
              if (failure != null) {
                notSent.incrementAndGet();
              }
            });
      }
      producer.flush(PROGRESS);
    }
  }

  private void disturb(LocalCluster cluster, KeelClient client, List<Consumer> consumers) {
    awaitDelivered(messages / 10);
    note("the consumer of t1 is stopped");
    consumers.get(1).close();
    awaitDelivered(messages / 4);
    killLeader(cluster);
    awaitDelivered(messages / 3);
    mostWaiting = waiting(client);
    note("the consumer of t1 is started");
    consumers.set(1, consumer(client, 1, "t1"));
    awaitDelivered(messages / 2);
    note("a second consumer of t2 subscribes to t2||other, and the first one stops");
    Consumer changed = consumer(client, 2, "t2||other");
    consumers.get(2).close();
    consumers.set(2, changed);
    awaitDelivered(messages * 6L / 10);
    killLeader(cluster);
    awaitDelivered(messages * 7L / 10);
    note("the consumers of t3 and t4 restart");
    consumers.get(3).close();
    consumers.get(4).close();
    consumers.set(3, consumer(client, 3, "t3"));
    consumers.set(4, consumer(client, 4, "t4"));
  }

  private void note(String what) {
    schedule.add(delivered.get() + " delivered: " + what);
  }

  private void killLeader(LocalCluster cluster) {
    Node leader = cluster.leader();
    note("kill -9 " + leader.id() + ", the leader");
    cluster.kill(leader);
    cluster.startNode(leader);
    cluster.awaitReady(List.of(leader), PROGRESS);
  }

  private void awaitDelivered(long count) {
    long[] last = {-1};
    // There is no time limit while deliveries continue.
    while (delivered.get() < count) {
      last[0] = delivered.get();
      if (!Waiting.until(PROGRESS, () -> delivered.get() > last[0])) {
        throw new ClusterFailure(
            "only %d of %d messages were delivered; so far: %s"
                .formatted(delivered.get(), messages, schedule));
      }
    }
  }

  private static long waiting(KeelClient client) {
    return describe(client).getQueuesList().stream().mapToLong(QueueProgress::getWaiting).sum();
  }

  /**
   * The number of messages that the group has not consumed, after a delay for pending
   * acknowledgements.
   */
  private static long outstanding(KeelClient client) {
    long[] outstanding = {0};
    Waiting.until(
        Duration.ofSeconds(30),
        () -> {
          outstanding[0] =
              describe(client).getQueuesList().stream()
                  .mapToLong(queue ->
                      queue.getEndOffset()
                          - queue.getCursorOffset()
                          + queue.getLeased()
                          + queue.getReady()
                          + queue.getWaiting()
                          + queue.getUnclaimed()
                          + queue.getSkipped())
                  .sum();
          return outstanding[0] == 0;
        });
    return outstanding[0];
  }

  private static ConsumerGroupDescription describe(KeelClient client) {
    return client.admin().describeConsumerGroup(GROUP);
  }
}
