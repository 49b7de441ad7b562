package io.keelmq.broker.replica.jraft;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.core.State;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Handles leaders' entries and heartbeats one at a time, and those of a connection in their order.
 *
 * <p>The connection's thread serves all groups, and must not block. It handles a small request that
 * only continues the log, if the node is free: JRaft just queues it for the log thread
 * (NodeImpl.handleAppendEntriesRequest, seen in 1.4.1). Any other request may write a term or
 * truncate the log, and goes to the group's own thread. Thread-safe.
 */
final class AppendQueue {

  /** JRaft copies the entries. */
  private static final int SMALL_BYTES = 64 << 10;

  /** Far fewer entries than fill the queue of JRaft's apply thread, at which a commit waits. */
  private static final int MAX_UNAPPLIED = 1_024;

  private final Executor thread;

  /** Owned while a task runs. */
  private final Lock running = new ReentrantLock();

  /** The tasks that the group's thread has not finished. */
  private final AtomicInteger queued = new AtomicInteger();

  /** Null until the node is initialized. */
  private volatile Node node;

  AppendQueue(Executor thread) {
    this.thread = thread;
  }

  void belongTo(Node initialized) {
    node = initialized;
  }

  /** Runs the handler of a request on this thread, or like {@link #enqueue}. */
  void handle(AppendEntriesRequest request, Runnable handler) {
    if (node != null
        && request.getData().size() < SMALL_BYTES
        && queued.get() == 0
        && running.tryLock()) {
      try {
        if (tryHere(request, handler)) {
          return;
        }
      } finally {
        running.unlock();
      }
    }
    enqueue(handler);
  }

  /**
   * Runs a task on the group's thread.
   *
   * @throws RejectedExecutionException if its queue is full, or it has stopped
   */
  void enqueue(Runnable task) {
    queued.incrementAndGet();
    try {
      thread.execute(() -> run(task));
    } catch (RejectedExecutionException e) {
      queued.decrementAndGet();
      throw e;
    }
  }

  private boolean tryHere(AppendEntriesRequest request, Runnable handler) {
    Lock lock = JRaftInternals.writeLock(node);
    if (!lock.tryLock()) {
      return false;
    }
    try {
      boolean continues = continuesLog(request);
      if (continues) {
        handler.run();
      }
      return continues;
    } finally {
      lock.unlock();
    }
  }

  private boolean continuesLog(AppendEntriesRequest request) {
    PeerId leader = node.getLeaderId();
    return node.getNodeState() == State.STATE_FOLLOWER
        && request.getTerm() == JRaftInternals.term(node)
        && leader != null
        && request.getServerId().equals(leader.toString())
        && request.getPrevLogIndex() == JRaftInternals.log(node).getLastLogIndex()
        && request.getPrevLogIndex() - node.getLastAppliedLogIndex() < MAX_UNAPPLIED;
  }

  private void run(Runnable task) {
    running.lock();
    try {
      task.run();
    } finally {
      running.unlock();
      queued.decrementAndGet();
    }
  }
}
