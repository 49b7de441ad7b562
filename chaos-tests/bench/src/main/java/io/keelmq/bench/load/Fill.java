package io.keelmq.bench.load;

import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.client.cli.bench.LoadRun;
import io.keelmq.local.ClusterFailure;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.LongFunction;

/** Fills a topic with messages, as fast as the group accepts them. Immutable. */
public final class Fill {

  private final LoadRun.Settings settings;
  private final Duration deadline;

  /**
   * @param body not changed afterwards
   * @param maxInFlight unanswered sends
   * @param deadline of each send, and of the last responses
   */
  public Fill(String topic, byte[] body, int maxInFlight, Duration deadline) {
    this(LoadRun.inTurn(topic, body), maxInFlight, deadline);
  }

  /** With a message for each number. */
  public Fill(LongFunction<OutgoingMessage> messages, int maxInFlight, Duration deadline) {
    this.settings = new LoadRun.Settings(number -> messages, maxInFlight, 0, 1, Duration.ZERO);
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
    Producer producer = client.producer().deliveryTimeout(deadline).maxBlock(deadline).open();
    try (var run = new LoadRun(settings, List.of(producer))) {
      run.sendHere(messages);
      run.drain(deadline.toNanos());
      if (run.acknowledged() < messages) {
        throw new ClusterFailure(
            "only %d of %d sends were acknowledged: %s"
                .formatted(
                    run.acknowledged(),
                    messages,
                    Objects.toString(run.firstFailure(), "no answer")));
      }
    }
    return System.nanoTime() - began;
  }
}
