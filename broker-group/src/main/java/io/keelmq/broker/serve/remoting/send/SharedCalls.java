package io.keelmq.broker.serve.remoting.send;

import io.grpc.stub.StreamObserver;
import io.keelmq.broker.serve.publish.OwnerSend;
import io.keelmq.broker.serve.publish.SendRun;
import io.keelmq.broker.serve.remoting.RemotingContext;
import io.keelmq.broker.serve.remoting.RemotingErrors;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.remoting.ResponseCode;
import io.keelmq.route.TopicLayout;
import io.keelmq.v1.Code;
import io.keelmq.v1.SendResponse;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Sends the messages of one connection to their leaders. Plain sends to the queues of one topic and
 * broker group share a call and a command. Immutable.
 *
 * @param loop the connection's event loop. It gets all results of a call in one task, so that their
 *     responses share a flush
 */
record SharedCalls(RemotingContext context, Executor loop) {

  /**
   * The most bytes in a combined call. A larger one gains nothing, because the fixed cost of a call
   * is small by then.
   */
  private static final int MAX_BYTES = 64 << 10;

  /**
   * The messages for one queue.
   *
   * @param position the queue's index among the topic's heads
   * @param done gets the response or the failure, on the loop
   */
  record Part(
      SendRun run, TopicLayout layout, int position, BiConsumer<SendResponse, Throwable> done) {

    /** The number of the queue; negative while the queue moves. */
    int queue() {
      return position >= 0 && position < layout.heads() ? layout.head(position).orElse(-1) : -1;
    }
  }

  private record Target(String topic, String group) {}

  /**
   * Starts the sends, and combines those that can share a call.
   *
   * @param parts at most one for each queue
   */
  void start(List<Part> parts) {
    if (parts.size() == 1) {
      startAlone(parts.get(0));
      return;
    }
    var byTarget = new LinkedHashMap<Target, List<Part>>();
    for (Part part : parts) {
      Optional<String> group = part.layout().groupOf(part.queue());
      if (group.isPresent() && part.run().isPlain()) {
        var target = new Target(part.layout().topic(), group.get());
        byTarget.computeIfAbsent(target, first -> new ArrayList<>()).add(part);
      } else {
        startAlone(part);
      }
    }
    byTarget.forEach(
        (target, its) ->
            ownerThatShares(target.group())
                .ifPresentOrElse(
                    owner -> startInPortions(owner, its), () -> its.forEach(this::startAlone)));
  }

  /**
   * Sends one part in a call of its own, which follows the queue if that moves to another broker
   * group.
   */
  void startAlone(Part part) {
    call(
        stored -> {
          ServerContext owner =
              context.groupOf(part.layout(), part.queue()).orElseGet(context::first);
          OwnerSend.startAt(owner, part.run(), part.layout(), part.position(), stored);
        },
        part.done());
  }

  /** Returns the broker group if this broker has a replica of it. */
  private Optional<ServerContext> ownerThatShares(String group) {
    return context.groups().context(group).filter(context::hosts);
  }

  private void startInPortions(ServerContext owner, List<Part> parts) {
    int from = 0;
    int bytes = 0;
    int messages = 0;
    for (int i = 0; i < parts.size(); i++) {
      SendRun run = parts.get(i).run();
      bytes += run.bytes();
      messages += run.serialized().size();
      if (i > from && (bytes > MAX_BYTES || messages > Limits.MAX_RUNS)) {
        startTogether(owner, parts.subList(from, i));
        from = i;
        bytes = run.bytes();
        messages = run.serialized().size();
      }
    }
    startTogether(owner, parts.subList(from, parts.size()));
  }

  private void startTogether(ServerContext owner, List<Part> parts) {
    if (parts.size() == 1) {
      startAlone(parts.get(0));
      return;
    }
    var runs = new ArrayList<SendRun>(parts.size());
    for (Part part : parts) {
      runs.add(part.run().to(part.queue()));
    }
    call(
        stored -> OwnerSend.startTogether(owner, runs, stored),
        (response, failure) -> ended(parts, response, failure));
  }

  private void ended(List<Part> parts, SendResponse response, Throwable failure) {
    if (failure == null) {
      parts.get(0).done().accept(response.toBuilder().clearLater().build(), null);
      for (int i = 1; i < parts.size(); i++) {
        parts.get(i).done().accept(response.getLater(i - 1), null);
      }
    } else if (mayBeStored(failure)
        || (RemotingErrors.of(failure).code() == ResponseCode.NOT_AVAILABLE
            && RemotingErrors.codeOf(failure) != Code.QUEUE_MOVED)) {
      parts.forEach(part -> part.done().accept(null, failure));
    } else {
      // The refusal may concern only one queue. Each run keeps its messages and its ids, so it is
      // recognized if an earlier attempt has stored it.
      parts.forEach(this::startAlone);
    }
  }

  /**
   * Whether a failed call may have stored its messages. It must then not be repeated in parts:
   * joined sends are stored under the id of the first one, so the others would not be recognized.
   */
  static boolean mayBeStored(Throwable failure) {
    Code code = RemotingErrors.codeOf(failure);
    return code == Code.OUTCOME_UNKNOWN || code == Code.INTERNAL;
  }

  private void call(
      Consumer<StreamObserver<SendResponse>> call, BiConsumer<SendResponse, Throwable> done) {
    var unused =
        CompletableFuture.completedFuture(call)
            .thenCompose(RemotingErrors::future)
            .whenCompleteAsync(done, loop);
  }
}
