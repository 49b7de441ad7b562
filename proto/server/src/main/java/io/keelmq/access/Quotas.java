package io.keelmq.access;

import io.keelmq.server.Metrics;
import io.keelmq.v1.Quota;
import io.keelmq.v1.QuotaUse;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * The quotas that this broker enforces. Thread-safe. Their use starts at zero with each process.
 */
public final class Quotas {

  public static final String USER = "User:";

  private final LongSupplier nanos;
  private volatile Map<String, List<Meter>> bySubject = Map.of();

  public Quotas(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /** A limit that stays keeps its use. */
  public synchronized void replace(List<Quota> quotas) {
    var next = new HashMap<String, List<Meter>>();
    for (Quota quota : quotas) {
      next.put(
          quota.getSubject(),
          Stream.of(QuotaKind.values())
              .filter(kind -> kind.of(quota) > 0)
              .map(kind -> meter(quota, kind))
              .toList());
    }
    bySubject = next;
  }

  private Meter meter(Quota quota, QuotaKind kind) {
    Meter meter =
        of(quota.getSubject()).stream()
            .filter(old -> old.kind() == kind)
            .findAny()
            .orElseGet(() -> new Meter(quota.getSubject(), kind, nanos));
    meter.setLimit(kind.of(quota));
    return meter;
  }

  public boolean isEmpty() {
    return bySubject.isEmpty();
  }

  public List<Meter> of(String subject) {
    return bySubject.getOrDefault(subject, List.of());
  }

  public Stream<Meter> all() {
    return bySubject.values().stream().flatMap(List::stream);
  }

  public void register(Metrics metrics) {
    metrics.gauges(
        "keelmq_quota_limit",
        "The limit of a quota.",
        out -> each(QuotaUse::getLimit, out::call),
        "subject",
        "kind");
    metrics.gauges(
        "keelmq_quota_used",
        "The use of a quota at this broker.",
        out -> each(QuotaUse::getUsed, out::call),
        "subject",
        "kind");
    metrics.counters(
        "keelmq_quota_delayed_total",
        "Requests that a quota has delayed.",
        out -> each(QuotaUse::getDelayed, out::call),
        "subject",
        "kind");
    metrics.counters(
        "keelmq_quota_refused_total",
        "Requests that a quota has refused.",
        out -> each(QuotaUse::getRefused, out::call),
        "subject",
        "kind");
  }

  private void each(ToLongFunction<QuotaUse> value, BiConsumer<Double, String[]> out) {
    all()
        .map(Meter::use)
        .forEach(use ->
            out.accept(
                (double) value.applyAsLong(use), new String[] {use.getSubject(), use.getKind()}));
  }
}
