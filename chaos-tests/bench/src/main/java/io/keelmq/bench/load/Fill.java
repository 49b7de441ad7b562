package io.keelmq.bench.load;

import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.local.ClusterFailure;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;

/** Fills a topic with equal messages, as fast as the group accepts them. Immutable. */
public final class Fill {

  private final String topic;
  private final byte[] body;
  private final int maxInFlight;
  private final Duration deadline;

  /**
   * @param body not changed afterwards
   * @param maxInFlight unanswered sends
   * @param deadline of each send, and of the last responses
   */
  public Fill(String topic, byte[] body, int maxInFlight, Duration deadline) {
    this.topic = topic;
    this.body = body;
    this.maxInFlight = maxInFlight;
    this.deadline = deadline;
  }

  /**
   * Returns when every message has its receipt.
   *
   * @return the time it took, in nanoseconds
   * @throws ClusterFailure if a send failed
   */
  public long send(KeelClient client, long messages) {
    long began = System.nanoTime();
    var failed = new AtomicLong();
    var free = new Semaphore(maxInFlight);
    try (Producer producer =
        client.producer().deliveryTimeout(deadline).maxBlock(deadline).open()) {
      for (long i = 0; i < messages; i++) {
        free.acquire();
        var unused =
            producer
                .send(OutgoingMessage.of(topic, body))
                .whenComplete(
                    (receipt, failure) -> {
                      free.release();
                      if (failure != null) {
                        failed.incrementAndGet();
                      }
                    });
      }
      producer.flush(deadline);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ClusterFailure("interrupted", e);
    }
    if (failed.get() > 0) {
      throw new ClusterFailure(failed.get() + " of " + messages + " sends failed");
    }
    return System.nanoTime() - began;
  }
}
