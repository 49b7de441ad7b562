package io.keelmq.server;

import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.DataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;

/**
 * Joins the metrics of several registries at a scrape: metrics of the same name become one, whose
 * values differ in their labels. For one thread.
 */
final class MetricParts {

  private final Map<String, MetricSnapshot> byName = new TreeMap<>();

  /**
   * @param labels added to each value
   */
  void add(MetricSnapshots metrics, Labels labels) {
    for (MetricSnapshot metric : metrics) {
      byName.merge(
          metric.getMetadata().getPrometheusName(),
          labels.isEmpty() ? metric : withLabels(metric, labels),
          MetricParts::join);
    }
  }

  MetricSnapshots joined() {
    return new MetricSnapshots(byName.values());
  }

  private static MetricSnapshot withLabels(MetricSnapshot metric, Labels more) {
    if (metric instanceof CounterSnapshot counter) {
      return new CounterSnapshot(
          counter.getMetadata(),
          each(
              counter.getDataPoints(),
              more,
              (point, labels) ->
                  new CounterDataPointSnapshot(
                      point.getValue(),
                      labels,
                      point.getExemplar(),
                      point.getCreatedTimestampMillis())));
    }
    if (metric instanceof GaugeSnapshot gauge) {
      return new GaugeSnapshot(
          gauge.getMetadata(),
          each(
              gauge.getDataPoints(),
              more,
              (point, labels) ->
                  new GaugeDataPointSnapshot(point.getValue(), labels, point.getExemplar())));
    }
    if (metric instanceof HistogramSnapshot histogram) {
      return new HistogramSnapshot(
          histogram.getMetadata(),
          each(
              histogram.getDataPoints(),
              more,
              (point, labels) ->
                  new HistogramDataPointSnapshot(
                      point.getClassicBuckets(),
                      point.getSum(),
                      labels,
                      point.getExemplars(),
                      point.getCreatedTimestampMillis())));
    }
    throw unexpected(metric);
  }

  private static <P extends DataPointSnapshot> List<P> each(
      List<P> points, Labels more, BiFunction<P, Labels, P> copy) {
    return points.stream().map(point -> copy.apply(point, point.getLabels().merge(more))).toList();
  }

  private static MetricSnapshot join(MetricSnapshot one, MetricSnapshot other) {
    if (one instanceof CounterSnapshot a && other instanceof CounterSnapshot b) {
      return new CounterSnapshot(a.getMetadata(), both(a.getDataPoints(), b.getDataPoints()));
    }
    if (one instanceof GaugeSnapshot a && other instanceof GaugeSnapshot b) {
      return new GaugeSnapshot(a.getMetadata(), both(a.getDataPoints(), b.getDataPoints()));
    }
    if (one instanceof HistogramSnapshot a && other instanceof HistogramSnapshot b) {
      return new HistogramSnapshot(a.getMetadata(), both(a.getDataPoints(), b.getDataPoints()));
    }
    throw unexpected(other);
  }

  private static <P> List<P> both(List<P> some, List<P> more) {
    var all = new ArrayList<P>(some);
    all.addAll(more);
    return all;
  }

  /** {@link Metrics} creates counters, gauges and histograms only. */
  private static IllegalStateException unexpected(MetricSnapshot metric) {
    return new IllegalStateException(
        "metric %s is a %s, which cannot be joined with those of other parts"
            .formatted(metric.getMetadata().getName(), metric.getClass().getSimpleName()));
  }
}
