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
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/**
 * Stores messages with a row each, as single sends do, but in full batches on a plain Publish
 * stream. The client library would join the messages of a queue into one run. The broker joins only
 * neighbours, so consecutive runs must go to different queues.
 *
 * <p>An instance is one stream; gRPC's thread passes the receipts to it.
 */
final class RowFill implements StreamObserver<PublishResponse> {

  private static final int RUNS_PER_BATCH = 1_024;
  private static final int BATCHES_IN_FLIGHT = 4;

  /** A long fill outlasts elections. */
  private static final int MAX_STREAMS = 10;

  private final String producerId;
  private final AtomicLong storedBatches;
  private final Node broker;
  private final Duration patience;
  private final Semaphore slots = new Semaphore(0);
  private final AtomicReference<String> failure = new AtomicReference<>();

  private RowFill(Node broker, Duration patience, String producerId, long storedBatches) {
    this.producerId = producerId;
    this.storedBatches = new AtomicLong(storedBatches);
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

  /**
   * Returns when all runs are stored. After a failure, a new stream repeats the open batches under
   * their numbers.
   *
   * @param patience for each receipt
   */
  static void send(
      Supplier<Node> leader,
      Duration patience,
      long from,
      long to,
      LongFunction<Run.Builder> runs) {
    String producerId = UUID.randomUUID().toString();
    long storedBatches = 0;
    for (int streams = 1; ; streams++) {
      var fill = new RowFill(leader.get(), patience, producerId, storedBatches);
      try {
        fill.sendRest(from, to, runs);
        return;
      } catch (ClusterFailure e) {
        if (streams == MAX_STREAMS) {
          throw e;
        }
        System.err.println(e.getMessage() + "; trying again");
        storedBatches = fill.storedBatches.get();
      }
    }
  }

  private void sendRest(long from, long to, LongFunction<Run.Builder> runs) {
    ManagedChannel channel = Connections.to(broker);
    try {
      StreamObserver<PublishRequest> requests = StreamsGrpc.newStub(channel).publish(this);
      var open = OpenProducer.newBuilder().setProducerId(producerId).setEpoch(1).setTakesBusy(true);
      requests.onNext(PublishRequest.newBuilder().setOpen(open).build());
      long sequence = storedBatches.get();
      for (long first = from + sequence * RUNS_PER_BATCH; first < to; first += RUNS_PER_BATCH) {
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
      storedBatches.set(response.getReceipt().getSequence());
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
