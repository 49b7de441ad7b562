package io.keelmq.broker.serve.api.testing;

import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.keelmq.common.StatusDetails;
import io.keelmq.v1.ErrorDetail;
import io.keelmq.v1.Message;
import io.keelmq.v1.ReadBatch;
import io.keelmq.v1.ReadRequest;
import io.keelmq.v1.ReadResponse;
import io.keelmq.v1.StreamsGrpc;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.LinkedBlockingQueue;

/** A Read call that requests only a given number of events. */
public final class TestReader implements ClientResponseObserver<ReadRequest, ReadResponse> {

  /** A response or an error; if both are absent, the end of the stream. */
  public record Event(ReadResponse response, ErrorDetail error) {}

  private final Queue<Event> events = new LinkedBlockingQueue<>();
  private final ServingCluster cluster;
  private final int firstEvents;
  private ClientCallStreamObserver<ReadRequest> call;

  private TestReader(ServingCluster cluster, int firstEvents) {
    this.cluster = cluster;
    this.firstEvents = firstEvents;
  }

  public static TestReader open(StreamsGrpc.StreamsStub stub, ReadRequest request) {
    return open(stub, request, Integer.MAX_VALUE);
  }

  public static TestReader open(StreamsGrpc.StreamsStub stub, ReadRequest request, int events) {
    var reader = new TestReader(ServingCluster.of(stub), events);
    stub.read(request, reader);
    return reader;
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<ReadRequest> requests) {
    call = requests;
    call.disableAutoRequestWithInitial(firstEvents);
  }

  public void take(int more) {
    call.request(more);
  }

  public void cancel() {
    call.cancel("done", null);
  }

  @Override
  public void onNext(ReadResponse response) {
    events.add(new Event(response, null));
  }

  @Override
  public void onError(Throwable failure) {
    events.add(new Event(null, StatusDetails.fromThrowable(failure)));
  }

  @Override
  public void onCompleted() {
    events.add(new Event(null, null));
  }

  public Event next() {
    return cluster.take(events);
  }

  public ReadResponse response() {
    Event event = next();
    if (event.response() == null) {
      throw new AssertionError("expected an event, found " + event);
    }
    return event.response();
  }

  public ErrorDetail error() {
    Event event = next();
    if (event.error() == null) {
      throw new AssertionError("expected an error, found " + event);
    }
    return event.error();
  }

  /**
   * The bodies up to the end of the stream or until the reader has caught up. Skips the opened
   * event.
   */
  public List<String> bodies() {
    var bodies = new ArrayList<String>();
    while (true) {
      Event event = next();
      if (event.error() != null) {
        throw new AssertionError("the stream failed: " + event.error());
      }
      if (event.response() == null || event.response().hasCaughtUp()) {
        return bodies;
      }
      if (event.response().hasBatch()) {
        bodies.addAll(bodies(event.response().getBatch()));
      }
    }
  }

  public static List<String> bodies(ReadBatch batch) {
    var bodies = new ArrayList<String>();
    InputStream records = batch.getRecords().newInput();
    try {
      for (int i = 0; i < batch.getCount(); i++) {
        bodies.add(Message.parseDelimitedFrom(records).getBody().toStringUtf8());
      }
      if (records.available() > 0) {
        throw new AssertionError("bytes behind the records");
      }
    } catch (IOException e) {
      throw new AssertionError(e);
    }
    return bodies;
  }
}
