package io.keelmq.broker.serve.read;

import io.keelmq.broker.state.model.Effect;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Readers that have reached the end of a queue and wait for it to grow. A waiting reader costs one
 * map entry: no thread, no timer.
 *
 * <p>Thread-safe. Readers are woken on the replica's listener thread, which must not block.
 */
public final class ParkedReads {

  /** A queue of an existing topic. Topic ids are never reused. */
  record Key(long topicId, int queue) {}

  /** Woken at most once each time it is parked. Must return quickly. */
  interface Waiter {
    void wake();
  }

  private final ConcurrentHashMap<Key, Set<Waiter>> waiters = new ConcurrentHashMap<>();
  private final Set<Runnable> topicWatchers = Collections.synchronizedSet(new LinkedHashSet<>());

  /**
   * Parks a reader. The queue may have grown just before: the caller must check again afterwards,
   * and {@link #unpark} if it has.
   */
  void park(Key key, Waiter waiter) {
    waiters.compute(
        key,
        (same, parked) -> {
          Set<Waiter> all = parked == null ? new LinkedHashSet<>() : parked;
          all.add(waiter);
          return all;
        });
  }

  /** Returns true if the reader was still parked. It will not be woken then. */
  boolean unpark(Key key, Waiter waiter) {
    boolean[] was = new boolean[1];
    waiters.computeIfPresent(
        key,
        (same, parked) -> {
          was[0] = parked.remove(waiter);
          return parked.isEmpty() ? null : parked;
        });
    return was[0];
  }

  /** Adds a watcher that runs whenever topics are created, altered or deleted. */
  void watchTopics(Runnable watcher) {
    topicWatchers.add(watcher);
  }

  void unwatchTopics(Runnable watcher) {
    topicWatchers.remove(watcher);
  }

  /** Called on the replica's listener thread, after the rows can be read. */
  public void applied(List<Effect> effects) {
    for (Effect effect : effects) {
      if (effect instanceof Effect.QueueGrew grew) {
        Set<Waiter> parked = waiters.remove(new Key(grew.topicId(), grew.queue()));
        if (parked != null) {
          parked.forEach(Waiter::wake);
        }
      } else if (effect instanceof Effect.TopicsChanged || effect instanceof Effect.OffsetsReset) {
        new ArrayList<>(topicWatchers).forEach(Runnable::run);
      } else if (effect instanceof Effect.StateReplaced) {
        wakeAll();
      }
    }
  }

  private void wakeAll() {
    for (Key key : List.copyOf(waiters.keySet())) {
      Set<Waiter> parked = waiters.remove(key);
      if (parked != null) {
        parked.forEach(Waiter::wake);
      }
    }
  }
}
