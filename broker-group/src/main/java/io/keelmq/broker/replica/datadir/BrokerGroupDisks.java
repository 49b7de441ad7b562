package io.keelmq.broker.replica.datadir;

import io.keelmq.common.Sizes;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Whether the group has disk space for message bodies, as known to its leader: from its own disk,
 * and from the reports that replicas low on disk send every second. One full follower is no reason
 * to refuse requests: it falls behind, or leaves, and comes back. Thread-safe; the reports are lost
 * with the process and received again within a second.
 */
public final class BrokerGroupDisks {

  /** A replica without a report for this long has free space again, or does not run. */
  static final long HEARD_MILLIS = 3_000;

  private final StorageHealth own;
  private final Supplier<List<String>> others;
  private final LongSupplier nanos;
  private final Map<String, Long> heard = new ConcurrentHashMap<>();

  /**
   * @param others nodes of the other voters
   */
  public BrokerGroupDisks(StorageHealth own, Supplier<List<String>> others, LongSupplier nanos) {
    this.own = own;
    this.others = others;
    this.nanos = nanos;
  }

  public void isLow(String node) {
    if (others.get().contains(node)) {
      heard.put(node, nanos.getAsLong());
    }
  }

  /**
   * Why no message bodies may be stored at the moment; empty in normal operation. Fast.
   *
   * @param comingBytes accepted for the log, but missing from the last measurement of the disk
   */
  public Optional<String> refusal(long comingBytes) {
    long freeBytes = Math.max(0, own.freeBytes() - comingBytes);
    if (own.isLow() || freeBytes < own.lowBelow()) {
      return Optional.of(
          "the disk of the leader has %s free, disk.min.free is %s: free space; sends then resume automatically"
              .formatted(Sizes.text(freeBytes), Sizes.text(own.lowBelow())));
    }
    if (heard.isEmpty()) {
      return Optional.empty();
    }
    List<String> voters = others.get();
    List<String> low = voters.stream().filter(this::reportedLately).toList();
    int all = voters.size() + 1;
    if (all - low.size() > all / 2) {
      return Optional.empty();
    }
    return Optional.of(
        "%d of %d replicas are low on disk (%s): free space there; sends then resume automatically"
            .formatted(low.size(), all, String.join(",", low)));
  }

  /** Whether the leader or any other voter is low on disk. Fast. */
  public boolean isAnyLow() {
    return own.isLow()
        || (!heard.isEmpty() && others.get().stream().anyMatch(this::reportedLately));
  }

  private boolean reportedLately(String node) {
    Long at = heard.get(node);
    if (at == null) {
      return false;
    }
    boolean lately = nanos.getAsLong() - at < TimeUnit.MILLISECONDS.toNanos(HEARD_MILLIS);
    if (!lately) {
      heard.remove(node, at);
    }
    return lately;
  }
}
