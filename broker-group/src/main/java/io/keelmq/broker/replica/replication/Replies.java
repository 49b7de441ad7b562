package io.keelmq.broker.replica.replication;

import io.keelmq.server.Scheduler;
import java.util.ArrayDeque;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies callers and listeners, one at a time and in log order. It has a thread, but after a
 * small round the apply thread does the work itself.
 *
 * <p>The callers of this class limit its queue: answers to proposals by the bytes in flight,
 * answers to read points by their number, and batches of effects by {@link #MAX_BATCHES}, at which
 * the apply thread waits. So a listener must be fast and never wait for the network.
 */
public final class Replies {

  private static final Logger LOG = LoggerFactory.getLogger(Replies.class);

  static final int MAX_BATCHES = 1_024;
  private static final long CLOSE_SECONDS = 5;

  private final Semaphore batches = new Semaphore(MAX_BATCHES);
  private final ExecutorService thread;

  // Guarded by this object. While the queue is not empty, one thread is running it.
  private final ArrayDeque<Runnable> queue = new ArrayDeque<>();
  private boolean running;

  public Replies(String name, Scheduler scheduler) {
    this.thread = scheduler.pool("raft-replies-" + name, 1, Integer.MAX_VALUE);
  }

  /** Queues an answer whose number is limited elsewhere. */
  public void dispatch(Runnable answer) {
    if (add(answer)) {
      runOnThread();
    }
  }

  /** Returns true if the caller has to get the queue run. */
  private synchronized boolean add(Runnable answer) {
    if (thread.isShutdown()) {
      return false;
    }
    queue.add(answer);
    return begin();
  }

  private synchronized boolean begin() {
    boolean wasIdle = !running;
    running = true;
    return wasIdle;
  }

  /** Runs the answers that {@code queuing} queues on this thread, unless earlier ones wait. */
  void dispatchHere(Runnable queuing) {
    boolean isFirst = begin();
    try {
      queuing.run();
    } finally {
      if (isFirst) {
        runOrQueue(waiting());
      }
    }
  }

  /**
   * Queues the effects of one commit of the apply loop; waits while too many batches are queued.
   */
  void dispatchBatch(Runnable batch) throws InterruptedException {
    batches.acquire();
    dispatch(() -> {
      try {
        run(batch);
      } finally {
        batches.release();
      }
    });
  }

  /** The number of queued answers. */
  public synchronized int waiting() {
    return queue.size();
  }

  private void runOnThread() {
    try {
      thread.execute(() -> runOrQueue(Integer.MAX_VALUE));
    } catch (RejectedExecutionException e) {
      LOG.debug("answers after the stop are dropped", e);
    }
  }

  /** The reply thread gets the remaining answers, also after an Error. */
  private void runOrQueue(int most) {
    boolean more = true;
    try {
      more = run(most);
    } finally {
      if (more) {
        runOnThread();
      }
    }
  }

  /** Returns true if more answers wait, which the caller has to get run. */
  private boolean run(int most) {
    for (int done = 0; ; done++) {
      Runnable next;
      synchronized (this) {
        running = !queue.isEmpty();
        if (!running || done == most) {
          return running;
        }
        next = queue.remove();
      }
      run(next);
    }
  }

  private static void run(Runnable answer) {
    try {
      answer.run();
    } catch (RuntimeException e) {
      // One failing listener must not keep the others from being notified.
      LOG.error("a callback failed", e);
    }
  }

  /** Delivers the queued answers, within a time limit; later ones are dropped. */
  public void stop() throws InterruptedException {
    thread.shutdown();
    if (!thread.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) {
      LOG.warn("callbacks still run after {} s, dropped={}", CLOSE_SECONDS, waiting());
      synchronized (this) {
        queue.clear();
      }
      thread.shutdownNow();
    }
  }
}
