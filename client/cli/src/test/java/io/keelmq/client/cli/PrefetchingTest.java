package io.keelmq.client.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.keelmq.client.ConsumedMessage;
import io.keelmq.client.Consumer;
import io.keelmq.client.KeelClient;
import io.keelmq.client.Verdict;
import io.keelmq.testing.Progress;
import io.keelmq.v1.Message;
import io.keelmq.v1.StreamsGrpc;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What becomes of the messages that wait in the Java client, with a real broker. */
class PrefetchingTest {
  @RegisterExtension final CommandLineRun keelmq = new CommandLineRun();

  private final List<String> seen = new CopyOnWriteArrayList<>();
  private final CountDownLatch firstEnds = new CountDownLatch(1);
  private KeelClient client;

  @BeforeEach
  void store() {
    run("topic create orders --queues 1");
    run("group create billing --max-attempts 1");
    for (String body : List.of("a", "b", "c", "d")) {
      keelmq.broker.store(
          "orders",
          Message.newBuilder().setMessageId(body).setBody(ByteString.copyFromUtf8(body)).build());
    }
    client = keelmq.broker.connect();
  }

  @AfterEach
  void close() {
    firstEnds.countDown();
    client.close();
  }

  @Test
  void aCrashCostsThemNoAttempt() {
    try (Consumer dying = consumer().open()) {
      awaitAllFetched(dying);
      dying.abandon();
    }

    try (Consumer next = consumer().listener(this::note).open()) {
      Progress.untilEquals(4L, () -> next.stats().acknowledgedMessages());
    }
    assertEquals(List.of("a", "b", "c", "d"), seen.stream().sorted().toList());
  }

  /**
   * The broker grants longer leases than the client knows, so that a release is in time on a slow
   * machine too. {@code LeaseClockTest} checks the client's own margin.
   */
  @Test
  void aSlowNeighbourCostsThemNoAttemptEvenIfLeasesAreNotRenewed() {
    keelmq.broker.proxy.editRequests(
        StreamsGrpc.getConsumeMethod(),
        request ->
            request.hasOpen()
                ? request.toBuilder()
                    .setOpen(request.getOpen().toBuilder().setInvisibleMillis(7_000))
                    .build()
                : request);
    try (Consumer slow =
        consumer()
            .renew(false)
            .invisibleDuration(Duration.ofSeconds(1))
            .listener(this::slowAtFirst)
            .open()) {
      // The lease of the first message, which the listener has, expires.
      Progress.until(this::deadLetters, letters -> !letters.isEmpty());
      firstEnds.countDown();

      assertEquals(1, deadLetters().size());
      assertTrue(deadLetters().get(0).contains("\"reason\":\"not_acknowledged\""));
      Progress.until(slow::stats, stats -> seen.size() == 4);
    }
  }

  @Test
  void aListenerGetsNoneOfThemAfterAReset() {
    try (Consumer slow = consumer().listener(this::slowAtFirst).open()) {
      awaitAllFetched(slow);
      Progress.untilEquals(1, seen::size);

      run("group pause billing");
      run("group reset billing --topic orders --to 3 --yes");
      Progress.untilEquals(4L, () -> slow.stats().lostMessages());
      firstEnds.countDown();
      run("group resume billing");

      Progress.untilEquals(1L, () -> slow.stats().acknowledgedMessages());
    }
    assertEquals(List.of("a", "d"), seen);
  }

  /** The consumer can take no more, so nothing but the reset concerns its planner. */
  @Test
  void aFullConsumerReceivesNoneOfThemAfterAReset() {
    try (Consumer full = consumer().maxInFlight(4).open()) {
      awaitAllFetched(full);

      run("group reset billing --topic orders --to 3 --yes");
      Progress.untilEquals(5L, () -> full.stats().deliveredMessages());

      assertEquals(
          List.of("d"),
          full.receive(4, SharedBroker.DEADLINE).stream().map(ConsumedMessage::bodyText).toList());
    }
  }

  @Test
  void theHistoryOfADeadLetterHasItsReason() {
    run("receive --topic orders --group billing --no-ack --wait 60s");

    Progress.until(() -> explanation("orders"), text -> text.contains("dead_lettered (failed)"));
    assertTrue(keelmq.out().contains("because the application failed its last attempt"));
    assertTrue(keelmq.out().contains("find out why the consumer fails them"));
  }

  private String explanation(String topic) {
    run("message explain a --topic " + topic);
    return keelmq.out();
  }

  private Consumer.Builder consumer() {
    return client.consumer().group("billing").topic("orders");
  }

  private Verdict note(ConsumedMessage message) {
    seen.add(message.bodyText());
    return Verdict.ACK;
  }

  private Verdict slowAtFirst(ConsumedMessage message) throws InterruptedException {
    Verdict verdict = note(message);
    firstEnds.await();
    return verdict;
  }

  private static void awaitAllFetched(Consumer consumer) {
    Progress.until(consumer::stats, stats -> stats.deliveredMessages() == 4);
  }

  private List<String> deadLetters() {
    run("dlq list billing -o json");
    return keelmq.out().lines().toList();
  }

  private void run(String command) {
    assertEquals(0, keelmq.run(command.split(" ")), () -> keelmq.errLines().toString());
  }
}
