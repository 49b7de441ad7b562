package io.keelmq.broker.serve.catalogue;

import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import io.keelmq.broker.serve.rpc.BrokerGroups;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.v1.CatalogueGrpc;
import io.keelmq.v1.CatalogueGrpc.CatalogueStub;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

/** Asks the leaders of broker groups. Immutable. */
public record BrokerGroupLeaders(BrokerGroups groups) {

  /**
   * Calls a leader outside the current call's context, whose end does not cancel this one.
   *
   * @param group its leader may be on this broker
   * @param done called once, on any thread; empty if there is no leader, or no answer in time
   */
  public <R> void ask(
      String group,
      long patienceMillis,
      BiConsumer<CatalogueStub, StreamObserver<R>> call,
      Consumer<Optional<R>> done) {
    Optional<ServerContext> context = groups.context(group);
    Optional<String> leader =
        context.flatMap(found -> found.replica().leadership().leaderAddress());
    if (leader.isEmpty()) {
      done.accept(Optional.empty());
      return;
    }
    Context.ROOT.run(
        () ->
            call.accept(
                CatalogueGrpc.newStub(context.get().forwarder().to(leader.get()))
                    .withDeadline(context.get().deadline(patienceMillis)),
                new Answer<>(done)));
  }

  /**
   * Calls the leaders of different groups at the same time; see {@link #ask}.
   *
   * @param done takes the answers by group; a group without an answer is missing
   */
  <R> void askAll(
      List<String> names,
      long patienceMillis,
      BiConsumer<CatalogueStub, StreamObserver<R>> call,
      Consumer<Map<String, R>> done) {
    askAll(names, patienceMillis, call, Function.<R>identity(), done);
  }

  /**
   * @param atArrival converts each answer as soon as it arrives
   */
  <R, T> void askAll(
      List<String> names,
      long patienceMillis,
      BiConsumer<CatalogueStub, StreamObserver<R>> call,
      Function<R, T> atArrival,
      Consumer<Map<String, T>> done) {
    if (names.isEmpty()) {
      done.accept(Map.of());
      return;
    }
    var answers = new ConcurrentHashMap<String, T>();
    var open = new AtomicInteger(names.size());
    for (String group : names) {
      ask(
          group,
          patienceMillis,
          call,
          answer -> {
            answer.ifPresent(found -> answers.put(group, atArrival.apply(found)));
            if (open.decrementAndGet() == 0) {
              done.accept(answers);
            }
          });
    }
  }

  /** Owned by gRPC, which calls one method at a time. */
  private static final class Answer<R> implements StreamObserver<R> {
    private final Consumer<Optional<R>> done;
    private Optional<R> response = Optional.empty();

    Answer(Consumer<Optional<R>> done) {
      this.done = done;
    }

    @Override
    public void onNext(R next) {
      response = Optional.of(next);
    }

    @Override
    public void onError(Throwable failure) {
      done.accept(Optional.empty());
    }

    @Override
    public void onCompleted() {
      done.accept(response);
    }
  }
}
