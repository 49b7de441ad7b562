package io.keelmq.broker.serve.polls;

import io.grpc.stub.ServerCallStreamObserver;
import java.util.List;

/**
 * The receiver of a poll's response. Called on any thread, by one at a time.
 *
 * @param <F> a frame of the response
 */
public interface PollClient<F> {

  /**
   * Called first. The poll keeps its memory until one of the two has run.
   *
   * @param cancelled to run if the response cannot reach the client
   * @param sent to run when the whole response was sent
   */
  void watch(Runnable cancelled, Runnable sent);

  void answer(List<F> frames);

  void fail(Throwable failure);

  /** The caller of a gRPC call. The poll must start before the call returns to its event loop. */
  static <F> PollClient<F> of(ServerCallStreamObserver<F> caller) {
    return new PollClient<>() {
      @Override
      public void watch(Runnable cancelled, Runnable sent) {
        caller.setOnCancelHandler(cancelled);
        caller.setOnCloseHandler(sent);
      }

      @Override
      public void answer(List<F> frames) {
        frames.forEach(caller::onNext);
        caller.onCompleted();
      }

      @Override
      public void fail(Throwable failure) {
        caller.onError(failure);
      }
    };
  }
}
