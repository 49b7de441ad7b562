package io.keelmq.broker.simulation.world;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.InternalClientCalls;
import java.io.InputStream;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/** The client's side of a call. It follows gRPC's rules for contexts, deadlines and misuse. */
final class ClientEnd<Q, R> extends ClientCall<Q, R> {

  private static final long CONNECT_MILLIS = 300;

  private final Host host;
  private final MethodDescriptor<Q, R> method;
  private final CallOptions options;
  private final Function<ClientEnd<Q, R>, Optional<ServerEnd<Q, R>>> connect;
  private final Context context = Context.current();
  private final Context.CancellationListener contextEnded =
      ended -> abort(Contexts.statusFromCancelled(ended));
  private final Inbox<R> responses;
  private Optional<ServerEnd<Q, R>> server = Optional.empty();
  private Listener<R> listener;
  private boolean halfClosed;
  private boolean cancelled;
  private boolean closed;

  /**
   * @param connect returns the other end; empty if the server cannot be reached
   */
  ClientEnd(
      Host host,
      MethodDescriptor<Q, R> method,
      CallOptions options,
      Function<ClientEnd<Q, R>, Optional<ServerEnd<Q, R>>> connect) {
    this.host = host;
    this.method = method;
    this.options = options;
    this.connect = connect;
    this.responses = new Inbox<>(host, response -> context.run(() -> listener.onMessage(response)));
  }

  @Override
  public void start(Listener<R> newListener, Metadata headers) {
    listener = newListener;
    context.addListener(contextEnded, Runnable::run);
    if (closed) {
      return;
    }
    Optional<Deadline> deadline = deadline();
    deadline.ifPresent(due ->
        host.after(due.timeRemaining(TimeUnit.NANOSECONDS), () -> abort(Status.DEADLINE_EXCEEDED)));
    server = connect.apply(this);
    if (server.isEmpty()) {
      host.after(host.world().upToMillis(CONNECT_MILLIS), this::reset);
      return;
    }
    var info = ClientStreamTracer.StreamInfo.newBuilder().build();
    options
        .getStreamTracerFactories()
        .forEach(factory -> factory.newClientStreamTracer(info, headers).outboundHeaders());
    toServer(new Start(headers), end -> end.start(headers, deadline));
    host.next(() -> whileOpen(listener::onReady));
  }

  private record Start(Metadata headers) {}

  private Optional<Deadline> deadline() {
    Optional<Deadline> deadline =
        Stream.of(options.getDeadline(), context.getDeadline())
            .flatMap(Stream::ofNullable)
            .reduce(Deadline::minimum);
    // gRPC refuses to compare deadlines of different clocks. No seed could repeat one of the
    // machine's clock: take it from ServerContext.deadline.
    return deadline.map(Deadline.after(1, TimeUnit.DAYS, host.world().ticker())::minimum);
  }

  @Override
  public void request(int count) {
    responses.request(count);
    runForBlockingCaller();
  }

  @Override
  public boolean isReady() {
    return server.isPresent() && !halfClosed && !closed;
  }

  @Override
  public void sendMessage(Q request) {
    checkCanSend();
    if (!closed) {
      server.ifPresent(end -> end.wire().toServer().send(request, end::requestArrived));
    }
  }

  @Override
  public void halfClose() {
    checkCanSend();
    halfClosed = true;
    toServer("end", ServerEnd::requestsEnded);
    runForBlockingCaller();
  }

  /** A blocking stub is about to wait on the only thread, so its responses must arrive first. */
  private void runForBlockingCaller() {
    CallOptions.Key<?> stubType = InternalClientCalls.getStubTypeOption();
    if (halfClosed && String.valueOf(options.getOption(stubType)).equals("BLOCKING")) {
      host.world().runUntil(() -> closed || !responses.wantsMore());
    }
  }

  private void checkCanSend() {
    if (cancelled || halfClosed) {
      throw new IllegalStateException("the call was " + (cancelled ? "cancelled" : "half-closed"));
    }
  }

  @Override
  public void cancel(String message, Throwable cause) {
    cancelled = true;
    abort(Status.CANCELLED.withDescription(message));
  }

  private void abort(Status why) {
    toServer("cancel", ServerEnd::cancelled);
    close(why, new Metadata());
  }

  private void toServer(Object what, Consumer<ServerEnd<Q, R>> arrival) {
    if (!closed) {
      server.ifPresent(end -> end.wire().toServer().signal(what, () -> arrival.accept(end)));
    }
  }

  void headersArrived(Metadata headers) {
    whileOpen(() -> listener.onHeaders(headers));
  }

  MethodDescriptor<Q, R> method() {
    return method;
  }

  void responseArrived(InputStream response) {
    responses.add(method.parseResponse(response));
  }

  void statusArrived(Status status, Metadata trailers) {
    responses.end(() -> close(status, trailers));
  }

  void reset() {
    close(Status.UNAVAILABLE.withDescription("the connection failed"), new Metadata());
  }

  private void whileOpen(Runnable callback) {
    if (!closed) {
      context.run(callback);
    }
  }

  private void close(Status status, Metadata trailers) {
    if (!closed) {
      closed = true;
      responses.close();
      server.ifPresent(end -> end.wire().end());
      context.removeListener(contextEnded);
      host.next(context.wrap(() -> listener.onClose(status, trailers)));
    }
  }
}
