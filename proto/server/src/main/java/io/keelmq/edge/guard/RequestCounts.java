package io.keelmq.edge.guard;

import io.keelmq.remoting.Answer;
import io.keelmq.remoting.RequestCode;
import io.keelmq.remoting.ResponseCode;
import io.keelmq.server.Metrics;
import io.prometheus.metrics.core.datapoints.CounterDataPoint;
import io.prometheus.metrics.core.metrics.Counter;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicReferenceArray;

/** Counts Remoting requests by their code and result. Thread-safe. */
final class RequestCounts {

  /** The label of every number that a client makes up, so that the labels are bounded. */
  private static final String OTHER = "other";

  private static final ResponseCode[] CODES = ResponseCode.values();

  // A result is an index of CODES, or one of these two.
  private static final int UNANSWERED = CODES.length;
  private static final int UNKNOWN = UNANSWERED + 1;
  private static final int RESULTS = UNKNOWN + 1;

  private final Counter requests;

  /** The series that were used, so that a request builds no labels. */
  private final AtomicReferenceArray<CounterDataPoint> series =
      new AtomicReferenceArray<>(RequestCode.values().length * RESULTS);

  RequestCounts(Metrics metrics) {
    this.requests =
        metrics.counter(
            "keelmq_remoting_requests_total",
            "Requests of RocketMQ's Remoting protocol, by request code and result.",
            "code",
            "result");
  }

  @SuppressWarnings("EnumOrdinal")
  void add(RequestCode code, Answer answer) {
    int index = code.ordinal() * RESULTS + result(answer);
    CounterDataPoint its = series.get(index);
    if (its == null) {
      its = requests.labelValues(Integer.toString(code.number()), label(answer));
      series.set(index, its);
    }
    its.inc();
  }

  void addUnknown(Answer answer) {
    requests.labelValues(OTHER, label(answer)).inc();
  }

  static String label(Answer answer) {
    int result = result(answer);
    if (result < CODES.length) {
      return CODES[result].name().toLowerCase(Locale.ROOT);
    }
    return result == UNANSWERED ? "unanswered" : OTHER;
  }

  private static int result(Answer answer) {
    for (int i = 0; i < CODES.length; i++) {
      if (answer.is(CODES[i])) {
        return i;
      }
    }
    return answer.code() == Answer.SILENCE.code() ? UNANSWERED : UNKNOWN;
  }
}
