package io.keelmq.operate;

import static io.keelmq.operate.Operator.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.client.ConsumedMessage;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.client.Verdict;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.ConsumerGroupKind;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * A shop at work: a million orders, a stream of clicks, and payments that the group billing could
 * not take.
 */
final class Shop implements AutoCloseable {
  private static final int ORDERS = 1_000_000;
  private static final int PAYMENTS = 120;
  private static final int AT_ONCE = 20_000;

  private final Producer producer;
  private final ScheduledExecutorService traffic = Executors.newSingleThreadScheduledExecutor();
  private final AtomicInteger failed = new AtomicInteger();
  private final AtomicInteger billed = new AtomicInteger();
  private final AtomicInteger mailed = new AtomicInteger();
  private volatile boolean repaired;

  /** The consumers end with the client. */
  Shop(KeelClient client) {
    // At a lower level, dead letters keep no error.
    Operator.awaitHighestLevel(client.admin(), "g0");
    client.admin().createTopic("orders", 4);
    client.admin().createTopic("clicks", 4);
    client.admin().createTopic("payments", 2);
    client
        .admin()
        .createConsumerGroup(
            ConsumerGroup.newBuilder()
                .setConsumerGroup("billing")
                .setKind(ConsumerGroupKind.LEASE)
                .setMaxAttempts(1)
                .build());
    producer = client.producer().open();
    client.consumer().group("billing").topic("payments").listener(this::bill).open();
    client.consumer().group("receipts").topic("payments").listener(this::mail).open();
    client.consumer().group("analytics").topic("clicks").listener(message -> Verdict.ACK).open();
    send(
        0,
        PAYMENTS,
        i ->
            OutgoingMessage.builder("payments")
                .key("order-" + i)
                .body("{\"cents\":" + (995 + i) + "}"));
    for (int from = 0; from < ORDERS; from += AT_ONCE) {
      send(from, from + AT_ONCE, Shop::order);
    }
    traffic.scheduleWithFixedDelay(
        () -> send(0, 100, i -> OutgoingMessage.builder("clicks").body("/products/" + i)),
        0,
        250,
        TimeUnit.MILLISECONDS);
  }

  private static OutgoingMessage.Builder order(int number) {
    String item = number == 876_543 ? "sextant" : "anchor";
    return OutgoingMessage.builder("orders")
        .queue(number % 4)
        .body("{\"order\":" + number + ",\"item\":\"" + item + "\"}");
  }

  private void send(int from, int to, IntFunction<OutgoingMessage.Builder> message) {
    IntStream.range(from, to)
        .mapToObj(i -> producer.send(message.apply(i).build()))
        .toList()
        .forEach(CompletableFuture::join);
  }

  private Verdict bill(ConsumedMessage payment) {
    if (!repaired) {
      failed.incrementAndGet();
      throw new IllegalStateException("<img src=x onerror=alert(1)> answered 503");
    }
    billed.incrementAndGet();
    return Verdict.ACK;
  }

  private Verdict mail(ConsumedMessage payment) {
    mailed.incrementAndGet();
    return Verdict.ACK;
  }

  void repairBilling() {
    eventually(() -> assertEquals(PAYMENTS, failed.get()));
    repaired = true;
  }

  /**
   * The operator discards one letter. A later payment shows that both groups have had all before
   * it.
   */
  void assertOnlyBillingGotItsLettersAgain() {
    eventually(() -> assertEquals(PAYMENTS - 1, billed.get()));
    send(0, 1, i -> OutgoingMessage.builder("payments").body("{}"));
    eventually(() -> assertEquals(PAYMENTS, billed.get()));
    eventually(() -> assertEquals(PAYMENTS + 1, mailed.get()));
  }

  @Override
  public void close() {
    traffic.shutdownNow();
    producer.close();
  }
}
