package io.keelmq.broker.serve.polls;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;

/**
 * A poll at the leader, which is another replica. Responses are collected until all of them have
 * arrived. A poll that fails half-way is repeated as a whole under the same attempt id, and the
 * client does not notice.
 */
final class RemotePoll<F> implements StreamObserver<F> {

  /** Called once with the outcome of the poll, on any thread. */
  interface Events<F> {

    void answered(RemotePoll<F> from, List<F> frames);

    void failed(RemotePoll<F> from, Throwable failure);
  }

  /** Additional time after the end of the poll, for a slow leader. */
  private static final long GRACE_MILLIS = 1_000;

  private final Events<F> events;
  private final List<F> frames = new ArrayList<>();

  /** Null before the start. Owned by the serial executor of the poll. */
  private ClientCall<?, F> call;

  RemotePoll(Events<F> events) {
    this.events = events;
  }

  /**
   * @param waitMillis how long the leader waits for a message
   * @param patienceMillis how long this broker waits for the leader
   */
  void start(PollTranslation<F> wanted, Channel leader, long waitMillis, long patienceMillis) {
    Deadline deadline = wanted.group().context().deadline(patienceMillis + GRACE_MILLIS);
    call = wanted.forward(leader, CallOptions.DEFAULT.withDeadline(deadline), waitMillis, this);
  }

  /** Cancels the poll. The leader releases the leases that it granted. */
  void cancel() {
    call.cancel("the poll is over", null);
  }

  @Override
  public void onNext(F frame) {
    frames.add(frame);
  }

  @Override
  public void onError(Throwable failure) {
    events.failed(this, failure);
  }

  @Override
  public void onCompleted() {
    events.answered(this, frames);
  }
}
