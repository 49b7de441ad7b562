package io.keelmq.broker.app;

import io.keelmq.broker.memory.MemoryBudget;
import io.keelmq.broker.memory.MemoryShare;
import io.keelmq.broker.memory.MemoryUse;
import io.keelmq.broker.operate.peers.DigestWatch;
import io.keelmq.server.Metrics;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import java.time.InstantSource;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;

/**
 * The metrics of a broker at /metrics, besides those of its replicas, of the repairs and of every
 * JVM. Counters live in the classes that count.
 */
final class BrokerMetrics {

  private static final String SHARE = "share";
  private static final double MILLIS_PER_SECOND = 1e3;

  private BrokerMetrics() {}

  /**
   * The memory of each part. The indexes are outside the heap and direct memory.
   *
   * @param indexBytes of all broker groups
   */
  static void memory(
      Metrics metrics,
      MemoryBudget memory,
      LongSupplier indexBytes,
      long indexLimitBytes,
      MemoryGuard guard) {
    String indexes = "indexes";
    metrics.gauges(
        "keelmq_memory_used_bytes",
        "bytes that a part of the broker uses",
        callback -> {
          shares(memory, MemoryShare::usedBytes, callback);
          callback.call((double) indexBytes.getAsLong(), indexes);
        },
        SHARE);
    metrics.gauges(
        "keelmq_memory_limit_bytes",
        "bytes at which senders are throttled or refused",
        callback -> {
          shares(memory, MemoryShare::limitBytes, callback);
          callback.call((double) indexLimitBytes, indexes);
        },
        SHARE);
    metrics.gauges(
        "keelmq_memory_peak_bytes",
        "highest memory use of a part of the broker",
        callback -> shares(memory, MemoryShare::peakBytes, callback),
        SHARE);
    metrics.gauge(
        "keelmq_process_direct_used_bytes",
        "direct buffers in use",
        () -> JvmMemory.directPools().values().stream().mapToLong(Long::longValue).sum());
    metrics.gauges(
        "keelmq_process_direct_pool_bytes",
        "direct buffers in use by pool; each pool has the same limit",
        callback -> JvmMemory.directPools().forEach((pool, bytes) -> callback.call(bytes, pool)),
        "pool");
    metrics.gauge(
        "keelmq_process_direct_max_bytes", "limit of direct buffers", memory::directBytes);
    metrics.gauges(
        "keelmq_last_exit_out_of_memory",
        "1 if memory was short when the previous process ended",
        callback -> callback.call(guard.lastExit().isEmpty() ? 0 : 1, guard.lastExit()),
        "reason");
  }

  private static void shares(
      MemoryBudget memory, ToLongFunction<MemoryShare> bytes, GaugeWithCallback.Callback callback) {
    for (MemoryUse use : MemoryUse.values()) {
      callback.call((double) bytes.applyAsLong(memory.share(use)), use.label());
    }
  }

  static void digests(Metrics metrics, DigestWatch digests) {
    metrics.counter(
        "keelmq_digest_looks_total",
        "comparisons of the other voters' digests with this replica's",
        digests::polls);
    metrics.gauge(
        "keelmq_digests_contradicted",
        "1 while another voter's state differs and neither has a majority",
        () -> digests.isContradicted() ? 1 : 0);
  }

  /** What the operating system says about this process and its machine. */
  static void process(Metrics metrics, InstantSource wall) {
    metrics.counter(
        "keelmq_written_bytes_total",
        "bytes this process caused to be written to storage",
        ProcessIo::writtenBytes);
    // Other machines compare it with their clock to find the offset.
    metrics.gauge(
        "keelmq_clock_seconds",
        "the wall clock, seconds since 1970",
        () -> wall.millis() / MILLIS_PER_SECOND);
  }
}
