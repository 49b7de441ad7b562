package io.keelmq.broker.serve.rocketmq;

import io.grpc.stub.StreamObserver;
import java.util.function.Function;

/** Forwards responses after converting them. */
final class MappedAnswer<Q, R> implements StreamObserver<Q> {

  private final UnaryCaller<R> to;
  private final Function<Q, R> map;

  private MappedAnswer(UnaryCaller<R> to, Function<Q, R> map) {
    this.to = to;
    this.map = map;
  }

  static <Q, R> StreamObserver<Q> to(UnaryCaller<R> to, Function<Q, R> map) {
    return new MappedAnswer<>(to, map);
  }

  @Override
  public void onNext(Q value) {
    to.onNext(map.apply(value));
  }

  @Override
  public void onError(Throwable failure) {
    to.onError(failure);
  }

  @Override
  public void onCompleted() {
    to.onCompleted();
  }
}
