package io.keelmq.bench.access;

import io.keelmq.bench.load.ClusterBench;
import io.keelmq.bench.load.Fill;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.common.Json;
import io.keelmq.local.LocalCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures the latency of a client that sends little, alone and beside one that sends as much as it
 * can. There are no quotas.
 */
@Command(
    name = "fairness",
    showDefaultValues = true,
    description = "The p99 latency of a quiet client, alone and beside a greedy one, as JSON.")
public final class FairnessBench extends ClusterBench {

  private static final Duration DEADLINE = Duration.ofMinutes(5);
  private static final int WARM_UP_ROUNDS = 8;
  private static final int SENDS_PER_RUN = 600;
  private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  private static final int GREEDY_STEP = 20_000;

  @Option(names = "--rounds", description = "Each has two turns of 3 s.")
  int rounds = 10;

  private final Histogram alone = new ConcurrentHistogram(3);
  private final Histogram beside = new ConcurrentHistogram(3);
  private long greedyMessages;
  private long greedyNanos;

  @Override
  protected Json measure(LocalCluster cluster, KeelClient quiet) {
    try (var greedy = KeelClient.connect(cluster.endpoints());
        Producer producer = quiet.producer().open()) {
      List.of("quiet", "greedy").forEach(topic -> quiet.admin().createTopic(topic, 4));
      for (int round = -WARM_UP_ROUNDS; round < rounds; round++) {
        if (round == 0) {
          alone.reset();
          beside.reset();
          greedyMessages = 0;
          greedyNanos = 0;
        }
        sendSteadily(producer, alone);
        flood(
            greedy,
            CompletableFuture.runAsync(
                () -> sendSteadily(producer, beside), task -> new Thread(task).start()));
      }
    }
    return new Json()
        .put("alone_p50_ms", millis(alone, 50))
        .put("alone_p99_ms", millis(alone, 99))
        .put("beside_p50_ms", millis(beside, 50))
        .put("beside_p99_ms", millis(beside, 99))
        .put("p99_ratio", millis(beside, 99) / millis(alone, 99))
        .put("greedy_messages_per_second", Math.round(greedyMessages * 1e9 / greedyNanos));
  }

  private void flood(KeelClient greedy, CompletableFuture<Void> until) {
    var fill = new Fill("greedy", new byte[1_024], GREEDY_STEP, DEADLINE);
    while (!until.isDone()) {
      greedyNanos += fill.send(greedy, GREEDY_STEP);
      greedyMessages += GREEDY_STEP;
    }
    until.join();
  }

  /** A latency counts from the moment at which the message was due. */
  private static void sendSteadily(Producer producer, Histogram micros) {
    long began = System.nanoTime();
    var receipts = new ArrayList<CompletableFuture<?>>();
    for (int i = 0; i < SENDS_PER_RUN; i++) {
      long due = began + i * PERIOD_NANOS;
      while (due - System.nanoTime() > 0) {
        LockSupport.parkNanos(due - System.nanoTime());
      }
      receipts.add(
          producer
              .send(OutgoingMessage.of("quiet", new byte[256]))
              .thenRun(
                  () ->
                      micros.recordValue(TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - due))));
    }
    receipts.forEach(CompletableFuture::join);
  }

  private static double millis(Histogram micros, double percentile) {
    return micros.getValueAtPercentile(percentile) / 1e3;
  }
}
