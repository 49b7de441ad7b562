package io.keelmq.local.demo;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * What the consumers of the demo's group did with each message. Thread-safe: its lock guards the
 * counts; each consumer's reports arrive on their own thread.
 */
final class DemoTally {

  /** The last consumer of each message, by queue and offset. */
  private final Map<Long, Integer> takenBy = new HashMap<>();

  private final Set<Long> acked = new HashSet<>();
  private final Set<Long> doubted = new HashSet<>();
  private final Set<Integer> killed = new HashSet<>();
  private long againAfterKill;
  private long againOtherwise;
  private long againAfterAck;

  synchronized void took(int consumer, int queue, long offset) {
    long message = name(queue, offset);
    Integer before = takenBy.put(message, consumer);
    // The message is redelivered, so its acknowledgement was not stored.
    doubted.remove(message);
    if (before == null) {
      return;
    }
    if (acked.contains(message)) {
      againAfterAck++;
    } else if (killed.contains(before)) {
      againAfterKill++;
    } else {
      againOtherwise++;
    }
  }

  synchronized void acked(int queue, long offset) {
    acked.add(name(queue, offset));
  }

  /** The leader failed during the acknowledgement, so it is unknown whether it is stored. */
  synchronized void doubted(int queue, long offset) {
    doubted.add(name(queue, offset));
  }

  synchronized void killed(int consumer) {
    killed.add(consumer);
  }

  synchronized boolean hasKilled() {
    return !killed.isEmpty();
  }

  /** The number of messages that any consumer received. */
  synchronized long taken() {
    return takenBy.size();
  }

  synchronized long acked() {
    return acked.size();
  }

  /**
   * Messages whose consumer did not receive the acknowledgement's result, because it or the leader
   * was killed.
   */
  synchronized long ackedUntold() {
    return takenBy.entrySet().stream()
        .filter(each -> !acked.contains(each.getKey()))
        .filter(each -> killed.contains(each.getValue()) || doubted.contains(each.getKey()))
        .count();
  }

  /** Messages that a running consumer received and has not acknowledged. */
  synchronized long open() {
    return taken() - acked() - ackedUntold();
  }

  /** Redeliveries of messages whose previous consumer was killed. */
  synchronized long againAfterKill() {
    return againAfterKill;
  }

  /** Redeliveries for any other reason. */
  synchronized long againOtherwise() {
    return againOtherwise;
  }

  /** Redeliveries after a successful acknowledgement, which must not happen. */
  synchronized long againAfterAck() {
    return againAfterAck;
  }

  private static long name(int queue, long offset) {
    return (long) queue << 40 | offset;
  }
}
