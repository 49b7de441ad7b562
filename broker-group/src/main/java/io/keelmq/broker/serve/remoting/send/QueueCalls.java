package io.keelmq.broker.serve.remoting.send;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Lists;
import io.keelmq.broker.serve.publish.OwnerSend;
import io.keelmq.broker.serve.publish.SendRun;
import io.keelmq.broker.serve.remoting.RemotingContext;
import io.keelmq.broker.serve.remoting.RemotingErrors;
import io.keelmq.broker.serve.remoting.send.SendOrder.Lane;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.remoting.ResponseCode;
import io.keelmq.route.TopicLayout;
import io.keelmq.v1.Code;
import io.keelmq.v1.SendResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Stores the sends of one connection with one call at a time for each queue, so that no forwarding,
 * election or move can change their order. The sends that arrive during a call share the next one.
 *
 * <p>Thread-safe: its lock guards the waiting sends. The port limits their number and their bytes.
 */
final class QueueCalls {

  /** Of a call, unless it has only one send. */
  private static final int MAX_BYTES = 1 << 20;

  private static final int MAX_MESSAGES = 512;

  private record Waiting(
      SendRun run,
      TopicLayout layout,
      long sinceNanos,
      boolean goesAlone,
      CompletableFuture<SendResponse> stored) {

    /** Whether the send needs neither an id nor a pending row of its own. */
    boolean isPlain() {
      return !run.hasContentId() && run.request().getDeliverAtMillis() == 0;
    }
  }

  private final RemotingContext context;
  private final Executor loop;

  /** Has a lane only while its call is in flight. */
  private final Map<Lane, ArrayDeque<Waiting>> lanes = new HashMap<>();

  QueueCalls(RemotingContext context, Executor loop) {
    this.context = context;
    this.loop = loop;
  }

  /**
   * @param position among the heads
   */
  CompletableFuture<SendResponse> store(SendRun run, TopicLayout layout, int position) {
    var lane = new Lane(layout.topic(), position);
    var send = new Waiting(run, layout, context.port().now(), false, new CompletableFuture<>());
    if (run.request().getHalf()) {
      // Its commit gives it an offset, so it has no order yet.
      return call(lane, List.of(send));
    }
    synchronized (this) {
      ArrayDeque<Waiting> line = lanes.get(lane);
      if (line != null) {
        line.add(send);
        return send.stored();
      }
      lanes.put(lane, new ArrayDeque<>(1));
    }
    start(lane, List.of(send));
    return send.stored();
  }

  private void start(Lane lane, List<Waiting> sends) {
    var unused =
        completedFuture(sends)
            .thenCompose(all -> call(lane, all))
            .thenAccept(response -> answer(sends, response))
            .whenCompleteAsync(
                (done, failure) -> {
                  if (failure != null) {
                    fail(lane, sends, failure);
                  }
                  List<Waiting> next = takeNext(lane);
                  if (!next.isEmpty()) {
                    start(lane, next);
                  }
                },
                loop);
  }

  private CompletableFuture<SendResponse> call(Lane lane, List<Waiting> sends) {
    SendRun first = sends.get(0).run();
    List<SendRun> others = sends.stream().skip(1).map(Waiting::run).toList();
    // A batch costs less, and leaders below feature level 6 take it too.
    SendRun run =
        sends.stream().allMatch(Waiting::isPlain)
            ? first.joinedWith(others)
            : first.followedBy(others);
    TopicLayout layout = sends.get(sends.size() - 1).layout();
    ServerContext owner =
        context.groupOf(layout, layout.head(lane.position()).orElse(-1)).orElseGet(context::first);
    return RemotingErrors.future(
        stored -> OwnerSend.startAt(owner, run, layout, lane.position(), stored));
  }

  private static void answer(List<Waiting> sends, SendResponse response) {
    long offset = response.getOffset();
    sends.get(0).stored().complete(response);
    for (int i = 1; i < sends.size(); i++) {
      offset += sends.get(i - 1).run().serialized().size();
      sends
          .get(i)
          .stored()
          .complete(
              response.getLaterCount() > 0
                  ? response.getLater(i - 1)
                  : response.toBuilder().setOffset(offset).build());
    }
  }

  private void fail(Lane lane, List<Waiting> sends, Throwable failure) {
    boolean isOutage =
        RemotingErrors.of(failure).code() == ResponseCode.NOT_AVAILABLE
            && RemotingErrors.codeOf(failure) != Code.TOO_MANY_REQUESTS;
    if (!isOutage && sends.size() > 1) {
      repeatOneByOne(lane, sends);
      return;
    }
    sends.forEach(send -> send.stored().completeExceptionally(failure));
    if (isOutage) {
      takeOverdue(lane).forEach(send -> send.stored().completeExceptionally(failure));
    }
  }

  /** The refusal may concern only one of the sends, or the feature level that their call needs. */
  private synchronized void repeatOneByOne(Lane lane, List<Waiting> sends) {
    for (Waiting send : Lists.reverse(sends)) {
      lanes
          .get(lane)
          .addFirst(new Waiting(send.run(), send.layout(), send.sinceNanos(), true, send.stored()));
    }
  }

  /** The sends that have waited for a leader for as long as a call does. */
  private synchronized List<Waiting> takeOverdue(Lane lane) {
    ArrayDeque<Waiting> line = lanes.get(lane);
    var overdue = new ArrayList<Waiting>();
    long waitNanos = context.port().timing().leaderWait().toNanos();
    while (!line.isEmpty() && context.port().now() - line.element().sinceNanos() >= waitNanos) {
      overdue.add(line.remove());
    }
    return overdue;
  }

  /** Ends the lane if no send waits. */
  private synchronized List<Waiting> takeNext(Lane lane) {
    ArrayDeque<Waiting> line = lanes.get(lane);
    var next = new ArrayList<Waiting>();
    int bytes = 0;
    int messages = 0;
    while (!line.isEmpty()) {
      bytes += line.element().run().bytes();
      messages += line.element().run().serialized().size();
      if (!next.isEmpty()
          && (next.get(0).goesAlone() || bytes > MAX_BYTES || messages > MAX_MESSAGES)) {
        break;
      }
      next.add(line.remove());
    }
    if (next.isEmpty()) {
      lanes.remove(lane);
    }
    return next;
  }
}
