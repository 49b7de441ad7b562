package io.keelmq.broker.memory;

import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/**
 * The memory shares of all parts of a process, or of one broker group in it. Immutable, apart from
 * the counts in the shares. Thread-safe.
 */
public final class MemoryBudget {

  /** The heap of a broker with the default settings. */
  public static final long HEAP_BYTES = 384L << 20;

  public static final long DIRECT_BYTES = 128L << 20;

  /** Heap, direct memory, and {@link #OTHER_BYTES}. */
  public static final long PROCESS_BYTES = 768L << 20;

  /** For indexes, code and threads, with a block cache of {@link #LEAST_CACHE_BYTES}. */
  private static final long OTHER_BYTES = 256L << 20;

  private static final long LEAST_CACHE_BYTES = 32L << 20;

  /** Two generations of 16 MiB of rows, which take up to three times as much in memory. */
  private static final long UNFLUSHED_BYTES = 96L << 20;

  /** With less, a share cannot hold the largest message and its copies. */
  static final long LEAST_HEAP_BYTES = 160L << 20;

  static final long LEAST_DIRECT_BYTES = 48L << 20;

  /**
   * The rest is reserved for work in progress: replication must continue, and replies must be sent.
   */
  private static final int DIRECT_PERCENT_WITH_REQUESTS = 70;

  private final long heapBytes;
  private final long directBytes;
  private final LongSupplier directInUse;
  private final Map<MemoryUse, MemoryShare> shares = new EnumMap<>(MemoryUse.class);

  /** Empty for the budget of a process. */
  private final Optional<MemoryBudget> process;

  private final AtomicBoolean ended = new AtomicBoolean();

  /** How many broker groups have a part of these shares. */
  private final AtomicInteger groups = new AtomicInteger();

  /**
   * @param heapBytes the maximum heap of the JVM
   * @param directBytes the maximum size of all direct buffers of the JVM
   * @param directInUse the current size of all direct buffers
   * @throws IllegalArgumentException if this is not enough for a broker
   */
  public MemoryBudget(long heapBytes, long directBytes, LongSupplier directInUse) {
    if (heapBytes < LEAST_HEAP_BYTES || directBytes < LEAST_DIRECT_BYTES) {
      throw new IllegalArgumentException(
          "%d MiB of heap and %d MiB of direct memory: expected %d and %d or more, or the largest message does not fit"
              .formatted(
                  heapBytes >> 20,
                  directBytes >> 20,
                  LEAST_HEAP_BYTES >> 20,
                  LEAST_DIRECT_BYTES >> 20));
    }
    this.process = Optional.empty();
    this.heapBytes = heapBytes;
    this.directBytes = directBytes;
    this.directInUse = directInUse;
    for (MemoryUse use : MemoryUse.values()) {
      shares.put(
          use,
          new MemoryShare(
              heapBytes / 100 * use.heapPercent() + directBytes / 100 * use.directPercent()));
    }
  }

  private MemoryBudget(MemoryBudget process) {
    this.process = Optional.of(process);
    this.heapBytes = process.heapBytes;
    this.directBytes = process.directBytes;
    this.directInUse = process.directInUse;
    process.shares.forEach(
        (use, whole) -> shares.put(use, new ReplicaShare(whole, process.groups::get)));
    process.groups.incrementAndGet();
  }

  /**
   * The budget of one broker group in this process. Its shares count for those of the process, and
   * no group can use them up while there are others. A single group has the whole shares.
   */
  public MemoryBudget forGroup() {
    return new MemoryBudget(this);
  }

  /**
   * Ends the budget of a group that has closed: bytes that it has not released do not count for the
   * process. Idempotent.
   */
  public void end() {
    if (process.isPresent() && ended.compareAndSet(false, true)) {
      process.get().groups.decrementAndGet();
      shares.values().forEach(share -> ((ReplicaShare) share).end());
    }
  }

  /** The budget of a process with the default settings. */
  public static MemoryBudget standard() {
    return new MemoryBudget(HEAP_BYTES, DIRECT_BYTES, () -> 0);
  }

  /**
   * Whether a request of that size may be read. Buffers are larger than their contents, so the
   * shares alone do not limit direct memory.
   */
  public boolean hasDirect(long requestBytes) {
    return directInUse.getAsLong() + requestBytes
        <= directBytes / 100 * DIRECT_PERCENT_WITH_REQUESTS;
  }

  /** The heap of a process with this memory limit, as {@code scripts/memory.sh} sets it. */
  public static long heapBytesOf(long processBytes) {
    return (processBytes - OTHER_BYTES - (cacheBytesOf(processBytes) - LEAST_CACHE_BYTES)) / 4 * 3;
  }

  /** RocksDB's block cache gets an eighth of the memory that a process has beyond the default. */
  public static long cacheBytesOf(long processBytes) {
    return LEAST_CACHE_BYTES + Math.max(0, processBytes - PROCESS_BYTES) / 8;
  }

  /** RocksDB's memory, which is outside the heap and the direct buffers. */
  public static long indexBytesOf(long processBytes) {
    return cacheBytesOf(processBytes) + UNFLUSHED_BYTES;
  }

  public MemoryShare share(MemoryUse use) {
    return shares.get(use);
  }

  public long heapBytes() {
    return heapBytes;
  }

  public long directBytes() {
    return directBytes;
  }
}
