package io.keelmq.common;

import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Observers of gRPC responses, made from functions. */
public final class Observers {

  private Observers() {}

  public static <R> StreamObserver<R> of(
      Consumer<R> next, Consumer<Throwable> failed, Runnable completed) {
    return new StreamObserver<>() {
      @Override
      public void onNext(R response) {
        next.accept(response);
      }

      @Override
      public void onError(Throwable failure) {
        failed.accept(failure);
      }

      @Override
      public void onCompleted() {
        completed.run();
      }
    };
  }

  public static <R> StreamObserver<R> of(Consumer<R> next, Consumer<Throwable> failed) {
    return of(next, failed, () -> {});
  }

  /** For a call with one response. */
  public static <R> StreamObserver<R> completing(CompletableFuture<R> result) {
    return of(result::complete, result::completeExceptionally);
  }

  public static <R> StreamObserver<R> ignoring() {
    return of(response -> {}, failure -> {});
  }
}
