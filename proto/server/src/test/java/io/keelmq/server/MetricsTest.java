package io.keelmq.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

class MetricsTest {

  @Test
  void writesCountersAndGauges() {
    var metrics = new Metrics();
    metrics.counter("keelmq_sends_total", "Sends.", "result").labelValues("ok").inc(3);
    metrics.gauge("keelmq_term", "Term.", () -> 7);
    metrics.gauges("keelmq_lag", "Lag.", callback -> callback.call(2, "n1"), "node");

    String text = metrics.text();

    assertTrue(text.contains("keelmq_sends_total{result=\"ok\"} 3.0"), text);
    assertTrue(text.contains("keelmq_term 7.0"), text);
    assertTrue(text.contains("keelmq_lag{node=\"n1\"} 2.0"), text);
    assertTrue(text.contains("keelmq_process_cpu_seconds_total"), text);
  }

  @Test
  void aFailingGaugeDoesNotHideTheOthers() {
    var metrics = new Metrics();
    metrics.gauge(
        "keelmq_rows",
        "Rows.",
        () -> {
          throw new IllegalStateException("the store is closed");
        });
    metrics.gauge("keelmq_term", "Term.", () -> 7);

    String text = metrics.text();

    assertFalse(text.contains("keelmq_rows "), text);
    assertTrue(text.contains("keelmq_term 7.0"), text);
  }

  @Test
  void instancesShareNoMetrics() {
    var one = new Metrics();
    var other = new Metrics();
    one.counter("keelmq_sends_total", "Sends.").inc();

    assertFalse(other.text().contains("keelmq_sends_total"));
  }

  @Test
  void joinsTheMetricsOfParts() {
    var metrics = new Metrics();
    var first = metrics.part();
    var other = metrics.part("broker_group", "g1");
    for (Metrics part : List.of(first, other)) {
      part.counter("keelmq_sends_total", "Sends.", "result").labelValues("ok").inc(3);
      part.gauge("keelmq_term", "Term.", () -> 7);
    }
    other.gauge("keelmq_only_here", "One part has it.", () -> 1);

    String text = metrics.text();

    for (String line :
        List.of(
            "keelmq_sends_total{result=\"ok\"} 3.0",
            "keelmq_sends_total{broker_group=\"g1\",result=\"ok\"} 3.0",
            "keelmq_term 7.0",
            "keelmq_term{broker_group=\"g1\"} 7.0",
            "keelmq_only_here{broker_group=\"g1\"} 1.0")) {
      assertTrue(text.contains(line + "\n"), () -> "expected " + line + " in\n" + text);
    }
    assertEquals(1, text.lines().filter("# TYPE keelmq_term gauge"::equals).count(), text);
    assertTrue(text.contains("keelmq_process_cpu_seconds_total"), text);

    metrics.remove(other);

    assertFalse(metrics.text().contains("g1"), metrics::text);
  }
}
