package io.keelmq.broker.simulation.world;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import java.net.InetSocketAddress;
import java.util.Optional;

/** The server's side of a call. It follows gRPC's rules for contexts, deadlines and misuse. */
final class ServerEnd<Q, R> extends ServerCall<Q, R> {

  private static final Attributes FROM_LOOPBACK =
      Attributes.newBuilder()
          .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, new InetSocketAddress("127.0.0.1", 1))
          .build();

  private final Host host;
  private final ServerMethodDefinition<Q, R> method;
  private final Wire wire;
  private final ClientEnd<Q, R> client;
  private final Inbox<Q> requests;

  // Both are null until the call has arrived.
  private Context.CancellableContext context;
  private Listener<Q> listener;

  private boolean closed;
  private boolean cancelled;
  private boolean complete;

  ServerEnd(Host host, ServerMethodDefinition<Q, R> method, Wire wire, ClientEnd<Q, R> client) {
    this.host = host;
    this.method = method;
    this.wire = wire;
    this.client = client;
    this.requests =
        new Inbox<>(host, request -> context.run(() -> listener.onMessage(parse(request))));
  }

  private Q parse(Q sent) {
    return getMethodDescriptor().parseRequest(client.method().streamRequest(sent));
  }

  Wire wire() {
    return wire;
  }

  void start(Metadata headers, Optional<Deadline> deadline) {
    if (cancelled) {
      return;
    }
    context =
        deadline
            .map(due -> Context.ROOT.withDeadline(due, host.timer()))
            .orElseGet(Context.ROOT::withCancellation);
    context.run(() -> listener = method.getServerCallHandler().startCall(this, headers));
    context.addListener(ended -> expire(), host::next);
    if (isReady()) {
      context.run(listener::onReady);
    }
  }

  private void expire() {
    if (!closed && !cancelled) {
      sendStatus(Status.DEADLINE_EXCEEDED, new Metadata());
      cancelled();
    }
  }

  void requestArrived(Q request) {
    requests.add(request);
  }

  void requestsEnded() {
    requests.end(() -> context.run(listener::onHalfClose));
  }

  void cancelled() {
    if (cancelled || complete) {
      return;
    }
    cancelled = true;
    requests.close();
    if (listener != null) {
      context.cancel(Status.CANCELLED.asRuntimeException());
      context.run(listener::onCancel);
    }
  }

  @Override
  public void request(int count) {
    requests.request(count);
  }

  @Override
  public boolean isReady() {
    return !closed && !cancelled;
  }

  @Override
  public void sendHeaders(Metadata headers) {
    checkNotClosed();
    if (!cancelled) {
      wire.toClient().signal("headers", () -> client.headersArrived(headers));
    }
  }

  @Override
  public void sendMessage(R response) {
    checkNotClosed();
    if (!cancelled) {
      wire.toClient()
          .send(
              response, sent -> client.responseArrived(getMethodDescriptor().streamResponse(sent)));
    }
  }

  @Override
  public void close(Status status, Metadata trailers) {
    checkNotClosed();
    closed = true;
    requests.close();
    if (!cancelled) {
      sendStatus(status, trailers);
      host.next(this::complete);
    }
  }

  private void sendStatus(Status status, Metadata trailers) {
    wire.toClient().signal(status, () -> client.statusArrived(status, trailers));
  }

  /** The response has left the server, which does not mean that it arrives. */
  private void complete() {
    if (!cancelled) {
      complete = true;
      context.run(listener::onComplete);
      context.cancel(null);
    }
  }

  private void checkNotClosed() {
    if (closed) {
      throw new IllegalStateException("the call is closed");
    }
  }

  @Override
  public boolean isCancelled() {
    return cancelled;
  }

  @Override
  public MethodDescriptor<Q, R> getMethodDescriptor() {
    return method.getMethodDescriptor();
  }

  @Override
  public Attributes getAttributes() {
    return FROM_LOOPBACK;
  }
}
