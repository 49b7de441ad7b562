package io.keelmq.bench.plain;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.stub.StreamObserver;
import io.keelmq.bench.load.Connections;
import io.keelmq.bench.load.Tally;
import io.keelmq.local.Node;
import io.keelmq.rocketmq.v2.Code;
import io.keelmq.rocketmq.v2.Status;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The surroundings of one plain client: its name, its loop, its brokers and its gRPC connection.
 * Owned by that loop, but any thread may schedule a task or count a failure.
 */
public final class Caller {

  /** How long a call waits for its response. */
  static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** Stands for the status of a response that has none. */
  static final Status OK = Status.newBuilder().setCode(Code.OK).build();

  /** RocketMQ's SDKs retry these. */
  private static final Set<Code> RETRYABLE = Set.of(Code.TOO_MANY_REQUESTS, Code.HA_NOT_AVAILABLE);

  final String id;
  final EventLoop loop;
  private final List<Node> brokers;
  private final Tally tally;
  private ManagedChannel channel;
  private int connections;

  Caller(String id, List<Node> brokers, EventLoop loop, Tally tally) {
    this.id = id;
    this.brokers = brokers;
    this.loop = loop;
    this.tally = tally;
  }

  Node nextBroker() {
    return brokers.get(connections++ % brokers.size());
  }

  /** Returns a new channel if the last one has failed. */
  ManagedChannel channel() {
    if (channel == null || channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      close();
      channel = Connections.to(nextBroker());
    }
    return channel;
  }

  /**
   * Counts the failures of a gRPC call.
   *
   * @param statusOf gets each response, on gRPC's thread
   * @param then runs on the loop when the call has ended, and gets whether it succeeded
   */
  <T> StreamObserver<T> responses(Function<T, Status> statusOf, Consumer<Boolean> then) {
    return new StreamObserver<>() {
      private boolean isOk = true;

      @Override
      public void onNext(T response) {
        Status status = statusOf.apply(response);
        if (status.getCode() != Code.OK) {
          isOk = false;
          failed(
              status.getCode().name(), RETRYABLE.contains(status.getCode()), status.getMessage());
        }
      }

      @Override
      public void onError(Throwable failure) {
        isOk = false;
        failed(failure);
        onCompleted();
      }

      @Override
      public void onCompleted() {
        after(Duration.ZERO, () -> then.accept(isOk));
      }
    };
  }

  void failed(Throwable failure) {
    if (!loop.isShuttingDown()) {
      tally.failed(failure);
    }
  }

  void failed(String code, boolean retryable, String text) {
    if (!loop.isShuttingDown()) {
      tally.failed(code, retryable, text);
    }
  }

  /** Runs a task on the loop, unless the clients end before. */
  void after(Duration pause, Runnable task) {
    try {
      var _ = loop.schedule(task, pause.toNanos(), TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      // The loop has ended, and its clients with it.
    }
  }

  /**
   * Repeats a task. Clients that start together get different phases, as separate processes have.
   */
  void every(int seconds, Runnable task) {
    long millis = TimeUnit.SECONDS.toMillis(seconds);
    long phase = new SplittableRandom(id.hashCode()).nextLong(millis);
    var _ = loop.scheduleWithFixedDelay(task, phase, millis, TimeUnit.MILLISECONDS);
  }

  void close() {
    if (channel != null) {
      channel.shutdownNow();
    }
  }
}
