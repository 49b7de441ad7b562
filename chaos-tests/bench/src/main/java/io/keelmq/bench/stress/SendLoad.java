package io.keelmq.bench.stress;

import io.keelmq.client.KeelClient;
import io.keelmq.client.KeelException;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.client.Receipt;
import io.keelmq.common.Daemons;
import io.keelmq.local.Seed;
import io.keelmq.local.Waiting;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Producers of the client library. Each acts as a separate application: it has its own connection,
 * and always the maximum number of messages in flight.
 */
final class SendLoad implements Load {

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
  private final List<Sender> senders = new ArrayList<>();
  private volatile boolean ending;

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
    for (int i = 0; i < producers; i++) {
      var sender = new Sender(i);
      senders.add(sender);
      sender.thread.start();
    }
  }

  @Override
  public void close() {
    ending = true;
    senders.forEach(Sender::finish);
    senders.forEach(sender -> sender.client.close());
  }

  /** One application. */
  private final class Sender {
    final KeelClient client = KeelClient.connect(stage.cluster().endpoints());
    final Thread thread;
    private final Producer producer;
    private final Semaphore free = new Semaphore(inFlight);
    private volatile boolean refused;

    Sender(int number) {
      long buffer = Math.max(LEAST_BUFFER_BYTES, 2L * inFlight * bodyBytes);
      producer = client.producer().bufferBytes(buffer).deliveryTimeout(stage.delivery()).open();
      thread = Daemons.thread(this::run, topic + "-" + number);
    }

    private void run() {
      try {
        for (int i = 0; !ending; i++) {
          if (!free.tryAcquire(100, TimeUnit.MILLISECONDS)) {
            continue;
          }
          if (refused) {
            refused = false;
            Waiting.pause(LoadContext.AFTER_REFUSAL);
          }
          send(bodies[i % BODIES]);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    private void send(byte[] body) {
      CompletableFuture<Receipt> receipt;
      try {
        receipt = producer.send(OutgoingMessage.of(topic, body));
      } catch (KeelException e) {
        settled(e);
        return;
      }
      var unused = receipt.whenComplete((stored, failure) -> settled(failure));
    }

    /**
     * @param failure null if the message is stored
     */
    private void settled(Throwable failure) {
      if (failure == null) {
        stage.tally().acknowledged(bodyBytes);
      } else {
        stage.tally().failed(failure);
        refused = true;
      }
      free.release();
    }

    void finish() {
      // The thread may be about to send one more message.
      LoadContext.join(thread, stage.delivery());
      producer.flush(stage.delivery());
    }
  }
}
