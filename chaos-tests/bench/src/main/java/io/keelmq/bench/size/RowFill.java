package io.keelmq.bench.size;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusException;
import io.keelmq.bench.load.Connections;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.LocalCluster;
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
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongFunction;
import java.util.stream.LongStream;

/**
 * Stores messages with a row each, as single sends do, but in full batches on a plain Publish
 * stream. The client library would join the messages of a queue into one run. The broker joins only
 * neighbours, so consecutive runs must go to different queues. Owned by one thread.
 */
final class RowFill {

  private static final int RUNS_PER_BATCH = 1_024;
  private static final int BATCHES_IN_FLIGHT = 4;

  /** A long fill outlasts elections. */
  private static final int MAX_STREAMS = 10;

  private final String producerId = UUID.randomUUID().toString();
  private final long from;
  private final long to;
  private final LongFunction<Run.Builder> runs;
  private long storedBatches;

  /** For the runs with the numbers {@code from} (inclusive) to {@code to} (exclusive). */
  RowFill(long from, long to, LongFunction<Run.Builder> runs) {
    this.from = from;
    this.to = to;
    this.runs = runs;
  }

  /** A run of one message. Consecutive numbers go to the queues in turn. */
  static Run.Builder run(String topic, long number, byte[] body) {
    return run(topic, number, Message.newBuilder().setBody(ByteString.copyFrom(body)));
  }

  static Run.Builder run(String topic, long number, Message.Builder message) {
    var record = ByteString.newOutput();
    try {
      message.setMessageId(Long.toHexString(number)).build().writeDelimitedTo(record);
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
  void send(LocalCluster cluster, Duration patience) {
    for (int streams = 1; streams <= MAX_STREAMS; streams++) {
      ManagedChannel channel = Connections.to(cluster.leader());
      try {
        sendRest(channel, patience.toSeconds());
        return;
      } catch (StatusException | TimeoutException | IOException e) {
        System.err.println("the fill was interrupted after " + storedBatches + " batches: " + e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new ClusterFailure("interrupted", e);
      } finally {
        channel.shutdownNow();
      }
    }
    throw new ClusterFailure("the fill has failed " + MAX_STREAMS + " times");
  }

  private void sendRest(ManagedChannel channel, long patienceSeconds)
      throws StatusException, TimeoutException, IOException, InterruptedException {
    var stream = StreamsGrpc.newBlockingV2Stub(channel).publish();
    var open = OpenProducer.newBuilder().setProducerId(producerId).setEpoch(1).setTakesBusy(true);
    stream.write(
        PublishRequest.newBuilder().setOpen(open).build(), patienceSeconds, TimeUnit.SECONDS);
    long sentBatches = storedBatches;
    while (first(storedBatches) < to) {
      PublishResponse response = stream.read(patienceSeconds, TimeUnit.SECONDS);
      if (response == null) {
        throw new IOException("the broker has closed the stream");
      } else if (response.hasReceipt() && response.getReceipt().getCode() != Code.OK) {
        throw new IOException(response.getReceipt().getMessage());
      } else if (response.hasReceipt()) {
        storedBatches = response.getReceipt().getSequence();
      } else if (!response.hasOpened()) {
        continue;
      }
      while (sentBatches < storedBatches + BATCHES_IN_FLIGHT && first(sentBatches) < to) {
        stream.write(batch(sentBatches++), patienceSeconds, TimeUnit.SECONDS);
      }
    }
  }

  private PublishRequest batch(long index) {
    var batch = Batch.newBuilder().setSequence(index + 1);
    LongStream.range(first(index), Math.min(to, first(index + 1)))
        .mapToObj(runs)
        .forEach(batch::addRuns);
    return PublishRequest.newBuilder().setBatch(batch).build();
  }

  private long first(long batchIndex) {
    return from + batchIndex * RUNS_PER_BATCH;
  }
}
