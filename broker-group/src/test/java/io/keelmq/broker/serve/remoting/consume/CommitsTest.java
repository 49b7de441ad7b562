package io.keelmq.broker.serve.remoting.consume;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.common.StatusDetails;
import io.keelmq.v1.Code;
import io.keelmq.v1.log.SetOffsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class CommitsTest {

  private static final Commits.Part PART = new Commits.Part("billing", "orders", "g1");

  private final List<List<SetOffsets.Commit>> proposed = new ArrayList<>();
  private final Queue<CompletableFuture<Void>> open = new ArrayDeque<>();
  private final List<Runnable> timers = new ArrayList<>();
  private final Commits commits =
      new Commits(
          (group, topic, batch) -> {
            var outcome = new CompletableFuture<Void>();
            proposed.add(batch);
            open.add(outcome);
            return outcome;
          },
          (task, millis) -> timers.add(task));

  @Test
  void proposesTheLastCommitOfEachQueueInOneCommand() {
    CompletableFuture<Void> first = add(0, 9, 1_000);
    var unused = add(1, 5, 1_000);
    unused = add(0, 7, 1_000);
    assertEquals(List.of(), proposed);

    timers.forEach(Runnable::run);
    open.remove().complete(null);

    assertEquals(1, timers.size());
    assertEquals(List.of(List.of(commit(0, 7), commit(1, 5))), proposed);
    assertTrue(first.isDone());
    assertFalse(commits.has(PART));
  }

  @Test
  void aFlushWaitsForTheCommandInFlightAndThenForItsOwn() {
    var unused = add(0, 1, 0);
    unused = add(0, 2, 1_000);

    CompletableFuture<Void> flushed = commits.flushAll();
    assertEquals(1, proposed.size());
    open.remove().complete(null);
    assertFalse(flushed.isDone());
    open.remove().complete(null);

    assertTrue(flushed.isDone());
    assertEquals(List.of(List.of(commit(0, 1)), List.of(commit(0, 2))), proposed);
  }

  @Test
  void triesAgainAfterAnElectionButNotForEver() {
    CompletableFuture<Void> stored = add(0, 1, 0);
    CompletableFuture<Void> flushed = commits.flush(PART);

    for (int i = 0; i < Commits.MAX_ATTEMPTS; i++) {
      open.remove().completeExceptionally(StatusDetails.toException(Code.NO_LEADER, "election"));
    }

    assertEquals(Commits.MAX_ATTEMPTS, proposed.size());
    assertTrue(stored.isCompletedExceptionally());
    assertTrue(flushed.isDone() && !flushed.isCompletedExceptionally());
  }

  @Test
  void doesNotRepeatARefusedCommand() {
    CompletableFuture<Void> stored = add(0, 1, 0);

    open.remove().completeExceptionally(StatusDetails.toException(Code.TOPIC_NOT_FOUND, "orders"));

    assertEquals(1, proposed.size());
    assertTrue(stored.isCompletedExceptionally());
  }

  private CompletableFuture<Void> add(int queue, long offset, long delayMillis) {
    return commits.add(PART, commit(queue, offset), delayMillis);
  }

  private static SetOffsets.Commit commit(int queue, long offset) {
    return TestCommands.commit(queue, offset, 0);
  }
}
