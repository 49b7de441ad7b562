package io.keelmq.client.route;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;

/**
 * One streaming call to one replica, with only as many requested responses as its owner has memory
 * for. Owned by the loop; gRPC threads only pass events to it.
 */
public class PacedStream<Q, R> {

  /** Events of a stream, called on the loop; none after {@link #cancel}. */
  public interface Events<R> {
    void response(PacedStream<?, ?> stream, R response);

    void ended(PacedStream<?, ?> stream, Status status, Throwable failure);
  }

  private final ClientLoop loop;
  private final LeaderRouting.Target target;
  private final Events<R> events;
  private final int window;
  private final ClientCall<Q, R> call;
  private boolean over;
  private int askedFor;

  /**
   * @param window the maximum number of requested responses that have not arrived
   */
  public PacedStream(
      ClientLoop loop,
      Channels channels,
      LeaderRouting.Target target,
      MethodDescriptor<Q, R> method,
      int window,
      Events<R> events) {
    this.window = window;
    this.loop = loop;
    this.target = target;
    this.events = events;
    call =
        channels.of(target.group(), target.address()).newCall(method, Channels.watched(() -> true));
  }

  public void start(Q request) {
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(R response) {
            loop.execute(() -> take(response));
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            loop.execute(() -> end(status, status.asRuntimeException(trailers)));
          }
        },
        new Metadata());
    call.sendMessage(request);
  }

  public void send(Q request) {
    call.sendMessage(request);
  }

  public void halfClose() {
    call.halfClose();
  }

  /** True while responses are requested; otherwise the broker's silence is expected. */
  public boolean isReading() {
    return askedFor > 0;
  }

  public LeaderRouting.Target target() {
    return target;
  }

  /** Requests more responses, up to the maximum. */
  public void askForMore() {
    if (!over && askedFor <= window / 2) {
      int more = window - askedFor;
      askedFor += more;
      call.request(more);
    }
  }

  /** Requests one response, unless one is requested. */
  public void askForOne() {
    if (!over && askedFor == 0) {
      askedFor++;
      call.request(1);
    }
  }

  public void cancel(String reason) {
    if (!over) {
      over = true;
      call.cancel(reason, null);
    }
  }

  private void take(R response) {
    if (!over) {
      askedFor--;
      events.response(this, response);
    }
  }

  private void end(Status status, Throwable failure) {
    if (!over) {
      over = true;
      events.ended(this, status, failure);
    }
  }
}
