package io.keelmq.bench.stress;

import io.keelmq.bench.load.Tally.Failures;
import io.keelmq.bench.stress.BrokerMonitor.Sample;
import java.util.List;

/**
 * What the judge needs to know about one case. Immutable.
 *
 * @param seconds of load
 * @param messages acknowledged, including those in flight at the end of the load
 * @param bytes of the bodies that were acknowledged during the load
 * @param failures of all calls, by code
 * @param samples the polls of the brokers, in order of time
 */
record CaseResult(
    String name,
    double seconds,
    long messages,
    long bytes,
    List<Failures> failures,
    List<Sample> samples) {

  double megabytesPerSecond() {
    return bytes / 1e6 / seconds;
  }
}
