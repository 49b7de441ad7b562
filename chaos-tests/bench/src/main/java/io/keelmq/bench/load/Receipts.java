package io.keelmq.bench.load;

import io.keelmq.client.KeelClient;
import io.keelmq.client.cli.bench.LoadRun;
import io.keelmq.local.Seed;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** When the messages of a steady load were due, and when they were acknowledged. Thread-safe. */
public final class Receipts implements LoadRun.Outcomes {

  /** Of each send, and of the last responses. */
  public static final Duration TIMEOUT = Duration.ofMinutes(2);

  private record Answer(long dueNanos, long tookNanos) {}

  private final Queue<Answer> answers = new ConcurrentLinkedQueue<>();

  /** A load that reports here, and keeps its rate regardless of the responses (open loop). */
  public LoadRun steadyLoad(KeelClient client, String topic, int rate, int bodyBytes, Seed seed) {
    var body = new byte[bodyBytes];
    seed.random().nextBytes(body);
    return new LoadRun(
        new LoadRun.Settings(
            number -> LoadRun.inTurn(topic, body),
            Integer.MAX_VALUE,
            rate,
            Long.MAX_VALUE,
            Duration.ZERO),
        List.of(client.producer().deliveryTimeout(TIMEOUT).maxBlock(TIMEOUT).open()),
        this);
  }

  @Override
  public void acknowledged(long dueNanos, long receiptNanos) {
    answers.add(new Answer(dueNanos, receiptNanos - dueNanos));
  }

  /**
   * @param faultNanos ascending
   */
  public List<Pauses.Pause> pausesAround(List<Long> faultNanos) {
    var pauses = new Pauses(faultNanos);
    answers.forEach(answer -> pauses.ok(answer.dueNanos(), answer.dueNanos() + answer.tookNanos()));
    return pauses.pauses();
  }
}
