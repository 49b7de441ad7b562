package io.keelmq.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.Consumer;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.client.Receipt;
import io.keelmq.client.Verdict;
import io.keelmq.local.Waiting;
import io.keelmq.testing.Progress;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.ConsumerGroupKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Sends numbered messages to the topic {@link #TOPIC} until it is stopped. Each has a message
 * group, so that none can avoid a broker group. Owned by the test's thread.
 */
final class OrderedLoad implements AutoCloseable {

  static final String TOPIC = "orders";
  static final String GROUP = "billing";
  static final int MESSAGE_GROUPS = 50;

  private static final Duration WITHIN = Duration.ofMinutes(2);
  private static final Duration SEND_EVERY = Duration.ofMillis(25);

  private final KeelClient client;
  private final Producer producer;
  private final List<CompletableFuture<Receipt>> receipts = new ArrayList<>();
  private final Thread thread = new Thread(this::send, "sender");

  /** The numbers of each message group, in the order of their first delivery. */
  private final Map<String, Set<Integer>> consumed = new ConcurrentHashMap<>();

  private volatile boolean stopped;

  private OrderedLoad(KeelClient client, Producer producer) {
    this.client = client;
    this.producer = producer;
  }

  /**
   * @param producer the load closes it
   */
  static OrderedLoad start(KeelClient client, Producer producer) {
    var load = new OrderedLoad(client, producer);
    load.thread.start();
    return load;
  }

  private void send() {
    while (!stopped) {
      int number = receipts.size();
      receipts.add(
          producer.send(
              OutgoingMessage.builder(TOPIC)
                  .messageGroup("k" + number % MESSAGE_GROUPS)
                  .body("" + number)
                  .build()));
      Waiting.pause(SEND_EVERY);
    }
  }

  /** Creates the FIFO consumer group {@link #GROUP}, and opens a consumer of it. */
  Consumer consume() {
    client
        .admin()
        .createConsumerGroup(
            ConsumerGroup.newBuilder()
                .setConsumerGroup(GROUP)
                .setKind(ConsumerGroupKind.LEASE)
                .setFifo(true)
                .build());
    return client
        .consumer()
        .group(GROUP)
        .topic(TOPIC)
        .listener(message -> {
          consumed
              .computeIfAbsent(
                  message.messageGroup(), key -> Collections.synchronizedSet(new LinkedHashSet<>()))
              .add(Integer.valueOf(message.bodyText()));
          return Verdict.ACK;
        })
        .open();
  }

  /** Stops sending, and returns the number of messages. Fails if a send has failed. */
  int sent() {
    stop();
    receipts.forEach(CompletableFuture::join);
    return receipts.size();
  }

  /** Waits for exactly this many messages since the last call, each message group in order. */
  void assertConsumedInOrder(long messages) {
    Progress.untilDespite(
        Exception.class,
        () -> consumed,
        all -> all.values().stream().mapToInt(Set::size).sum() == messages);
    consumed.forEach(
        (key, bodies) -> assertEquals(bodies.stream().sorted().toList(), List.copyOf(bodies), key));
    consumed.clear();
  }

  private void stop() {
    stopped = true;
    assertTrue(Waiting.until(WITHIN, () -> !thread.isAlive()), "the sender must end");
  }

  @Override
  public void close() {
    stop();
    producer.close();
  }
}
