package io.keelmq.broker.serve.rpc;

import io.grpc.Deadline;
import io.keelmq.broker.memory.MemoryBudget;
import io.keelmq.broker.memory.MemoryUse;
import io.keelmq.server.HostNames;
import io.keelmq.v1.Code;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * What all broker groups on a client port share: threads, the clock and limits. A stream of one
 * group may wait for memory that a stream of another group uses, so the limits are the same
 * objects. Thread-safe.
 */
public final class PortContext {

  private final ScheduledExecutorService timer;
  private final Executor calls;
  private final LongSupplier nanoClock;
  private final Deadline.Ticker callClock;
  private final MemoryBudget memory;
  private final InFlightBytes batches;
  private final InFlightBytes deliveries;
  private final UnreadBytes unread;
  private final Traffic traffic = new Traffic();
  private final KnownClients clients = new KnownClients();
  private final HostNames hostNames = new HostNames();
  private final Incidents incidents;
  private final QuietSenders quietSenders;
  private final AtomicInteger producers = new AtomicInteger();
  private final AtomicInteger readers = new AtomicInteger();
  private final AtomicInteger consumers = new AtomicInteger();
  private final Map<String, OptionalLong> deadBrokersSince = new ConcurrentHashMap<>();
  private volatile Duration slack = Duration.ZERO;
  private volatile Executor bodyReads;

  /**
   * @param timer one thread; its tasks must not block
   * @param calls bounded; may block on disk, never on another call
   * @param nanoClock monotonic
   */
  public PortContext(
      ScheduledExecutorService timer, Executor calls, LongSupplier nanoClock, MemoryBudget memory) {
    this(timer, calls, nanoClock, Deadline.getSystemTicker(), memory);
  }

  /**
   * @param callClock the clock by which the transport measures the deadlines of calls
   */
  public PortContext(
      ScheduledExecutorService timer,
      Executor calls,
      LongSupplier nanoClock,
      Deadline.Ticker callClock,
      MemoryBudget memory) {
    this.timer = timer;
    this.callClock = callClock;
    this.calls = calls;
    this.bodyReads = calls;
    this.nanoClock = nanoClock;
    this.memory = memory;
    this.incidents = new Incidents(nanoClock);
    this.quietSenders = new QuietSenders(nanoClock);
    this.batches = new InFlightBytes(memory.share(MemoryUse.BATCHES), new LongAdder());
    this.deliveries = new InFlightBytes(memory.share(MemoryUse.DELIVERIES), new LongAdder());
    this.unread =
        new UnreadBytes(this, new InFlightBytes(memory.share(MemoryUse.READS), new LongAdder()));
  }

  public ScheduledExecutorService timer() {
    return timer;
  }

  public Executor calls() {
    return calls;
  }

  /** For tasks that read bodies from disk; the call executor until another one is set. */
  public Executor bodyReads() {
    return bodyReads;
  }

  public void readBodiesOn(Executor executor) {
    bodyReads = executor;
  }

  public LongSupplier nanoClock() {
    return nanoClock;
  }

  public long now() {
    return nanoClock.getAsLong();
  }

  /** The deadline of a call to another broker, from now. */
  Deadline deadline(long duration, TimeUnit unit) {
    return Deadline.after(
        unit.toNanos(duration) + slack.toNanos(), TimeUnit.NANOSECONDS, callClock);
  }

  long deadlineSlackNanos() {
    return slack.toNanos();
  }

  /** For tests, in which a slow broker must not count as absent: extends each such deadline. */
  public void setDeadlineSlack(Duration slack) {
    this.slack = slack;
  }

  /** When the last of a group's voters fell silent whose machines seem dead; empty: none does. */
  public OptionalLong deadBrokerSince(String group) {
    return deadBrokersSince.getOrDefault(group, OptionalLong.empty());
  }

  public void setDeadBrokerSince(String group, OptionalLong nanos) {
    deadBrokersSince.put(group, nanos);
  }

  public Traffic traffic() {
    return traffic;
  }

  public KnownClients clients() {
    return clients;
  }

  public HostNames hostNames() {
    return hostNames;
  }

  public Incidents incidents() {
    return incidents;
  }

  public QuietSenders quietSenders() {
    return quietSenders;
  }

  public MemoryBudget memory() {
    return memory;
  }

  /** Batches of streaming producers without a receipt. */
  public InFlightBytes batches() {
    return batches;
  }

  /** Messages that consumers have not taken. */
  public InFlightBytes deliveries() {
    return deliveries;
  }

  /** Messages that readers have not taken. */
  public UnreadBytes unread() {
    return unread;
  }

  /** The number of open Publish streams. */
  public AtomicInteger producers() {
    return producers;
  }

  /** The number of open Read streams. */
  public AtomicInteger readers() {
    return readers;
  }

  /** The number of open Consume streams. */
  public AtomicInteger consumers() {
    return consumers;
  }

  /**
   * Runs a task on the call executor.
   *
   * @param full called instead, immediately, if the executor's queue is full
   */
  public void call(Runnable task, Consumer<RpcError> full) {
    try {
      calls.execute(task);
    } catch (RejectedExecutionException e) {
      full.accept(
          new RpcError(Code.TOO_MANY_REQUESTS, "too many calls are queued: try again shortly"));
    }
  }

  /**
   * Runs a task on the call executor after a delay, and after one more delay each time that the
   * executor's queue is full. Does nothing if the server is shutting down, which ends all calls.
   */
  public void callLater(Runnable task, long delayMillis) {
    try {
      timer.schedule(
          () -> call(task, full -> callLater(task, delayMillis)),
          delayMillis,
          TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      return;
    }
  }
}
