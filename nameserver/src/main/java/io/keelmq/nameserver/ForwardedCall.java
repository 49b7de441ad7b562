package io.keelmq.nameserver;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.keelmq.common.HostPort;
import io.keelmq.common.Observers;
import io.keelmq.rocketmq.Caller;
import io.keelmq.server.WaitBudget;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * One unary call that is forwarded to a replica of the topic's group. If that replica is
 * unreachable, the next one is tried, for as long as an SDK waits. There is at most one attempt at
 * a time.
 */
final class ForwardedCall<Q, R> {

  private static final long PAUSE_MILLIS = 50;

  private final MethodDescriptor<Q, R> method;
  private final Q request;
  private final Optional<Deadline> deadline;
  private final Caller caller;
  private final Supplier<List<HostPort>> replicas;
  private final BrokerChannels channels;
  private final RoutesThread timer;
  private final WaitBudget budget;
  private final StreamObserver<R> out;
  private final Function<String, R> unreached;
  // Carries the client's deadline, and its cancellation, to the replica.
  private final Context context = Context.current();

  private int attempts;

  /**
   * @param deadline for all attempts, before that of the client
   * @param replicas called before each attempt; best replica first
   * @param unreached creates the response if no replica was reachable, from the reason
   */
  ForwardedCall(
      MethodDescriptor<Q, R> method,
      Q request,
      Optional<Deadline> deadline,
      Caller caller,
      Supplier<List<HostPort>> replicas,
      BrokerChannels channels,
      RoutesThread timer,
      WaitBudget budget,
      StreamObserver<R> out,
      Function<String, R> unreached) {
    this.method = method;
    this.request = request;
    this.deadline = deadline;
    this.caller = caller;
    this.replicas = replicas;
    this.channels = channels;
    this.timer = timer;
    this.budget = budget;
    this.out = out;
    this.unreached = unreached;
  }

  void start() {
    List<HostPort> best = replicas.get();
    if (best.isEmpty()) {
      again("the name server has no contact with the brokers of the topic");
      return;
    }
    HostPort replica = best.get(attempts++ % best.size());
    Channel channel;
    try {
      channel = channels.to(replica, caller);
    } catch (IllegalStateException e) {
      // Stopping.
      end(e.getMessage());
      return;
    }
    context.run(() ->
        ClientCalls.asyncUnaryCall(
            channel.newCall(method, CallOptions.DEFAULT.withDeadline(deadline.orElse(null))),
            request,
            Observers.of(out::onNext, failure -> failed(replica, failure), out::onCompleted)));
  }

  private void again(String reason) {
    if (!budget.allowsRetry() || context.isCancelled() || isOverdue()) {
      end(reason);
      return;
    }
    if (!timer.executeAfter(PAUSE_MILLIS, this::start)) {
      end("the name server stops");
    }
  }

  private boolean isOverdue() {
    return deadline.filter(Deadline::isExpired).isPresent();
  }

  private void end(String reason) {
    Observers.respond(out, unreached.apply(reason));
  }

  private void failed(HostPort replica, Throwable failure) {
    Status status = Status.fromThrowable(failure);
    if (status.getCode() == Status.Code.UNAVAILABLE || isOverdue()) {
      again("replica " + replica + " is unreachable: " + status.getDescription());
    } else {
      out.onError(status.asRuntimeException());
    }
  }
}
