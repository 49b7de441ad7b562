package io.keelmq.bench.stress;

import io.keelmq.client.KeelException;
import io.keelmq.common.StatusDetails;
import io.keelmq.v1.Code;
import io.keelmq.v1.ErrorDetail;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/** Counts the results of a case's callers. Thread-safe. */
final class Tally {

  /**
   * Failed calls of one code.
   *
   * @param retryable whether the code guarantees that nothing was applied and that a retry can
   *     succeed
   * @param example the message of the first of them
   */
  record Failures(String code, boolean retryable, long calls, String example) {}

  private record Kind(boolean retryable, String example, LongAdder calls) {}

  private final LongAdder messages = new LongAdder();
  private final LongAdder bytes = new LongAdder();
  private final ConcurrentHashMap<String, Kind> failures = new ConcurrentHashMap<>();
  private final ConcurrentHashMap<String, LongAdder> counts = new ConcurrentHashMap<>();

  void acknowledged(long bodyBytes) {
    messages.increment();
    bytes.add(bodyBytes);
  }

  /** Counts a failed call of our client library or of gRPC. */
  void failed(Throwable failure) {
    if (failure instanceof KeelException known) {
      failed(known.code().name(), StatusDetails.isRetryable(known.code()), failure.getMessage());
      return;
    }
    ErrorDetail detail = StatusDetails.fromThrowable(failure);
    Code code = detail.getCode();
    failed(code.name(), StatusDetails.isRetryable(code), detail.getMessage());
  }

  void failed(String code, boolean retryable, String text) {
    failures
        .computeIfAbsent(code, name -> new Kind(retryable, text, new LongAdder()))
        .calls
        .increment();
  }

  /** Counts something else for the report, such as messages that were read. */
  void count(String what, long more) {
    counts.computeIfAbsent(what, name -> new LongAdder()).add(more);
  }

  long messages() {
    return messages.sum();
  }

  long bytes() {
    return bytes.sum();
  }

  /** Sorted by code. */
  List<Failures> failures() {
    var all = new ArrayList<Failures>();
    new TreeMap<>(failures)
        .forEach(
            (code, kind) ->
                all.add(new Failures(code, kind.retryable, kind.calls.sum(), kind.example)));
    return all;
  }

  Map<String, Long> counts() {
    var all = new TreeMap<String, Long>();
    counts.forEach((what, count) -> all.put(what, count.sum()));
    return all;
  }
}
