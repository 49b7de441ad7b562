package io.keelmq.client.consume;

import io.keelmq.client.KeelException;
import io.keelmq.client.OutcomeUnknown;
import io.keelmq.client.RequestRejected;
import io.keelmq.client.route.Failures;
import io.keelmq.v1.Code;
import io.keelmq.v1.LeaseRef;
import io.keelmq.v1.OffsetRange;
import io.keelmq.v1.Settle;
import io.keelmq.v1.SettleReceipt;
import io.keelmq.v1.Settlement;
import io.keelmq.v1.SettlementKind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Decisions on their way to the broker: merged into few requests, sent in order, and sent again
 * after a broken stream until each is answered. Owned by the loop; nothing survives the process.
 *
 * <p>An idle line sends at once; while some requests are in flight, it collects decisions.
 */
final class SettleLine {

  /** The broker's limit for one request. */
  static final int MAX_SETTLEMENTS = 256;

  /** Messages at which a request is full; this keeps it below the broker's limit of ranges. */
  static final int MAX_MESSAGES = 8_192;

  /** Requests in flight up to which the line sends requests that are not full. */
  static final int PARTIAL_IN_FLIGHT = 4;

  /** The maximum number of requests in flight, even if the broker allows more. */
  static final int MAX_IN_FLIGHT = 64;

  /** Receives the results of decisions. */
  interface Outcome {
    void stored(List<Settling> settled, SettleReceipt.Result result);

    /** The messages were not leased to this consumer. */
    void lost(List<Settling> settled, boolean byAnEarlierCopyPerhaps);

    void failed(List<Settling> settled, KeelException why);
  }

  /** What to do after a receipt. */
  enum Next {
    CONTINUE,
    /** A part was not stored and must be sent again on another stream. */
    REOPEN,
    /** The receipt does not match any request that was sent. */
    BREACH
  }

  private record Key(LeaseRef lease, SettlementKind kind, long millis, String error) {}

  /** Decisions that are sent together. The parts are those without an answer. */
  static final class Request {
    private final long sequence;
    private List<Part> parts;
    private boolean written;
    private boolean mayBeStored;

    private Request(long sequence, List<Part> parts) {
      this.sequence = sequence;
      this.parts = parts;
    }

    /** Returns true on the first call. */
    boolean writtenFirst() {
      boolean first = !written;
      written = true;
      return first;
    }

    /** The number of messages whose credit is freed when the request is written. */
    int messages() {
      int messages = 0;
      for (Part part : parts) {
        for (Settling each : part.settled) {
          messages += each.counted();
        }
      }
      return messages;
    }

    Settle toProto() {
      boolean inBackground =
          parts.stream().allMatch(part -> part.settled.stream().allMatch(Settling::mayWait));
      var settle = Settle.newBuilder().setSequence(sequence).setInBackground(inBackground);
      parts.forEach(part -> settle.addSettlements(part.toProto()));
      return settle.build();
    }
  }

  private record Part(Key key, List<Settling> settled) {
    Settlement toProto() {
      var settlement =
          Settlement.newBuilder()
              .setKind(key.kind())
              .setLease(key.lease())
              .setMillis(key.millis())
              .setError(key.error());
      // Always listed, even for a whole lease: a repeated request must not cover more messages.
      long[] offsets =
          settled.stream().mapToLong(settling -> settling.message().offset()).toArray();
      Arrays.sort(offsets);
      int from = 0;
      for (int i = 1; i <= offsets.length; i++) {
        if (i == offsets.length || offsets[i] != offsets[i - 1] + 1) {
          settlement.addOffsets(
              OffsetRange.newBuilder().setFirst(offsets[from]).setCount(i - from));
          from = i;
        }
      }
      return settlement.build();
    }
  }

  private final Outcome outcome;
  private final LinkedHashMap<Key, List<Settling>> gathering = new LinkedHashMap<>();
  private final TreeMap<Long, Request> sent = new TreeMap<>();
  private final ArrayDeque<Request> again = new ArrayDeque<>();
  private long sequence;

  SettleLine(Outcome outcome) {
    this.outcome = outcome;
  }

  void add(Settling settling) {
    var key =
        new Key(
            settling.message().lease().ref(), settling.kind(), settling.millis(), settling.error());
    gathering.computeIfAbsent(key, _ -> new ArrayList<>()).add(settling);
  }

  /** True when each decision is answered. */
  boolean isEmpty() {
    return gathering.isEmpty() && sent.isEmpty() && again.isEmpty();
  }

  /** Requests on the current stream without an answer. */
  int inFlight() {
    return sent.size();
  }

