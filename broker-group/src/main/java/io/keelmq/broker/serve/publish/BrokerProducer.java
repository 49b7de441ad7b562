package io.keelmq.broker.serve.publish;

import io.grpc.Context;
import io.keelmq.broker.serve.publish.SendLanes.Lane;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.common.Observers;
import io.keelmq.v1.BatchReceipt;
import io.keelmq.v1.BatchSendsGrpc;
import io.keelmq.v1.OpenProducer;
import io.keelmq.v1.SequencedBatch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A broker as a producer for one broker group. It puts the sends of all its connections into
 * batches. The state machine recognizes a repeated batch by its sequence number, so it stores only
 * the message ids that senders or topics ask for.
 *
 * <p>A lane is in one batch at a time, so batches need no order among each other. Each batch in
 * flight therefore has a producer id of its own, and its refusal does not affect the others.
 *
 * <p>Thread-safe: its lock guards the fields. A thread that has it may take the lock of a lane.
 */
final class BrokerProducer {

  private static final Logger LOG = LoggerFactory.getLogger(BrokerProducer.class);

  /** Messages in flight at which a batch that is not full waits. */
  private static final int FEW_MESSAGES = 3;

  /** After a batch with this many sends, the next one waits for their senders. */
  private static final int MANY_SENDS = 4;

  /** The longest wait for them. */
  private static final long PAUSE_MILLIS = 3;

  /** Batches in flight at which all wait. */
  private static final int FULL_WINDOW = 8;

  private record Ready(Lane lane, int queue) {}

  /** A producer id, with the number of its last batch. */
  private record Identity(OpenProducer producer, long sequence) {

    Identity next() {
      return new Identity(producer, sequence + 1);
    }

    /** A copy of a failed batch may still arrive, so no other batch may get its number. */
    Identity inNewEpoch() {
      return new Identity(producer.toBuilder().setEpoch(producer.getEpoch() + 1).build(), 0);
    }
  }

  private record Call(ServerContext group, Identity identity, LaneBatch batch) {}

  private final Supplier<String> newIds;
  private final ArrayDeque<Ready> ready = new ArrayDeque<>();
  private final ArrayDeque<Identity> unused = new ArrayDeque<>();
  private ServerContext group;
  private boolean isStartQueued;
  private int batchesInFlight;
  private int fullBatchesInFlight;
  private int messagesInFlight;

  /** Positive while batches wait for new sends. Read without the lock. */
  private final AtomicInteger awaitedSends = new AtomicInteger();

  private Future<?> endOfPause = CompletableFuture.completedFuture(null);

  BrokerProducer(Supplier<String> newIds) {
    this.newIds = newIds;
  }

  /** Runs a task on an event loop, unless the port has closed and no client waits for it. */
  static void onLoop(Executor loop, Runnable task) {
    try {
      loop.execute(task);
    } catch (RejectedExecutionException e) {
      LOG.debug("sends are dropped after the stop", e);
    }
  }

  /** Adds a lane to the next batch, which takes all sends that the lane has by then. */
  void add(ServerContext owner, Lane lane, int queue) {
    lane.uses(this);
    synchronized (this) {
      group = owner;
      ready.add(new Ready(lane, queue));
      if (isStartQueued || !mayStart()) {
        return;
      }
      isStartQueued = true;
    }
    onLoop(lane.loop(), this::startBatches);
  }

  /** Called for each new send of a lane that uses this producer. */
  void sendArrived(Lane lane) {
    if (awaitedSends.get() > 0 && awaitedSends.decrementAndGet() == 0) {
      synchronized (this) {
        if (awaitedSends.get() <= 0) {
          endOfPause.cancel(false);
        }
      }
      onLoop(lane.loop(), this::startBatches);
    }
  }

  /**
   * An entry costs the same whatever its size, so under load the next batch grows until the
   * previous one has ended. At low rates, no send waits for the disk write of another.
   */
  private boolean mayStart() {
    return !ready.isEmpty()
        && (fullBatchesInFlight > 0
            ? batchesInFlight < FULL_WINDOW
            : messagesInFlight < FEW_MESSAGES && awaitedSends.get() <= 0);
  }

  private void startBatches() {
    takeCalls().forEach(this::start);
  }

  private synchronized List<Call> takeCalls() {
    isStartQueued = false;
    var calls = new ArrayList<Call>(1);
    while (mayStart()) {
      var batch = new LaneBatch();
      while (!ready.isEmpty() && !batch.isFull()) {
        Ready next = ready.remove();
        batch.add(next.lane(), next.queue());
      }
      count(batch, 1);
      Identity identity =
          unused.isEmpty()
              ? new Identity(
                  OpenProducer.newBuilder().setProducerId("broker/" + newIds.get()).build(), 0)
              : unused.pop();
      calls.add(new Call(group, identity.next(), batch));
    }
    return calls;
  }

  private void count(LaneBatch batch, int sign) {
    batchesInFlight += sign;
    fullBatchesInFlight += batch.isFull() ? sign : 0;
    messagesInFlight += sign * batch.messages();
  }

  private void start(Call call) {
    SequencedBatch request =
        call.batch().encode(call.identity().producer(), call.identity().sequence());
    // The thread may be in the context of an earlier call whose response it has handled.
    Context.ROOT.run(() ->
        OwnerSend.call(
            call.group(),
            call.group().newWaitBudget(Context.ROOT),
            BatchSendsGrpc.getSendSequencedMethod(),
            request,
            new BatchCall(call.group(), request, call.batch().hasOnlyIds()),
            Observers.of(receipt -> stored(call, receipt), failure -> failed(call, failure))));
  }

  private void stored(Call call, BatchReceipt receipt) {
    pauseAfter(call);
    // First, so that the next batch has all lanes that have waited.
    call.batch().stored(receipt);
    ended(call, call.identity());
  }

  /**
   * Most senders send again as soon as they have their receipts. Without a pause, the first few of
   * them would make an entry, and the others would have to wait for its end.
   */
  private synchronized void pauseAfter(Call call) {
    if (call.batch().sends() < MANY_SENDS || fullBatchesInFlight > 0) {
      return;
    }
    endOfPause.cancel(false);
    // First, because the timer may end the pause at once.
    awaitedSends.set(call.batch().sends() * 3 / 4);
    try {
      endOfPause =
          call.group().timer().schedule(this::endPause, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException stopped) {
      awaitedSends.set(0);
    }
  }

  private void endPause() {
    awaitedSends.set(0);
    startBatches();
  }

  private void failed(Call call, Throwable failure) {
    call.batch().failed(failure);
    if (SendLanes.isOutage(failure)) {
      for (Ready waiting : takeReady()) {
        onLoop(waiting.lane().loop(), () -> waiting.lane().batchFailed(List.of(), failure));
      }
    }
    ended(call, call.identity().inNewEpoch());
  }

  private synchronized List<Ready> takeReady() {
    var all = List.copyOf(ready);
    ready.clear();
    return all;
  }

  private void ended(Call call, Identity free) {
    synchronized (this) {
      count(call.batch(), -1);
      unused.push(free);
    }
    startBatches();
  }
}
