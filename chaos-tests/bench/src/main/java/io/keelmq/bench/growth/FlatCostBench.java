package io.keelmq.bench.growth;

import io.keelmq.bench.load.ClusterBench;
import io.keelmq.bench.load.Fill;
import io.keelmq.client.Consumer;
import io.keelmq.client.KeelClient;
import io.keelmq.client.MessageListener;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Verdict;
import io.keelmq.common.Json;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.ScratchCluster;
import io.keelmq.local.Waiting;
import io.keelmq.v1.TopicType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures whether a message costs more on a broker that holds much. Two clusters of one broker
 * take the same work in turn: messages are sent, received and acknowledged. One of them grows step
 * by step, and keeps what earlier steps have added.
 */
@Command(
    name = "flat-cost",
    showDefaultValues = true,
    description = "CPU time for a message on a grown broker against a small one, as JSON.")
public final class FlatCostBench implements Callable<Integer> {

  private static final Duration DEADLINE = Duration.ofMinutes(5);
  private static final Duration LONG = Duration.ofHours(10);
  private static final String TOPIC = "work";
  private static final int MESSAGES = 200_000;
  private static final int IN_FLIGHT = 10_000;
  private static final int MILLION = 1_000_000;

  enum Step {
    NOTHING,
    CONSUMERS,
    LOG,
    TOPICS,
    DELAYED,
    UNACKNOWLEDGED
  }

  @Option(
      names = "--steps",
      split = ",",
      description =
          "500 consumers, a long log, 5,000 topics, a million delayed or unacknowledged messages.")
  List<Step> steps = List.of(Step.values());

  @Option(names = "--log-gib", description = "Size of the long log.")
  int logGibibytes = 30;

  @Option(names = "--rounds", description = "Pairs of measurements after each step.")
  int rounds = 5;

  private record Side(LocalCluster cluster, KeelClient client) {
    Node broker() {
      return cluster.brokers().get(0);
    }
  }

  @Override
  public Integer call() throws InterruptedException {
    try (var one = started();
        var other = started();
        var oneClient = KeelClient.connect(one.cluster().endpoints());
        var otherClient = KeelClient.connect(other.cluster().endpoints())) {
      var small = new Side(one.cluster(), oneClient);
      var grown = new Side(other.cluster(), otherClient);
      for (Step step : steps) {
        long began = System.nanoTime();
        grow(grown.client(), step);
        var result =
            new Json()
                .put("step", step.name())
                .put("growing_seconds", (System.nanoTime() - began) / 1e9);
        System.out.println(compare(small, grown, step == Step.CONSUMERS ? 500 : 1, result));
      }
      System.out.println(
          new Json()
              .put("small_restart_seconds", restart(small))
              .put("grown_restart_seconds", restart(grown)));
    }
    return 0;
  }

  private static ScratchCluster started() {
    var scratch = ScratchCluster.create(options -> options.withBrokers(1));
    scratch.cluster().start(DEADLINE);
    ClusterBench.awaitNewestLevel(scratch.cluster());
    try (var client = KeelClient.connect(scratch.cluster().endpoints())) {
      client.admin().createTopic(TOPIC, TopicType.MIXED, 4, Duration.ZERO);
    }
    return scratch;
  }

  private void grow(KeelClient client, Step step) {
    switch (step) {
      case NOTHING, CONSUMERS -> {}
      case LOG -> {
        client.admin().createTopic("long", 4);
        new Fill("long", new byte[16 << 10], 1_024, DEADLINE)
            .send(client, (long) logGibibytes << 16);
      }
      case TOPICS -> IntStream.range(0, 5_000).forEach(i -> client.admin().createTopic("t" + i, 4));
      case DELAYED -> delay(client);
      case UNACKNOWLEDGED -> lease(client);
    }
  }

  private static void delay(KeelClient client) {
    try (var producer =
        client
            .producer()
            .bufferBytes(1 << 20)
            .deliveryTimeout(DEADLINE)
            .maxBlock(DEADLINE)
            .open()) {
      for (int i = 0; i < MILLION; i++) {
        var unused = producer.send(OutgoingMessage.builder(TOPIC).delay(LONG).body("m").build());
      }
      require(
          producer.flush(DEADLINE) && producer.stats().failedMessages() == 0,
          "delayed messages were not stored");
    }
  }

  /** The consumers stay open until their client closes. Their limit keeps them from the work. */
  private static void lease(KeelClient client) {
    for (int leased = 0; leased < MILLION; leased += IN_FLIGHT) {
      new Fill(TOPIC, new byte[1], IN_FLIGHT, DEADLINE).send(client, IN_FLIGHT);
      Consumer holder = consumer(client, IN_FLIGHT).invisibleDuration(LONG).open();
      require(
          Waiting.until(DEADLINE, () -> holder.stats().deliveredMessages() >= IN_FLIGHT),
          "messages were not leased");
    }
  }

  private Json compare(Side small, Side grown, int consumers, Json result)
      throws InterruptedException {
    var before = new ArrayList<Double>();
    var after = new ArrayList<Double>();
    for (int round = 0; round < rounds; round++) {
      before.add(cpuMicros(small, 1));
      after.add(cpuMicros(grown, consumers));
    }
    double[] ratios =
        IntStream.range(0, rounds)
            .mapToDouble(i -> after.get(i) / before.get(i))
            .sorted()
            .toArray();
    return result
        .put("median_ratio", ratios[rounds / 2])
        .putNumbers("small_cpu_micros", before)
        .putNumbers("grown_cpu_micros", after);
  }

  /** The broker's CPU time for a message. */
  private static double cpuMicros(Side side, int consumers) throws InterruptedException {
    var left = new CountDownLatch(MESSAGES);
    MessageListener listener =
        message -> {
          left.countDown();
          return Verdict.ACK;
        };
    List<Consumer> open =
        Stream.generate(
                () -> consumer(side.client(), 4_096).concurrency(1).listener(listener).open())
            .limit(consumers)
            .toList();
    Duration before = side.cluster().cpuTime(side.broker());
    new Fill(TOPIC, new byte[256], IN_FLIGHT, DEADLINE).send(side.client(), MESSAGES);
    require(left.await(DEADLINE.toSeconds(), TimeUnit.SECONDS), "messages were not delivered");
    Duration used = side.cluster().cpuTime(side.broker()).minus(before);
    open.forEach(Consumer::close);
    return used.toNanos() / 1e3 / MESSAGES;
  }

  private static Consumer.Builder consumer(KeelClient client, int maxInFlight) {
    return client.consumer().group(TOPIC).topic(TOPIC).maxInFlight(maxInFlight);
  }

  /** Seconds from the start of a killed broker until it is ready. */
  private static double restart(Side side) {
    side.client().close();
    return ClusterBench.restart(side.cluster(), side.broker(), side.cluster()::kill) / 1e3;
  }

  private static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new ClusterFailure(otherwise);
    }
  }
}
