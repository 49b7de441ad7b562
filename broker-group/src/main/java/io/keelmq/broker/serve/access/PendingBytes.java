package io.keelmq.broker.serve.access;

import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.HeldId;
import io.keelmq.broker.state.model.StateRecords;
import java.util.List;
import java.util.Optional;

/**
 * The size of a topic's delayed and half messages. It reads them a page at a time, again and again.
 * Owned by one thread.
 */
final class PendingBytes {

  private static final int RUNS_PER_READ = 2_000;

  private Optional<HeldId> after = Optional.empty();
  private long counted;
  private long lastTotal;

  /** Reads the next page, and returns the best figure so far. */
  long advance(StateView state, long topicId) {
    List<StateRecords.HeldRun> page = state.held(topicId, after, RUNS_PER_READ);
    // A retry has no bytes of its own, and its row has the size of a whole batch.
    counted +=
        page.stream()
            .filter(held -> held.run().source().isEmpty())
            .mapToLong(held -> held.run().storedBytes())
            .sum();
    if (page.size() < RUNS_PER_READ) {
      lastTotal = counted;
      counted = 0;
      after = Optional.empty();
    } else {
      after = Optional.of(page.getLast().id());
    }
    return Math.max(lastTotal, counted);
  }
}
