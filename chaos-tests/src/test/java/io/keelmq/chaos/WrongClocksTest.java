package io.keelmq.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.ConsumedMessage;
import io.keelmq.client.Consumer;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.client.Unavailable;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.v1.TopicType;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Goal: leases and delayed messages use log time. A leader's wall clock changes log time by at most
 * a tenth of the time that passes. Method: three brokers have wall clocks that are correct, ten
 * minutes ahead and ten minutes behind. A lease and a timer begin under each leader and end under
 * the next one, after a transfer or a kill. The test measures real time with its own monotonic
 * clock.
 *
 * <p>Half a second more is allowed, because the test cannot measure exactly when log time counts.
 */
@Tag("cluster")
class WrongClocksTest {

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  private static final String GROUP = "g0";
  private static final String PLAIN = "plain";
  private static final String TIMERS = "timers";
  private static final Duration OPEN = Duration.ofSeconds(60);
  private static final long LEASE_MILLIS = 4_000;
  private static final long DELAY_MILLIS = 4_000;
  private static final double SLEW = 0.1;
  private static final long SLACK_MILLIS = 500;

  /** Allows for an election, the reconnection of the stream, and a slow machine. */
  private static final long LATE_MILLIS = 15_000;

  private final List<String> report = new ArrayList<>();

  @Test
  void leasesAndTimersEndOnTimeUnderLeadersWithWrongClocks() {
    TestCluster cluster = CLUSTERS.create();
    cluster.moveClock(cluster.node("n2"), Duration.ofMinutes(10));
    cluster.moveClock(cluster.node("n3"), Duration.ofMinutes(-10));
    cluster.start();
    try (var client = KeelClient.connect(cluster.endpoints())) {
      client.admin().createTopic(PLAIN, 1);
      client.admin().createTopic(TIMERS, TopicType.DELAY, 1, Duration.ZERO);
      // Log time begins with the clock of the first leader and continues at the pace of real
      // time.
      lead(client, cluster, "n2", false);
      step(client, cluster, "n3", false);
      step(client, cluster, "n1", true);
      step(client, cluster, "n2", false);
    } finally {
      System.out.println(String.join("\n", report));
    }
  }

  /** Starts a lease and a timer under this leader, and awaits their end under the next one. */
  private void step(KeelClient client, LocalCluster cluster, String next, boolean byKill) {
    Node leader = cluster.leader();
    try (Consumer hasty = consumer(client, PLAIN);
        Consumer other = consumer(client, TIMERS);
        Producer producer = client.producer().deliveryTimeout(OPEN).open()) {
      // The lease begins later than this, however late this thread gets the message.
      long sentNanos = System.nanoTime();
      producer.sendSync(OutgoingMessage.builder(PLAIN).body("lease").build());
      ConsumedMessage taken = next(hasty);
      assertEquals(1, taken.attempt());
      // The current log time of the brokers. The clock of this machine may differ by minutes.
      Instant logNow = taken.deadline().minusMillis(LEASE_MILLIS);

      producer.sendSync(
          OutgoingMessage.builder(TIMERS)
              .body("timer")
              .deliverAt(logNow.plusMillis(DELAY_MILLIS))
              .build());

      lead(client, cluster, next, byKill);

      ConsumedMessage again = next(hasty);
      long againMillis = millisSince(sentNanos);
      ConsumedMessage due = next(other);
      long dueMillis = millisSince(sentNanos);
      note(leader.id(), next, againMillis, dueMillis);
      assertEquals(taken.offset(), again.offset());
      assertEquals(2, again.attempt());
      assertBetween("the lease of " + LEASE_MILLIS, LEASE_MILLIS, againMillis);
      assertBetween("the timer of " + DELAY_MILLIS, DELAY_MILLIS, dueMillis);
      again.ack().join();
      due.ack().join();
    }
    if (byKill) {
      cluster.startNode(leader);
      cluster.awaitReady(List.of(leader), LocalCluster.START_DEADLINE);
    }
  }

  private static Consumer consumer(KeelClient client, String topic) {
    return client
        .consumer()
        .group("clocks-" + topic)
        .topic(topic)
        .invisibleDuration(Duration.ofMillis(LEASE_MILLIS))
        .renew(false)
        .openTimeout(OPEN)
        .open();
  }

  private static ConsumedMessage next(Consumer consumer) {
    long endNanos = System.nanoTime() + OPEN.toNanos();
    while (System.nanoTime() - endNanos < 0) {
      try {
        List<ConsumedMessage> messages = consumer.receive(1, Duration.ofSeconds(1));
        if (!messages.isEmpty()) {
          return messages.get(0);
        }
      } catch (Unavailable e) {
        // The consumer retries during the election.
        Thread.onSpinWait();
      }
    }
    throw new AssertionError("no message in " + OPEN);
  }

  /** Moves leadership until the node leads. */
  private static void lead(KeelClient client, LocalCluster cluster, String node, boolean byKill) {
    Node leader = cluster.leader();
    if (byKill) {
      cluster.kill(leader);
      leader = cluster.leader();
    }
    for (int i = 0; i < 5 && !leader.id().equals(node); i++) {
      client.admin().transferLeadership(GROUP, node);
      leader = cluster.leader();
    }
    assertEquals(node, leader.id());
  }

  private static void assertBetween(String what, long millis, long measuredMillis) {
    assertTrue(
        measuredMillis >= millis / (1 + SLEW) - SLACK_MILLIS,
        () -> what + " ms ended after " + measuredMillis + " ms");
    assertTrue(
        measuredMillis <= millis / (1 - SLEW) + LATE_MILLIS,
        () -> what + " ms ended only after " + measuredMillis + " ms");
  }

  private static long millisSince(long nanos) {
    return Duration.ofNanos(System.nanoTime() - nanos).toMillis();
  }

  private void note(String from, String to, long leaseMillis, long timerMillis) {
    report.add(
        String.format(
            Locale.ROOT,
            "  from %s to %s: a lease of %d ms came again after %d ms, a timer of %d ms after %d ms",
            from,
            to,
            LEASE_MILLIS,
            leaseMillis,
            DELAY_MILLIS,
            timerMillis));
  }
}
