package io.keelmq.bench.size;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.keelmq.bench.load.Connections;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.Node;
import io.keelmq.v1.Batch;
import io.keelmq.v1.Code;
import io.keelmq.v1.Message;
import io.keelmq.v1.OpenProducer;
import io.keelmq.v1.PublishRequest;
import io.keelmq.v1.PublishResponse;
import io.keelmq.v1.Run;
import io.keelmq.v1.StreamsGrpc;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongFunction;
import java.util.stream.LongStream;

/**
 * Stores messages with a row each, as single sends do, but in full batches on a plain Publish
 * stream. The client library would join the messages of a queue into one run. The broker joins only
 * neighbours, so consecutive runs must go to different queues.
 *
 * <p>For one call of {@link #send}; gRPC's thread passes the receipts to it.
 */
final class RowFill implements StreamObserver<PublishResponse> {

  private static final int RUNS_PER_BATCH = 1_024;
  private static final int BATCHES_IN_FLIGHT = 4;

  private final Node broker;
  private final Duration patience;
  private final Semaphore slots = new Semaphore(0);
  private final AtomicReference<String> failure = new AtomicReference<>();

  /**
   * @param patience for each receipt
   */
  RowFill(Node broker, Duration patience) {
    this.broker = broker;
    this.patience = patience;
  }

  /** A run of one message. Consecutive numbers go to the queues in turn. */
  static Run.Builder run(String topic, long number, byte[] body) {
    var record = ByteString.newOutput();
    try {
      Message.newBuilder()
          .setMessageId(Long.toHexString(number))
          .setBody(ByteString.copyFrom(body))
          .build()
          .writeDelimitedTo(record);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return Run.newBuilder()
        .setTopic(topic)
        .setQueue((int) (number % Trial.QUEUES))
        .setCount(1)
        .setRecords(record.toByteString());
  }

  /** Returns when all runs are stored. */
  void send(long from, long to, LongFunction<Run.Builder> runs) {
    ManagedChannel channel = Connections.to(broker);
    try {
      StreamObserver<PublishRequest> requests = StreamsGrpc.newStub(channel).publish(this);
      var open =
          OpenProducer.newBuilder()
              .setProducerId(UUID.randomUUID().toString())
              .setEpoch(1)
              .setTakesBusy(true);
      requests.onNext(PublishRequest.newBuilder().setOpen(open).build());
      long sequence = 0;
      for (long first = from; first < to; first += RUNS_PER_BATCH) {
        var batch = Batch.newBuilder().setSequence(++sequence);
        LongStream.range(first, Math.min(to, first + RUNS_PER_BATCH))
            .mapToObj(runs)
            .forEach(batch::addRuns);
        acquire(1, first);
        requests.onNext(PublishRequest.newBuilder().setBatch(batch).build());
      }
      acquire(BATCHES_IN_FLIGHT, to);
    } finally {
      channel.shutdownNow();
    }
  }

  @Override
  public void onNext(PublishResponse response) {
    if (response.hasOpened()) {
      slots.release(BATCHES_IN_FLIGHT);
    } else if (response.hasReceipt() && response.getReceipt().getCode() == Code.OK) {
      slots.release();
    } else if (response.hasReceipt()) {
      fail(response.getReceipt().getMessage());
    }
  }

  @Override
  public void onError(Throwable cause) {
    fail(cause.toString());
  }

  @Override
  public void onCompleted() {
    fail("the broker has closed the stream");
  }

  private void fail(String reason) {
    failure.compareAndSet(null, reason);
    slots.release(BATCHES_IN_FLIGHT);
  }

  private void acquire(int batches, long number) {
    try {
      if (!slots.tryAcquire(batches, patience.toNanos(), TimeUnit.NANOSECONDS)) {
        fail("no receipt came in time");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      fail("interrupted");
    }
    if (failure.get() != null) {
      throw new ClusterFailure("the fill ended before message " + number + ": " + failure.get());
    }
  }
}
