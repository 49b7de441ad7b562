package io.keelmq.client.consume;

import io.keelmq.client.ClientClosed;
import io.keelmq.client.KeelException;
import io.keelmq.client.Unavailable;
import io.keelmq.client.route.Failures;
import io.keelmq.v1.Code;
import io.keelmq.v1.SettlementKind;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Messages that wait until the application receives them. Thread-safe by its monitor; no outside
 * calls are made under it.
 */
final class PullInbox implements Inbox {

  private final LongSupplier nanos;
  private final LeaseClock clock;
  private final ArrayDeque<LeasedMessage> waiting = new ArrayDeque<>();
  private volatile boolean fifo;

  /** Sessions with an open stream. */
  private final Set<ConsumeSession> connected = new HashSet<>();

  private boolean stopped;
  private KeelException failure;

  PullInbox(LongSupplier nanos, LeaseClock clock) {
    this.nanos = nanos;
    this.clock = clock;
  }

  /**
   * @param complaint queried if the time expires without a stream
   */
  List<LeasedMessage> receive(int max, Duration wait, Supplier<Optional<Unavailable>> complaint) {
    long deadline = nanos.getAsLong() + wait.toNanos();
    while (true) {
      var taken = new ArrayList<LeasedMessage>();
      boolean timeIsOver = false;
      boolean online;
      synchronized (this) {
        if (failure != null) {
          throw Failures.rethrown(failure);
        }
        if (stopped) {
          throw new ClientClosed(Code.SHUTTING_DOWN, "the consumer is closed");
        }
        online = !connected.isEmpty();
        take(max, taken);
        if (taken.isEmpty()) {
          long left = deadline - nanos.getAsLong();
          timeIsOver = left <= 0;
          if (!timeIsOver && !await(left)) {
            return List.of();
          }
        }
      }
      taken.removeIf(message -> !isOurs(message));
      if (!taken.isEmpty()) {
        return taken;
      }
      if (timeIsOver) {
        if (!online) {
          complaint
              .get()
              .ifPresent(failing -> {
                throw failing;
              });
        }
        return List.of();
      }
    }
  }

  private void take(int max, List<LeasedMessage> taken) {
    Iterator<LeasedMessage> all = waiting.iterator();
    while (taken.size() < max && all.hasNext()) {
      LeasedMessage message = all.next();
      if (connected.contains(message.session())) {
        taken.add(message);
        all.remove();
      }
    }
  }

  @Override
  public synchronized void put(List<LeasedMessage> messages) {
    if (!stopped) {
      waiting.addAll(messages);
      notifyAll();
    }
  }

  @Override
  public synchronized void connected(ConsumeSession session, boolean fifo) {
    this.fifo = fifo;
    connected.add(session);
    notifyAll();
  }

  @Override
  public synchronized void disconnected(ConsumeSession session) {
    connected.remove(session);
    notifyAll();
  }

  @Override
  public synchronized void stop() {
    stopped = true;
    waiting.clear();
    notifyAll();
  }

  @Override
  public synchronized void fail(KeelException why) {
    if (failure == null && !stopped) {
      failure = why;
    }
    waiting.clear();
    notifyAll();
  }

  /** Received messages are settled before closing, or released. */
  @Override
  public boolean awaitIdle(long waitNanos) {
    return true;
  }

  @Override
  public boolean isCurrent() {
    return false;
  }

  private boolean isOurs(LeasedMessage message) {
    if (message.gone().isPresent() || (fifo && message.isAfterReturned())) {
      return false;
    }
    if (!message.take()) {
      return false;
    }
    if (clock.isOver(message)) {
      message.settle(SettlementKind.RELEASE, 0);
      return false;
    }
    return true;
  }

  /** False if interrupted. */
  private boolean await(long waitNanos) {
    try {
      TimeUnit.NANOSECONDS.timedWait(this, Math.max(waitNanos, 1_000_000));
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
