package io.keelmq.chaos.checks;

import java.util.ArrayList;
import java.util.List;

/**
 * A number for each offset of each queue, 0 where none was stored. The sends of producers are
 * numbered in the same way. Owned by one thread.
 */
final class OffsetLongs {

  private static final int CHUNK = 1 << 12;

  private final List<List<long[]>> queues = new ArrayList<>();

  void put(int queue, long offset, long value) {
    while (queues.size() <= queue) {
      queues.add(new ArrayList<>());
    }
    List<long[]> chunks = queues.get(queue);
    int chunk = (int) (offset / CHUNK);
    while (chunks.size() <= chunk) {
      chunks.add(new long[CHUNK]);
    }
    chunks.get(chunk)[(int) (offset % CHUNK)] = value;
  }

  /** Stores the value if there is none, and returns the previous one. */
  long putIfAbsent(int queue, long offset, long value) {
    long before = get(queue, offset);
    if (before == 0) {
      put(queue, offset, value);
    }
    return before;
  }

  long get(int queue, long offset) {
    if (queue < 0 || queue >= queues.size() || offset < 0) {
      return 0;
    }
    List<long[]> chunks = queues.get(queue);
    long chunk = offset / CHUNK;
    return chunk < chunks.size() ? chunks.get((int) chunk)[(int) (offset % CHUNK)] : 0;
  }
}
