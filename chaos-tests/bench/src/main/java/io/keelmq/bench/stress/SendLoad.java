package io.keelmq.bench.stress;

import io.keelmq.client.KeelClient;
import io.keelmq.client.Producer;
import io.keelmq.client.cli.bench.LoadRun;
import io.keelmq.local.Seed;
import java.util.ArrayList;
import java.util.List;

/**
 * Producers of the client library. Each acts as a separate application: it has its own connection,
 * and always the maximum number of messages in flight.
 */
final class SendLoad implements Load, LoadRun.Outcomes {

  private static final int BODIES = 4;
  private static final int QUEUES = 4;
  private static final long LEAST_BUFFER_BYTES = 32L << 20;

  /** The topic's retention per queue, so that a long case does not fill the disk. */
  private static final long RETAINED_BYTES = 1L << 30;

  private final LoadContext stage;
  private final String topic;
  private final int producers;
  private final int inFlight;
  private final int bodyBytes;
  private final List<KeelClient> clients = new ArrayList<>();
  private final List<LoadRun> runs = new ArrayList<>();

  /** Shared by all producers, to save memory. */
  private final byte[][] bodies;

  /**
   * @param inFlight messages of each producer without a receipt
   */
  SendLoad(LoadContext stage, String topic, int producers, int inFlight, int bodyBytes) {
    this.stage = stage;
    this.topic = topic;
    this.producers = producers;
    this.inFlight = inFlight;
    this.bodyBytes = bodyBytes;
    this.bodies = new byte[BODIES][bodyBytes];
    for (int i = 0; i < BODIES; i++) {
      new Seed(1).random(i).nextBytes(bodies[i]);
    }
  }

  @Override
  public void prepare() {
    stage.createTopic(topic, QUEUES, RETAINED_BYTES);
  }

  @Override
  public void start() {
    var settings =
        new LoadRun.Settings(
            number -> LoadRun.inTurn(topic, bodies),
            inFlight,
            0,
            Long.MAX_VALUE,
            LoadContext.AFTER_REFUSAL);
    long buffer = Math.max(LEAST_BUFFER_BYTES, 2L * inFlight * bodyBytes);
    for (int i = 0; i < producers; i++) {
      var client = KeelClient.connect(stage.cluster().endpoints());
      clients.add(client);
      Producer producer =
          client.producer().bufferBytes(buffer).deliveryTimeout(stage.delivery()).open();
      var run = new LoadRun(settings, List.of(producer), this);
      runs.add(run);
      run.start(Long.MAX_VALUE);
    }
  }

  @Override
  public void acknowledged(long dueNanos, long receiptNanos) {
    stage.tally().acknowledged(bodyBytes);
  }

  @Override
  public void failed(Throwable failure) {
    stage.tally().failed(failure);
  }

  @Override
  public void close() {
    runs.forEach(LoadRun::stop);
    runs.forEach(run -> run.drain(stage.delivery().toNanos()));
    runs.forEach(run -> run.troubles().forEach(System.err::println));
    clients.forEach(KeelClient::close);
  }
}
