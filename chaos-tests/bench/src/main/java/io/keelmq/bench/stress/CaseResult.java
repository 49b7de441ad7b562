package io.keelmq.bench.stress;

import io.keelmq.bench.stress.BrokerMonitor.Sample;
import io.keelmq.bench.stress.Tally.Failures;
import java.util.List;
import java.util.Map;

/**
 * The results of one case. Immutable.
 *
 * @param seconds of load
 * @param messages acknowledged, including those in flight at the end of the load
 * @param bytes of the bodies that were acknowledged during the load
 * @param failures of all calls, by code
 * @param samples the polls of the brokers, in order of time
 * @param peaks the most bytes that any broker used, by part of its memory
 * @param counts other counters of the loads
 */
record CaseResult(
    String name,
    double seconds,
    long messages,
    long bytes,
    List<Failures> failures,
    List<Sample> samples,
    Map<String, Long> peaks,
    Map<String, Long> counts) {

  double megabytesPerSecond() {
    return bytes / 1e6 / seconds;
  }
}
