package io.keelmq.broker.serve.publish;

import com.google.common.collect.Lists;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.common.Observers;
import io.keelmq.common.StatusDetails;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the sends of one connection in their order. Each queue has a lane, and a lane has sends in
 * only one call at a time, so that no forwarding, election or move can reorder them. The sends that
 * arrive during a call share the next one.
 *
 * <p>That call is usually a batch of the {@link BrokerProducer}. A lane makes a call of its own,
 * with message ids, if its sends have ids or compressed bodies, or if its queue moves.
 *
 * <p>Thread-safe: its lock guards the waiting sends. The port limits their number and their bytes.
 */
public final class SendLanes {

  private static final Logger LOG = LoggerFactory.getLogger(SendLanes.class);

  /** The most that a lane puts into one call, unless a single send is larger. */
  static final int MAX_BYTES = 1 << 20;

  static final int MAX_MESSAGES = 512;

  /** With whom a send may share its call. A refusal moves it to the next constant. */
  private enum Company {
    ALL_LANES,
    OWN_LANE,
    NONE
  }

  /** A send without a result. */
  static final class Waiting {
    final CompletableFuture<SendResponse> stored = new CompletableFuture<>();
    private final long sinceNanos;
    private SendRun run;
    private Company company;

    private Waiting(SendRun run, long sinceNanos) {
      this.run = run;
      this.sinceNanos = sinceNanos;
      boolean fitsBatch =
          !run.hasClientId()
              && run.compressed().isEmpty()
              && run.bytes() <= MAX_BYTES
              && run.count() <= MAX_MESSAGES;
      this.company = fitsBatch ? Company.ALL_LANES : Company.OWN_LANE;
    }

    SendRun run() {
      return run;
    }
  }

  private record Key(String topic, int position) {}

  private final BrokerProducers producers;
  private final Executor loop;

  /** Has a lane only while sends wait in it, or its call is in flight. */
  private final Map<Key, Lane> lanes = new HashMap<>();

  /**
   * @param loop the connection's event loop. Calls start in a task of it, so after all frames that
   *     the socket had ready
   */
  public SendLanes(BrokerProducers producers, Executor loop) {
    this.producers = producers;
    this.loop = loop;
  }

  /**
   * @param run has a client id only if a repeat by the client must be recognized
   * @param position the queue's index among the topic's heads
   * @return completes on the loop
   */
  public CompletableFuture<SendResponse> store(SendRun run, TopicLayout layout, int position) {
    var send = new Waiting(run, producers.port().now());
    var key = new Key(layout.topic(), position);
    Lane lane;
    boolean wasIdle;
    synchronized (this) {
      // A half message gets its offset at its commit, so it waits for no other send.
      boolean hasOrder = !run.request().getHalf();
      lane = hasOrder ? lanes.get(key) : null;
      wasIdle = lane == null;
      if (wasIdle) {
        lane = new Lane(key);
        if (hasOrder) {
          lanes.put(key, lane);
        }
      }
      lane.layout = layout;
      lane.line.add(send);
    }
    if (wasIdle) {
      lane.proceed();
    }
    return send.stored;
  }

  /** Whether no leader can store anything at the moment, so that a smaller call would fail too. */
  static boolean isOutage(Throwable failure) {
    return switch (codeOf(failure)) {
      case NO_LEADER, SHUTTING_DOWN, NOT_INITIALIZED, WARMING_UP, DISK_FULL, OUTCOME_UNKNOWN ->
          true;
      default -> false;
    };
  }

  private static Code codeOf(Throwable failure) {
    return StatusDetails.fromThrowable(failure).getCode();
  }

  /** The sends to one queue. After each call that has taken sends, {@link #proceed} follows. */
  final class Lane {
    private final Key key;
    private final ArrayDeque<Waiting> line = new ArrayDeque<>(2);

    /** The layout that the newest send has found. */
    private volatile TopicLayout layout;

    private Lane(Key key) {
      this.key = key;
    }

    String topic() {
      return key.topic();
    }

    Executor loop() {
      return loop;
    }

    /** Finds a call for the first waiting send, or ends the lane if there is none. */
    void proceed() {
      boolean joinsBatch;
      synchronized (SendLanes.this) {
        if (line.isEmpty()) {
          lanes.remove(key, this);
          return;
        }
        joinsBatch = line.element().company == Company.ALL_LANES;
      }
      if (!joinsBatch || !offerToProducer()) {
        BrokerProducer.onLoop(loop, this::call);
      }
    }

