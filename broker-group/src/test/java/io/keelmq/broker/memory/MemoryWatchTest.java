package io.keelmq.broker.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MemoryWatchTest {

  private final MemoryBudget budget = MemoryBudget.standard();
  private final FakeJvm jvm = new FakeJvm();
  private final List<String> ends = new ArrayList<>();
  private final MemoryWatch watch = new MemoryWatch(budget, jvm, ends::add);
  private long now;

  private static final class FakeJvm implements MemoryWatch.Jvm {
    private long heap;
    private long direct;
    private long collections;
    private int collected;

    @Override
    public long heapAfterCollection() {
      return heap;
    }

    @Override
    public long direct() {
      return direct;
    }

    @Override
    public long requestedCollections() {
      return collections;
    }

    @Override
    public void collect() {
      collected++;
    }
  }

  private void pass(long millis) {
    for (long end = now + millis; now < end; now += MemoryWatch.INTERVAL_MILLIS) {
      watch.poll(now);
    }
  }

  @Test
  void endsTheProcessWhenDirectMemoryStaysFullAfterTheCollectionThatABufferAskedFor() {
    jvm.direct = budget.directBytes() - 1;
    jvm.collections++;

    pass(MemoryWatch.PATIENCE_MILLIS);
    assertEquals(List.of(), ends);

    pass(MemoryWatch.INTERVAL_MILLIS);
    assertTrue(ends.get(0).startsWith("direct memory has run out"), ends::toString);
  }

  @Test
  void continuesWhenTheCollectionHasFreedBuffers() {
    jvm.direct = budget.directBytes() - 1;
    jvm.collections++;
    pass(200);

    jvm.direct = budget.directBytes() / 2;
    pass(1_000);

    assertEquals(List.of(), ends);
  }

  @Test
  void continuesWhileBuffersStillFit() {
    jvm.direct = budget.directBytes() - 1;

    pass(10_000);

    assertEquals(List.of(), ends);
    assertTrue(watch.shortage().orElseThrow().contains("direct memory"));
  }

  @Test
  void reportsAHeapThatIsFullAfterACollectionUntilItIsNot() {
    jvm.heap = budget.heapBytes() / 100 * 95;
    pass(MemoryWatch.SHORT_MILLIS / 2);
    assertTrue(watch.shortage().isEmpty());

    pass(MemoryWatch.SHORT_MILLIS);
    assertEquals("memory is short: heap has 364 MiB in use of 384", watch.shortage().orElseThrow());

    jvm.heap = budget.heapBytes() / 2;
    pass(MemoryWatch.INTERVAL_MILLIS);
    assertTrue(watch.shortage().isEmpty());
  }

  @Test
  void collectsNowAndThenWhileTheHeapIsCalledFull() {
    jvm.heap = budget.heapBytes();

    pass(MemoryWatch.SHORT_MILLIS + 2 * MemoryWatch.COLLECT_MILLIS);

    assertEquals(2, jvm.collected);
  }

  @Test
  void reportsAShareFarAboveItsLimit() {
    MemoryShare share = budget.share(MemoryUse.RAFT_LOG);
    share.acquire(3 * share.limitBytes());

    pass(2 * MemoryWatch.SHORT_MILLIS);

    assertTrue(watch.shortage().orElseThrow().contains("raft_log"));
  }
}
