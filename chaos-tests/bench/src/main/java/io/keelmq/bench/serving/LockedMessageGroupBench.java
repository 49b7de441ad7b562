package io.keelmq.bench.serving;

import io.keelmq.bench.load.ClusterBench;
import io.keelmq.bench.load.Fill;
import io.keelmq.client.ConsumedMessage;
import io.keelmq.client.Consumer;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Unavailable;
import io.keelmq.common.Json;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Waiting;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.QueueProgress;
import io.keelmq.v1.TopicType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures how one blocked message group slows down the others in its queue: the time in which a
 * FIFO consumer group receives and acknowledges messages of other message groups. One run has no
 * blocked messages. The other has a message that its consumer never settles, followed by very many
 * messages of the same message group. The two alternate for several rounds, each with a new topic
 * of one queue.
 */
@Command(
    name = "blocked-group",
    showDefaultValues = true,
    description = "Throughput with and without a blocked message group, as JSON.")
public final class LockedMessageGroupBench extends ClusterBench {

  private static final int OTHER_GROUPS = 256;
  private static final int MAX_IN_FLIGHT = 4_096;
  private static final int MAX_RECEIVE = 512;
  private static final Duration DEADLINE = Duration.ofMinutes(5);

  @Option(
      names = "--blocked",
      defaultValue = "1000000",
      description = "Messages of the blocked message group.")
  int blocked;

  @Option(
      names = "--messages",
      defaultValue = "100000",
      description = "Messages of other message groups in each measurement.")
  int messages;

  @Option(names = "--rounds", defaultValue = "3", description = "Measurements of each kind.")
  int rounds;

  @Option(names = "--body", defaultValue = "256", description = "Bytes of a message.")
  int bodyBytes;

  @Override
  protected Json measure(LocalCluster cluster, KeelClient client) throws InterruptedException {
    var free = new ArrayList<Double>();
    var beside = new ArrayList<Double>();
    // The first run is a warm-up and does not count.
    measure(client, "warm-up", false);
    for (int i = 0; i < rounds; i++) {
      free.add(reported("none blocked", measure(client, "free-" + i, false)));
      beside.add(reported("one blocked", measure(client, "beside-" + i, true)));
    }
    return new Json()
        .put("blocked_messages", blocked)
        .put("messages", messages)
        .put("body_bytes", bodyBytes)
        .put("none_blocked_per_second", median(free))
        .put("one_blocked_per_second", median(beside))
        .put("ratio", Math.round(median(beside) / median(free) * 1e3) / 1e3)
        .putNumbers("none_blocked_each", free)
        .putNumbers("one_blocked_each", beside);
  }

  private double measure(KeelClient client, String topic, boolean block)
      throws InterruptedException {
    client.admin().createTopic(topic, TopicType.FIFO, 1, Duration.ZERO);
    client
        .admin()
        .createConsumerGroup(
            ConsumerGroup.newBuilder()
                .setConsumerGroup(topic)
                .setKind(ConsumerGroupKind.LEASE)
                .setFifo(true)
                .build());
    if (!block) {
      send(client, topic, messages, OTHER_GROUPS);
      return consume(client, topic);
    }
    try (Consumer holder = consumer(client, topic, 1)) {
      send(client, topic, 1, 0);
      // Not settled during the measurement.
      receive(holder, 1);
      send(client, topic, blocked, 0);
      try (Consumer scout = consumer(client, topic, MAX_IN_FLIGHT)) {
        awaitBlocked(client, topic, scout);
      }
      send(client, topic, messages, OTHER_GROUPS);
      return consume(client, topic);
    }
  }

  /** Messages per second, from the opening of the consumer to the last acknowledgement. */
  private double consume(KeelClient client, String topic) throws InterruptedException {
    long beganNanos = System.nanoTime();
    var unanswered = new Semaphore(0);
    try (Consumer consumer = consumer(client, topic, MAX_IN_FLIGHT)) {
      for (int taken = 0; taken < messages; ) {
        List<ConsumedMessage> some = receive(consumer, MAX_RECEIVE);
        taken += some.size();
        for (ConsumedMessage message : some) {
          message
              .ack()
              .whenComplete(
                  (nothing, failure) -> {
                    if (failure == null) {
                      unanswered.release();
                    }
                  });
        }
      }
      acquire(unanswered);
      return messages / ((System.nanoTime() - beganNanos) / 1e9);
    }
  }

  private void acquire(Semaphore acked) throws InterruptedException {
    if (!acked.tryAcquire(messages, DEADLINE.toSeconds(), TimeUnit.SECONDS)) {
      throw new ClusterFailure(acked.availablePermits() + " acks of " + messages);
    }
  }

  private void awaitBlocked(KeelClient client, String topic, Consumer scout) {
    boolean inspected =
        Waiting.until(
            DEADLINE,
            () -> {
              if (!scout.receive(1, Duration.ofMillis(1)).isEmpty()) {
                throw new ClusterFailure("a message of the blocked group was delivered");
              }
              QueueProgress queue = client.admin().describeConsumerGroup(topic).getQueues(0);
              return queue.getBlocked() >= blocked;
            });
    if (!inspected) {
      throw new ClusterFailure(
          "not blocked in "
              + DEADLINE
              + ": "
              + client.admin().describeConsumerGroup(topic).getQueues(0));
    }
  }

  private static Consumer consumer(KeelClient client, String topic, int maxInFlight) {
    return client.consumer().group(topic).topic(topic).maxInFlight(maxInFlight).open();
  }

  private static List<ConsumedMessage> receive(Consumer consumer, int max) {
    long endNanos = System.nanoTime() + DEADLINE.toNanos();
    while (System.nanoTime() - endNanos < 0) {
      try {
        List<ConsumedMessage> some = consumer.receive(max, Duration.ofSeconds(1));
        if (!some.isEmpty()) {
          return some;
        }
      } catch (Unavailable e) {
        // The client keeps retrying.
        Thread.onSpinWait();
      }
    }
    throw new ClusterFailure("no message in " + DEADLINE);
  }

  /**
   * @param groups message groups, used alternately; 0: all messages belong to the blocked one
   */
  private void send(KeelClient client, String topic, int count, int groups) {
    byte[] body = new byte[bodyBytes];
    LongFunction<OutgoingMessage> message =
        i ->
            OutgoingMessage.builder(topic)
                .messageGroup(groups == 0 ? "blocked" : "g" + i % groups)
                .body(body)
                .build();
    new Fill(message, 20_000, DEADLINE).send(client, count);
  }

  private static double reported(String what, double perSecond) {
    System.err.printf(Locale.ROOT, "%s: %.0f messages/s%n", what, perSecond);
    return Math.round(perSecond);
  }

  private static double median(List<Double> values) {
    return values.stream().sorted().toList().get((values.size() - 1) / 2);
  }
}
