package io.keelmq.bench.growth;

import io.keelmq.bench.load.Pauses;
import io.keelmq.client.KeelClient;
import io.keelmq.client.MessageListener;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.client.Receipt;
import io.keelmq.client.Verdict;
import io.keelmq.common.Json;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.ScratchCluster;
import io.keelmq.local.Waiting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures what clients notice when one of four broker groups loses its majority. That group has
 * two brokers of its own, which are killed or suspended. One producer sends messages without a key
 * at a fixed rate, and one consumer receives them.
 */
@Command(
    name = "lost-majority",
    showDefaultValues = true,
    description = "Pauses of clients when one of four groups loses its majority, as JSON.")
public final class LostMajorityBench implements Callable<Integer> {

  private static final String TOPIC = "orders";
  private static final Duration DEADLINE = Duration.ofMinutes(2);
  private static final Duration SEND_EVERY = Duration.ofMillis(2);
  private static final Duration WARM_UP = Duration.ofSeconds(10);
  private static final Duration OUTAGE = Duration.ofSeconds(6);

  @Option(names = "--rounds", defaultValue = "4")
  int rounds;

  private final LongestGap receipts = new LongestGap();
  private final LongestGap deliveries = new LongestGap();

  @Override
  public Integer call() {
    try (var scratch =
        ScratchCluster.create(
            options -> options.withBrokerSettings(Map.of("balance.leaders", "off")))) {
      LocalCluster cluster = scratch.cluster();
      cluster.start(3, DEADLINE);
      List<Node> majority = List.of(cluster.addNode(), cluster.addNode());
      majority.forEach(cluster::startNode);
      try (var client = KeelClient.connect(cluster.endpoints())) {
        Waiting.until(
            DEADLINE,
            () ->
                client.admin().clusterStatus().groups().get(0).replicas().size()
                    == cluster.brokers().size());
        client
            .admin()
            .addBrokerGroup(
                "g3", List.of("n1", majority.get(0).id(), majority.get(1).id()), 3, DEADLINE);
        client.admin().createTopic(TOPIC, 4);
        measure(cluster, client, majority);
      }
    }
    return 0;
  }

  private void measure(LocalCluster cluster, KeelClient client, List<Node> majority) {
    MessageListener listener =
        message -> {
          deliveries.event();
          return Verdict.ACK;
        };
    try (var producer = client.producer().deliveryTimeout(DEADLINE).open();
        var consumer = client.consumer().group("billing").topic(TOPIC).listener(listener).open()) {
      for (int round = 0; round < rounds; round++) {
        boolean kills = round % 2 == 0;
        boolean leaderStays = round / 2 % 2 == 0;
        client.admin().transferLeadership("g3", leaderStays ? "n1" : majority.get(0).id());
        send(producer, WARM_UP);
        receipts.reset();
        deliveries.reset();
        var fault =
            CompletableFuture.runAsync(
                () -> majority.forEach(kills ? cluster::kill : cluster::pause));
        List<CompletableFuture<Receipt>> sent = send(producer, OUTAGE);
        fault.join();
        Json figures =
            new Json()
                .put("fault", kills ? "killed" : "suspended")
                .put("leader_stays", leaderStays)
                .put("sent", sent.size())
                .put("longest_gap_of_receipts_ms", receipts.millis())
                .put("longest_gap_of_deliveries_ms", deliveries.millis());
        producer.flush(Duration.ofSeconds(1));
        figures.put("waited_for_the_group", sent.stream().filter(send -> !send.isDone()).count());
        majority.forEach(kills ? cluster::startNode : cluster::resume);
        cluster.awaitReady(cluster.brokers(), DEADLINE);
        producer.flush(DEADLINE);
        System.out.println(
            figures
                .put("failed", producer.stats().failedMessages())
                .put("consumer_ended", consumer.ended().isDone()));
      }
    }
  }

  private List<CompletableFuture<Receipt>> send(Producer producer, Duration time) {
    var sent = new ArrayList<CompletableFuture<Receipt>>();
    for (long end = System.nanoTime() + time.toNanos(); System.nanoTime() - end < 0; ) {
      sent.add(
          producer
              .send(OutgoingMessage.of(TOPIC, new byte[256]))
              .whenComplete((receipt, failure) -> receipts.event()));
      Waiting.pause(SEND_EVERY);
    }
    return sent;
  }

  /** The longest time between two events. Thread-safe. */
  private static final class LongestGap {
    private long lastNanos;
    private long longestNanos;

    synchronized void reset() {
      lastNanos = System.nanoTime();
      longestNanos = 0;
    }

    synchronized void event() {
      long now = System.nanoTime();
      longestNanos = Math.max(longestNanos, now - lastNanos);
      lastNanos = now;
    }

    /** Includes the time after the last event. */
    synchronized double millis() {
      event();
      return Pauses.millis(longestNanos);
    }
  }
}
