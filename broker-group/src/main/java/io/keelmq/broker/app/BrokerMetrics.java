package io.keelmq.broker.app;

import io.keelmq.broker.memory.MemoryBudget;
import io.keelmq.broker.memory.MemoryShare;
import io.keelmq.broker.memory.MemoryUse;
import io.keelmq.broker.operate.peers.DigestWatch;
import io.keelmq.broker.serve.rpc.ApiStats;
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

  static void api(Metrics metrics, ApiStats api) {
    metrics.counter("keelmq_publish_batches_total", "batches stored", api.publishBatches::sum);
    metrics.counter(
        "keelmq_publish_messages_total", "messages published", api.publishMessages::sum);
    metrics.counter("keelmq_publish_bytes_total", "bytes published", api.publishBytes::sum);
    metrics.counter("keelmq_send_messages_total", "messages stored by Send", api.sends::sum);
    metrics.counter("keelmq_read_messages_total", "messages read", api.readMessages::sum);
    metrics.counter("keelmq_read_bytes_total", "bytes read", api.readBytes::sum);
    metrics.counter("keelmq_forwards_total", "calls forwarded to the leader", api.forwards::sum);
    metrics.counter("keelmq_holds_total", "how often a call waited for a leader", api.holds::sum);
    metrics.counter(
        "keelmq_republished_batches_total", "batches proposed again", api.republished::sum);
    metrics.gauge("keelmq_open_producers", "open Publish streams", api.openProducers::sum);
    metrics.gauge("keelmq_open_readers", "open Read streams", api.openReaders::sum);
    metrics.gauge(
        "keelmq_parked_readers", "Read streams that wait for more", api.parkedReaders::sum);
    consuming(metrics, api);
    checks(metrics, api);
    metrics.gauges(
        "keelmq_refused_calls",
        "answers other than OK since the start, by code",
        callback ->
            api.refused()
                .forEach(
                    (code, count) -> {
                      if (count > 0) {
                        callback.call(count, code.name());
                      }
                    }),
        "code");
  }

  private static void consuming(Metrics metrics, ApiStats api) {
    metrics.gauge("keelmq_open_consumers", "open Consume streams", api.openConsumers::sum);
    metrics.gauge(
        "keelmq_parked_consumers",
        "consumers of this leader that wait for messages",
        api.parkedConsumers::sum);
    metrics.counter(
        "keelmq_delivered_messages_total", "messages delivered", api.deliveredMessages::sum);
    metrics.counter(
        "keelmq_redelivered_messages_total",
        "messages delivered that had been delivered before",
        api.redeliveredMessages::sum);
    metrics.counter("keelmq_delivered_bytes_total", "bytes delivered", api.deliveredBytes::sum);
    metrics.gauge(
        "keelmq_undelivered_bytes",
        "bytes granted but not yet received by consumers",
        api.undeliveredBytes::sum);
    metrics.counter("keelmq_settled_messages_total", "messages settled", api.settledMessages::sum);
    metrics.counter(
        "keelmq_settle_commands_total", "commands that settled leases", api.settleCommands::sum);
    metrics.counter(
        "keelmq_delivery_turns_total",
        "how often the leader looked for messages for a consumer",
        api.plannerRuns::sum);
    metrics.counter(
        "keelmq_trimmed_ranges_total",
        "ranges of offsets that retention deleted before a group had consumed them",
        api.trimmedRanges::sum);
    metrics.counter("keelmq_grants_total", "grants of leases proposed", api.grants::sum);
    metrics.counter(
        "keelmq_early_grants_total",
        "grants proposed together with the send of their messages",
        api.earlyGrants::sum);
    metrics.counter(
        "keelmq_empty_grants_total", "grants that leased no message", api.emptyGrants::sum);
    metrics.counter(
        "keelmq_lease_renewals_total",
        "leases renewed because their consumer is connected",
        api.renewals::sum);
    metrics.counter(
        "keelmq_reopened_consumers_total",
        "streams opened at the next leader on behalf of consumers",
        api.reopenedConsumers::sum);
    metrics.counter(
        "keelmq_cut_consumers_total",
        "consumers whose leases expired with their stream",
        api.cutConsumers::sum);
    metrics.counter(
        "keelmq_reached_leases_total",
        "leases of forwarded polls that were reported to have reached their clients",
        api.reachedLeases::sum);
    metrics.counter(
        "keelmq_disowned_leases_total",
        "leases that expire early because their clients may not have received them",
        api.disownedLeases::sum);
  }

  private static void checks(Metrics metrics, ApiStats api) {
    metrics.counter(
        "keelmq_transaction_checks_total",
        "transaction checks that this replica gave to producers",
        api.checksAsked::sum);
    metrics.counter(
        "keelmq_dropped_transaction_checks_total",
        "transaction checks that a connected producer should have received, but did not",
        api.checksDropped::sum);
    metrics.counter(
        "keelmq_late_commits_total",
        "commits that this leader refused, because their half message was rolled back",
        api.lateCommits::total);
  }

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