    private boolean offerToProducer() {
      try {
        return producers.offer(this, layout, key.position());
      } catch (RuntimeException e) {
        // The lane must not stay without a call, which can still be forwarded or report the error.
        LOG.debug("the rows of a replica cannot be read", e);
        return false;
      }
    }

    /** Removes the sends for a batch. There is at least one. */
    List<Waiting> takeForBatch() {
      return take(Company.ALL_LANES);
    }

    private List<Waiting> take(Company call) {
      var next = new ArrayList<Waiting>();
      int bytes = 0;
      int messages = 0;
      synchronized (SendLanes.this) {
        for (Waiting send : line) {
          bytes += send.run.bytes();
          messages += send.run.count();
          boolean fits =
              send.company.compareTo(call) <= 0 && bytes <= MAX_BYTES && messages <= MAX_MESSAGES;
          if (!next.isEmpty() && (!fits || next.get(0).company == Company.NONE)) {
            break;
          }
          next.add(send);
        }
        next.forEach(taken -> line.remove());
      }
      return next;
    }

    /** Makes a call of this lane alone, which follows the queue to another broker group. */
    private void call() {
      List<Waiting> sends = take(Company.OWN_LANE);
      for (Waiting send : sends) {
        send.run = send.run.hasClientId() ? send.run : send.run.from(producers.newClientId());
      }
      TopicLayout known = layout;
      ServerContext here = producers.ownerOrFirst(known, key.position());
      OwnerSend.startAt(
          here,
          runOf(sends),
          known,
          key.position(),
          Observers.of(
              response -> BrokerProducer.onLoop(loop, () -> stored(sends, response)),
              failure -> BrokerProducer.onLoop(loop, () -> failed(sends, failure))));
    }

    private static SendRun runOf(List<Waiting> sends) {
      SendRun first = sends.get(0).run;
      if (sends.size() == 1) {
        return first;
      }
      List<SendRun> others = sends.stream().skip(1).map(Waiting::run).toList();
      // One run costs less than several, and only the first one's id is stored.
      return first.isPlain() && others.stream().allMatch(SendRun::isPlain)
          ? first.joinedWith(others)
          : first.followedBy(others);
    }

    private void stored(List<Waiting> sends, SendResponse response) {
      long offset = response.getOffset();
      sends.get(0).stored.complete(response);
      for (int i = 1; i < sends.size(); i++) {
        offset += sends.get(i - 1).run.count();
        sends
            .get(i)
            .stored
            .complete(
                response.getLaterCount() > 0
                    ? response.getLater(i - 1)
                    : response.toBuilder().setOffset(offset).build());
      }
      proceed();
    }

    private void failed(List<Waiting> sends, Throwable failure) {
      // This call has followed the queue for as long as it may.
      if (isOutage(failure) || codeOf(failure) == Code.QUEUE_MOVED) {
        failWithOverdue(sends, failure);
      } else {
        repeatOrFail(sends, failure, sends.size() > 1, Company.NONE);
      }
    }

    /**
     * Called on the loop when a batch has failed.
     *
     * @param sends those that this lane had in it; empty if it has waited for the next batch
     */
    void batchFailed(List<Waiting> sends, Throwable failure) {
      if (isOutage(failure)) {
        failWithOverdue(sends, failure);
      } else {
        repeatOrFail(sends, failure, true, Company.OWN_LANE);
      }
    }

    /**
     * A refusal may concern only one of the sends that have shared a call, so they are repeated in
     * less company. If the call may have stored them, that would store them twice.
     */
    private void repeatOrFail(
        List<Waiting> sends, Throwable failure, boolean wasShared, Company next) {
      if (wasShared && codeOf(failure) != Code.INTERNAL) {
        synchronized (SendLanes.this) {
          for (Waiting send : Lists.reverse(sends)) {
            send.company = next;
            line.addFirst(send);
          }
        }
      } else {
        sends.forEach(send -> send.stored.completeExceptionally(failure));
      }
      proceed();
    }

    /** Also fails the sends that have waited for a leader for as long as a call does. */
    private void failWithOverdue(List<Waiting> sends, Throwable failure) {
      var failed = new ArrayList<>(sends);
      long waitNanos = producers.port().timing().leaderWait().toNanos();
      synchronized (SendLanes.this) {
        while (!line.isEmpty() && producers.port().now() - line.element().sinceNanos >= waitNanos) {
          failed.add(line.remove());
        }
      }
      failed.forEach(send -> send.stored.completeExceptionally(failure));
      proceed();
    }
  }
}
