package io.keelmq.broker.serve.remoting.consume;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;

/**
 * Limits the reads of one kind that are under way for one broker group.
 *
 * <p>Thread-safe: the lock guards both fields, and no future is completed under it. Each waiting
 * read is an open request, and their number is limited.
 */
final class ReadPermits {

  private final Queue<CompletableFuture<Void>> waiting = new ArrayDeque<>();
  private int free;

  ReadPermits(int permits) {
    this.free = permits;
  }

  /** Completes when it is the caller's turn, which then must call {@link #release} once. */
  synchronized CompletableFuture<Void> take() {
    if (free > 0) {
      free--;
      return CompletableFuture.completedFuture(null);
    }
    var permit = new CompletableFuture<Void>();
    waiting.add(permit);
    return permit;
  }

  void release() {
    CompletableFuture<Void> next;
    synchronized (this) {
      next = waiting.poll();
      if (next == null) {
        free++;
        return;
      }
    }
    next.complete(null);
  }
}
