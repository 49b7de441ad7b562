package io.keelmq.edge.guard;

import com.google.protobuf.Message;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * The response side of a {@link GuardedCall}. Both the service and the guard may end the call, so a
 * lock guards the writes.
 */
final class GuardedResponses<Q, R> extends SimpleForwardingServerCall<Q, R> {

  private final CallQuotas quotas;
  private final BooleanSupplier pauses;
  private final Function<R, Optional<R>> visible;
  volatile Principal caller;
  volatile Optional<AuditedCall> audit = Optional.empty();
  private volatile boolean refused;
  private boolean headersAreSent;
  private boolean closed;
  private int waits;
  private int withheldRequests;

  /**
   * @param pauses whether the service has to wait with the next response
   * @param visible the part of a response that the caller may get; empty: nothing
   */
  GuardedResponses(
      ServerCall<Q, R> call,
      Principal caller,
      CallQuotas quotas,
      BooleanSupplier pauses,
      Function<R, Optional<R>> visible) {
    super(call);
    this.caller = caller;
    this.quotas = quotas;
    this.pauses = pauses;
    this.visible = visible;
  }

  @Override
  public synchronized void sendHeaders(Metadata headers) {
    if (!refused && !headersAreSent) {
      headersAreSent = true;
      super.sendHeaders(headers);
    }
  }

  @Override
  public synchronized void sendMessage(R response) {
    if (!refused) {
      quotas.sent(response);
      if (audit.isPresent()) {
        audit.get().answered((Message) response);
      }
      visible.apply(response).ifPresent(super::sendMessage);
    }
  }

  @Override
  public synchronized void close(Status status, Metadata trailers) {
    if (!refused) {
      closed = true;
      if (audit.isPresent()) {
        audit.get().closed(status).thenRun(() -> closeNow(status, trailers));
      } else {
        super.close(status, trailers);
      }
    }
  }

  private synchronized void closeNow(Status status, Metadata trailers) {
    super.close(status, trailers);
  }

  @Override
  public void request(int messages) {
    synchronized (this) {
      if (waits > 0) {
        withheldRequests += messages;
        return;
      }
    }
    super.request(messages);
  }

  /** Reads no request until {@link #readsContinue}. */
  synchronized void readsWait() {
    waits++;
  }

  void readsContinue() {
    int messages;
    synchronized (this) {
      waits--;
      messages = withheldRequests;
      withheldRequests = 0;
    }
    if (messages > 0) {
      request(messages);
    }
  }

  @Override
  public boolean isReady() {
    return !refused && super.isReady() && !pauses.getAsBoolean();
  }

  @Override
  public boolean isCancelled() {
    return refused || super.isCancelled();
  }

  /** Answers one request of an SDK's stream, which stays open. */
  synchronized void answer(Refusal why) {
    if (!closed && isReady()) {
      sendHeaders(new Metadata());
      why.response(getMethodDescriptor()).ifPresent(this::sendMessage);
    }
  }

  /** Drops what the service sends from here on. {@link #refuse} has to follow. */
  void mute() {
    refused = true;
  }

  /** Returns false if the call has ended already. */
  synchronized boolean refuse(Refusal why) {
    if (closed) {
      return false;
    }
    closed = true;
    refused = true;
    why.end(delegate(), headersAreSent);
    return true;
  }
}