  /**
   * Returns the next request to write, and counts it as in flight.
   *
   * @param window the maximum number of requests in flight
   * @return null if there is nothing to write
   */
  Request next(int window) {
    if (sent.size() >= window) {
      return null;
    }
    Request next = again.pollFirst();
    if (next == null) {
      boolean full = gathering.size() >= MAX_SETTLEMENTS;
      if (gathering.isEmpty() || (sent.size() >= PARTIAL_IN_FLIGHT && !full)) {
        return null;
      }
      next = new Request(++sequence, takeParts());
    }
    sent.put(next.sequence, next);
    return next;
  }

  Next receipt(SettleReceipt receipt) {
    Request request = sent.get(receipt.getSequence());
    if (request == null || request.parts.size() != receipt.getResultsCount()) {
      return Next.BREACH;
    }
    var left = new ArrayList<Part>();
    boolean unknown = false;
    List<Part> parts = request.parts;
    for (int i = 0; i < parts.size(); i++) {
      SettleReceipt.Result result = receipt.getResults(i);
      if (!answer(request, parts.get(i), result)) {
        left.add(parts.get(i));
        unknown |= result.getCode().getNumber() >= 400 || result.getCode().getNumber() <= 0;
      }
    }
    if (left.isEmpty()) {
      sent.remove(receipt.getSequence());
      return Next.CONTINUE;
    }
    // The request keeps its sequence, so it is sent before later requests.
    request.parts = left;
    request.mayBeStored |= unknown;
    sent.remove(receipt.getSequence());
    again.addLast(request);
    return Next.REOPEN;
  }

  /** Queues all unanswered requests to be sent again, in order. */
  void streamLeft() {
    for (Request request : sent.values()) {
      request.mayBeStored = true;
    }
    var all = new TreeMap<>(sent);
    again.forEach(request -> all.put(request.sequence, request));
    sent.clear();
    again.clear();
    again.addAll(all.values());
  }

  /** Removes and returns the decisions on lost leases that were never sent. */
  List<Settling> takeGathering(Set<LeaseRef> leases) {
    var taken = new ArrayList<Settling>();
    for (Iterator<Key> keys = gathering.keySet().iterator(); keys.hasNext(); ) {
      Key key = keys.next();
      if (leases.contains(key.lease())) {
        taken.addAll(gathering.get(key));
        keys.remove();
      }
    }
    return taken;
  }

  /**
   * Fails all decisions.
   *
   * @param neverSent the exception for decisions that were never sent
   */
  void failAll(Supplier<KeelException> neverSent, String reason) {
    streamLeft();
    for (Request request : List.copyOf(again)) {
      for (Part part : request.parts) {
        outcome.failed(
            part.settled,
            request.mayBeStored
                ? new OutcomeUnknown(
                    Code.OUTCOME_UNKNOWN, "no answer before the consumer ended: " + reason)
                : neverSent.get());
      }
    }
    again.clear();
    // A decision that waited for an extension is added when the extension fails.
    while (!gathering.isEmpty()) {
      var never = new ArrayList<>(gathering.values());
      gathering.clear();
      never.forEach(settled -> outcome.failed(settled, neverSent.get()));
    }
  }

  /** Returns true if the answer is final. */
  private boolean answer(Request request, Part part, SettleReceipt.Result result) {
    Code code = result.getCode();
    List<Settling> settled = part.settled;
    boolean mayBeStored = request.mayBeStored || result.getSentAgain();
    if (code == Code.OK) {
      boolean extension = part.key.kind() == SettlementKind.EXTEND;
      if (extension || result.getMessages() >= settled.size()) {
        outcome.stored(settled, result);
      } else if (result.getMessages() == 0) {
        outcome.lost(settled, mayBeStored);
      } else {
        outcome.failed(
            settled,
            new OutcomeUnknown(
                Code.OUTCOME_UNKNOWN,
                "only %d of %d messages were still leased; the broker did not report which"
                    .formatted(result.getMessages(), settled.size())));
      }
      return true;
    }
    if (code == Code.LEASE_NOT_FOUND) {
      outcome.lost(settled, mayBeStored);
      return true;
    }
    if (Failures.isDefinite(code)) {
      outcome.failed(settled, new RequestRejected(code, "the broker rejected the decision"));
      return true;
    }
    return false;
  }

  private List<Part> takeParts() {
    var parts = new ArrayList<Part>();
    int messages = 0;
    var all = gathering.entrySet().iterator();
    while (all.hasNext() && parts.size() < MAX_SETTLEMENTS && messages < MAX_MESSAGES) {
      var each = all.next();
      messages += each.getValue().size();
      parts.add(new Part(each.getKey(), each.getValue()));
      all.remove();
    }
    return parts;
  }
}
