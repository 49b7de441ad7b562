package io.keelmq.broker.serve.api.testing;

import io.grpc.stub.StreamObserver;
import io.keelmq.common.StatusDetails;
import io.keelmq.v1.Batch;
import io.keelmq.v1.BatchReceipt;
import io.keelmq.v1.ErrorDetail;
import io.keelmq.v1.OpenProducer;
import io.keelmq.v1.ProducerOpened;
import io.keelmq.v1.PublishRequest;
import io.keelmq.v1.PublishResponse;
import io.keelmq.v1.Run;
import io.keelmq.v1.StreamsGrpc;
import io.keelmq.v1.TransactionCheck;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.LinkedBlockingQueue;

/** A Publish stream that queues its responses. */
public final class TestProducer {

  /** A response, an error or the end of the stream: exactly one of the fields is set. */
  public record Event(PublishResponse response, ErrorDetail error, boolean completed) {}

  private final Queue<Event> events = new LinkedBlockingQueue<>();
  private final ServingCluster cluster;
  public final StreamObserver<PublishRequest> requests;

  public TestProducer(StreamsGrpc.StreamsStub stub) {
    cluster = ServingCluster.of(stub);
    requests =
        stub.publish(
            new StreamObserver<>() {
              @Override
              public void onNext(PublishResponse response) {
                events.add(new Event(response, null, false));
              }

              @Override
              public void onError(Throwable failure) {
                events.add(new Event(null, StatusDetails.fromThrowable(failure), false));
              }

              @Override
              public void onCompleted() {
                events.add(new Event(null, null, true));
              }
            });
  }

  public static TestProducer open(StreamsGrpc.StreamsStub stub, String producerId, long epoch) {
    var producer = new TestProducer(stub);
    producer.requests.onNext(
        PublishRequest.newBuilder()
            .setOpen(OpenProducer.newBuilder().setProducerId(producerId).setEpoch(epoch))
            .build());
    return producer;
  }

  /** Opens a producer that answers check-backs of the given topics. */
  public static TestProducer open(
      StreamsGrpc.StreamsStub stub, String producerId, List<String> checkTopics) {
    var producer = new TestProducer(stub);
    producer.requests.onNext(
        PublishRequest.newBuilder()
            .setOpen(
                OpenProducer.newBuilder().setProducerId(producerId).addAllCheckTopics(checkTopics))
            .build());
    return producer;
  }

  public TransactionCheck check() {
    Event event = next();
    if (event.response() == null || !event.response().hasCheck()) {
      throw new AssertionError("expected a check, found " + event);
    }
    return event.response().getCheck();
  }

  public ProducerOpened opened() {
    return next().response().getOpened();
  }

  public void publish(long sequence, Run... runs) {
    var batch = Batch.newBuilder().setSequence(sequence);
    for (Run run : runs) {
      batch.addRuns(run);
    }
    requests.onNext(PublishRequest.newBuilder().setBatch(batch).build());
  }

  public BatchReceipt receipt() {
    Event event = next();
    if (event.response() == null) {
      throw new AssertionError("expected a receipt, the stream ended: " + event);
    }
    return event.response().getReceipt();
  }

  public ErrorDetail error() {
    Event event = next();
    if (event.error() == null) {
      throw new AssertionError("expected an error, found " + event);
    }
    return event.error();
  }

  public boolean hasAnswer() {
    return !events.isEmpty();
  }

  public Event next() {
    return cluster.take(events);
  }
}
