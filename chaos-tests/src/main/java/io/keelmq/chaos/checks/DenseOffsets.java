package io.keelmq.chaos.checks;

import java.util.Map;
import java.util.TreeMap;

/** The offsets of every queue are 0, 1, 2, .. on every replica, up to the same end. */
public final class DenseOffsets extends Check {

  private final Map<Integer, Long> ends = new TreeMap<>();
  private Map<Integer, Long> endsOfFirst;
  private String first;

  DenseOffsets() {
    super("offsets have no gaps, and end at the same offset on all replicas");
  }

  @Override
  void replicaBegins(String replica) {
    ends.clear();
  }

  @Override
  void stored(Stored message) {
    long expected = ends.getOrDefault(message.queue(), 0L);
    if (message.offset() != expected) {
      report(
          "replica %s queue %d: offset %d, expected %d"
              .formatted(message.replica(), message.queue(), message.offset(), expected));
    }
    ends.put(message.queue(), message.offset() + 1);
  }

  @Override
  void replicaEnds(String replica, SendBits present) {
    if (endsOfFirst == null) {
      first = replica;
      endsOfFirst = new TreeMap<>(ends);
    } else if (!endsOfFirst.equals(ends)) {
      report(
          "queues end at %s on replica %s and at %s on replica %s"
              .formatted(endsOfFirst, first, ends, replica));
    }
  }
}
