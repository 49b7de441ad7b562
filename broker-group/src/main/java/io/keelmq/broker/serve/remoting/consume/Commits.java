package io.keelmq.broker.serve.remoting.consume;

import io.keelmq.remoting.RemotingException;
import io.keelmq.remoting.ResponseCode;
import io.keelmq.v1.log.SetOffsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.ObjLongConsumer;

/**
 * Collects the commits of this broker's consumers, so that many of them cost one command. The
 * commands for the same queues are made one after the other, so a later commit stays the later one.
 *
 * <p>Thread-safe: the lock guards the maps and the batches in them. No call is made under it.
 */
final class Commits {

  static final int MAX_PARTS = 65_536;

  /** Each attempt waits through an election. After the last one, clients commit again. */
  static final int MAX_ATTEMPTS = 3;

  /** The queues whose commits go into one command. */
  record Part(String group, String topic, String brokerGroup) {}

  /** Replicates commits. It does not throw. */
  @FunctionalInterface
  interface Store {
    CompletableFuture<Void> commit(String group, String topic, List<SetOffsets.Commit> commits);
  }

  private static final class Batch {
    final Map<Integer, SetOffsets.Commit> byQueue = new TreeMap<>();
    final CompletableFuture<Void> stored = new CompletableFuture<>();
    long shortestDelayMillis = Long.MAX_VALUE;
    boolean due;
  }

  private final Store store;

  /** Runs a task after a number of milliseconds. */
  private final ObjLongConsumer<Runnable> timer;

  private final Map<Part, Batch> collecting = new HashMap<>();
  private final Map<Part, Batch> running = new HashMap<>();

  Commits(Store store, ObjLongConsumer<Runnable> timer) {
    this.store = store;
    this.timer = timer;
  }

  /**
   * @param delayMillis how long the commit may wait for others
   * @return completes when it, or a later commit of its queue, is stored
   */
  CompletableFuture<Void> add(Part part, SetOffsets.Commit commit, long delayMillis) {
    Batch batch;
    synchronized (this) {
      if (collecting.size() >= MAX_PARTS && !collecting.containsKey(part)) {
        return CompletableFuture.failedFuture(
            new RemotingException(ResponseCode.BUSY, "too many commits are waiting: try again"));
      }
      batch = collecting.computeIfAbsent(part, first -> new Batch());
      batch.byQueue.put(commit.getQueue(), commit);
    }
    hasten(part, delayMillis);
    return batch.stored;
  }

  /** Lets what was added so far wait for at most this long. */
  void hasten(Part part, long delayMillis) {
    Batch batch;
    synchronized (this) {
      batch = collecting.get(part);
      if (batch == null || batch.shortestDelayMillis <= delayMillis) {
        return;
      }
      batch.shortestDelayMillis = delayMillis;
    }
    if (delayMillis == 0) {
      due(part, batch);
    } else {
      timer.accept(() -> due(part, batch), delayMillis);
    }
  }

  /** Whether commits are on their way. */
  synchronized boolean has(Part part) {
    return collecting.containsKey(part) || running.containsKey(part);
  }

  /** Stores what was added so far at once. The result says when that has ended, and never fails. */
  CompletableFuture<Void> flush(Part part) {
    Batch last;
    synchronized (this) {
      last = collecting.getOrDefault(part, running.get(part));
    }
    if (last == null) {
      return CompletableFuture.completedFuture(null);
    }
    due(part, last);
    return last.stored.exceptionally(failure -> null);
  }

  CompletableFuture<Void> flushAll() {
    var parts = new HashSet<Part>();
    synchronized (this) {
      parts.addAll(collecting.keySet());
      parts.addAll(running.keySet());
    }
    return CompletableFuture.allOf(
        parts.stream().map(this::flush).toArray(CompletableFuture<?>[]::new));
  }

  private void due(Part part, Batch batch) {
    synchronized (this) {
      batch.due = true;
    }
    startNext(part);
  }

  private void startNext(Part part) {
    Batch batch;
    synchronized (this) {
      batch = collecting.get(part);
      if (batch == null || !batch.due || running.containsKey(part)) {
        return;
      }
      running.put(part, collecting.remove(part));
    }
    attempt(part, batch, 1);
  }

  private void attempt(Part part, Batch batch, int number) {
    var _ =
        store
            .commit(part.group(), part.topic(), List.copyOf(batch.byQueue.values()))
            .whenComplete((stored, failure) -> {
              if (failure != null && number < MAX_ATTEMPTS && Failures.mayPass(failure)) {
                attempt(part, batch, number + 1);
                return;
              }
              synchronized (this) {
                running.remove(part);
              }
              if (failure == null) {
                batch.stored.complete(null);
              } else {
                batch.stored.completeExceptionally(failure);
              }
              startNext(part);
            });
  }
}
