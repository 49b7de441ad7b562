package io.keelmq.broker.serve.remoting.send;

import com.google.common.collect.Lists;
import io.keelmq.broker.serve.publish.SendRun;
import io.keelmq.broker.serve.remoting.RemotingContext;
import io.keelmq.broker.serve.remoting.RemotingErrors;
import io.keelmq.broker.serve.remoting.send.SendOrder.Lane;
import io.keelmq.broker.serve.remoting.send.SharedCalls.Part;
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
 * Calls start in a task of the loop, so after all frames that the socket had ready.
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

    void end(SendResponse response, Throwable failure) {
      if (failure == null) {
        stored.complete(response);
      } else {
        stored.completeExceptionally(failure);
      }
    }
  }

  private final RemotingContext context;
  private final Executor loop;
  private final SharedCalls calls;

  /** Has a lane only while it is ready, or its call is in flight. */
  private final Map<Lane, ArrayDeque<Waiting>> lanes = new HashMap<>();

  /** The lanes that have sends and no call. While there is one, a task is queued to start them. */
  private final List<Lane> ready = new ArrayList<>();

  QueueCalls(RemotingContext context, Executor loop) {
    this.context = context;
    this.loop = loop;
    this.calls = new SharedCalls(context, loop);
  }

  /**
   * @param position among the heads
   */
  CompletableFuture<SendResponse> store(SendRun run, TopicLayout layout, int position) {
    var lane = new Lane(layout.topic(), position);
    var send = new Waiting(run, layout, context.port().now(), false, new CompletableFuture<>());
    if (run.request().getHalf()) {
      // Its commit gives it an offset, so it has no order yet.
      calls.startAlone(new Part(run, layout, position, send::end));
    } else if (add(lane, send)) {
      loop.execute(this::startReady);
    }
    return send.stored();
  }

  /** Returns whether the lane has become the first one that is ready. */
  private synchronized boolean add(Lane lane, Waiting send) {
    ArrayDeque<Waiting> line = lanes.get(lane);
    boolean isNew = line == null;
    if (isNew) {
      line = new ArrayDeque<>();
      lanes.put(lane, line);
      ready.add(lane);
    }
    line.add(send);
    return isNew && ready.size() == 1;
  }

  private void startReady() {
    calls.start(takeReady());
  }

  private synchronized List<Part> takeReady() {
    var parts = new ArrayList<Part>(ready.size());
    for (Lane lane : ready) {
      List<Waiting> sends = takeNext(lanes.get(lane));
      parts.add(
          new Part(
              runOf(sends),
              sends.get(sends.size() - 1).layout(),
              lane.position(),
              (response, failure) -> ended(lane, sends, response, failure)));
    }
    ready.clear();
    return parts;
  }

  private static SendRun runOf(List<Waiting> sends) {
    SendRun first = sends.get(0).run();
    if (sends.size() == 1) {
      return first;
    }
    boolean arePlain = first.isPlain();
    var others = new ArrayList<SendRun>(sends.size() - 1);
    for (Waiting send : sends.subList(1, sends.size())) {
      arePlain &= send.run().isPlain();
      others.add(send.run());
    }
    // A batch costs less, and leaders below feature level 6 take it too.
    return arePlain ? first.joinedWith(others) : first.followedBy(others);
  }

  private void ended(Lane lane, List<Waiting> sends, SendResponse response, Throwable failure) {
    if (failure == null) {
      answer(sends, response);
    } else {
      fail(lane, sends, failure);
    }
    if (resume(lane)) {
      loop.execute(this::startReady);
    }
  }

  /** Ends the lane if no send waits. Returns whether it has become the first one that is ready. */
  private synchronized boolean resume(Lane lane) {
    if (lanes.get(lane).isEmpty()) {
      lanes.remove(lane);
      return false;
    }
    ready.add(lane);
    return ready.size() == 1;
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
    if (!isOutage && !SharedCalls.mayBeStored(failure) && sends.size() > 1) {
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

  private static List<Waiting> takeNext(ArrayDeque<Waiting> line) {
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
    return next;
  }
}
