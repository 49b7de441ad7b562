package io.keelmq.client.consume;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import io.keelmq.client.KeelException;
import io.keelmq.client.LeaseLost;
import io.keelmq.client.OutcomeUnknown;
import io.keelmq.client.Overloaded;
import io.keelmq.client.ReadMessage;
import io.keelmq.client.route.Failures;
import io.keelmq.v1.Code;
import io.keelmq.v1.Delivery;
import io.keelmq.v1.LeaseRef;
import io.keelmq.v1.OffsetRange;
import io.keelmq.v1.SettleReceipt;
import io.keelmq.v1.SettlementKind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The leases of a consumer and their messages, from the delivery to the broker's answer to each
 * decision, or to the end of the lease. Owned by the loop.
 */
final class Leases implements SettleLine.Outcome {

  /** Larger deliveries are invalid; the broker leases at most 1,024 messages at once. */
  private static final int MAX_DELIVERY = 65_536;

  /** The maximum number of leases that the broker accepts when a stream is opened. */
  static final int MAX_HELD = 16_384;

  private final ConsumeSession session;
  private final String topic;
  private final CreditLine credit;
  private final LeaseClock clock;
  private final ConsumerCounters counters;
  private final SettleLine line = new SettleLine(this);
  private final Map<LeaseRef, Lease> leases = new HashMap<>();

  Leases(
      ConsumeSession session,
      String topic,
      CreditLine credit,
      LeaseClock clock,
      ConsumerCounters counters) {
    this.session = session;
    this.topic = topic;
    this.credit = credit;
    this.clock = clock;
    this.counters = counters;
  }

  SettleLine line() {
    return line;
  }

  /**
   * The leases to list to a new stream. Beyond the broker's limit, those that only wait for an
   * answer are left out: their messages are redelivered, and dropped as duplicates.
   */
  List<LeaseRef> refs() {
    if (leases.size() <= MAX_HELD) {
      return List.copyOf(leases.keySet());
    }
    return leases.values().stream()
        .sorted(Comparator.comparing(Lease::isDecided))
        .limit(MAX_HELD)
        .map(Lease::ref)
        .toList();
  }

  /** The number of messages of a delivery; -1 if its ranges are invalid. */
  static int count(Delivery delivery) {
    long messages = 0;
    long next = 0;
    for (OffsetRange range : delivery.getOffsetsList()) {
      if (range.getFirst() < next || range.getCount() < 1) {
        return -1;
      }
      next = range.getFirst() + range.getCount();
      messages += range.getCount();
      if (messages > MAX_DELIVERY) {
        return -1;
      }
    }
    return (int) messages;
  }

  /**
   * Accepts a delivery.
   *
   * @return its messages, without those already delivered under the same lease
   * @throws IllegalArgumentException if the delivery is inconsistent; nothing was accepted
   */
  List<LeasedMessage> take(Delivery delivery, long arrivedNanos) {
    if (delivery.getAttempt() < 1) {
      throw new IllegalArgumentException("delivered with attempt " + delivery.getAttempt());
    }
    Lease known = leases.get(delivery.getLease());
    Lease lease = known == null ? new Lease(delivery.getLease()) : known;
    List<LeasedMessage> all = parse(delivery, lease, arrivedNanos);
    if (delivery.getInQueueOrder()) {
      lease.keepQueueOrder();
    }
    var fresh = new ArrayList<LeasedMessage>(all.size());
    for (LeasedMessage message : all) {
      if (!lease.wasDelivered(message.offset())) {
        fresh.add(message);
        credit.kept(message.recordSize());
      }
    }
    counters.duplicateMessages.add(all.size() - fresh.size());
    counters.deliveredMessages.add(fresh.size());
    if (delivery.getAttempt() > 1) {
      counters.redeliveredMessages.add(fresh.size());
    }
    if (!fresh.isEmpty()) {
      lease.add(fresh);
      leases.put(lease.ref(), lease);
    }
    return fresh;
  }

  /** Accepts a decision or an extension from the application. */
  void settle(Settling settling, boolean fifo) {
    LeasedMessage message = settling.message();
    if (message.gone().isPresent()) {
      settling.fail(Failures.rethrown(message.gone().get()));
      return;
    }
    Lease lease = message.lease();
    if (settling.isExtension()) {
      if (message.lapsed) {
        settling.fail(lostBefore(message));
      } else if (message.extending != null) {
        settling.fail(
            new Overloaded(Code.TOO_MANY_REQUESTS, message + ": another extension is in progress"));
      } else if (!lease.isUndecided(message)) {
        settling.fail(
            new IllegalStateException(message + " is settled: its lease cannot be extended"));
      } else {
        message.extending = settling;
        lease.asked();
        line.add(settling);
      }
      return;
    }
    lease.decided(message);
    lease.asked();
    if (!message.lapsed) {
      credit.decided(message.recordSize());
    }
    boolean returned =
        settling.kind() == SettlementKind.NACK || settling.kind() == SettlementKind.RELEASE;
    if (fifo && returned && message.isSettledInOrder()) {
      var why =
          new LeaseLost(
              message + " was returned to the group: later messages are redelivered after it");
      for (LeasedMessage later : lease.takeAbove(message.offset())) {
        later.gone(why);
        credit.decided(later.recordSize());
        counters.returnedMessages.increment();
        settling.companions++;
      }
    }
    if (message.extending == null) {
      line.add(settling);
    } else {
      // The extension can move the message to another lease.
      message.afterExtension = settling;
    }
  }

  /**
   * Frees the credit of messages that are unsettled at the end of their leases: the application may
   * never settle them. A late decision is still sent, and counts if no other consumer has received
   * the message.
   */
  void lapse() {
    for (Lease lease : List.copyOf(leases.values())) {
      lease.releaseWaiting(clock);
      for (LeasedMessage message : lease.takeLapsed(clock)) {
        message.lapsed = true;
        credit.decided(message.recordSize());
        credit.released(1);
      }
      forgetIfOver(lease);
    }
  }

  /** Called when the broker reports that these leases do not exist. */
  void lost(List<LeaseRef> refs) {
    if (refs.isEmpty()) {
      return;
    }
    var all = new HashSet<>(refs);
    for (Settling settling : line.takeGathering(all)) {
      unsent(settling, lostBefore(settling.message()));
    }
    for (LeaseRef ref : all) {
      Lease lease = leases.get(ref);
      if (lease != null) {
        lease.takeAll().forEach(this::gone);
        lease.forget();
        forgetIfOver(lease);
      }
    }
  }

  @Override
  public void stored(List<Settling> settled, SettleReceipt.Result result) {
    for (Settling settling : settled) {
      if (settling.isExtension()) {
        extended(settling, result);
        continue;
      }
      switch (settling.kind()) {
        case ACK -> counters.acknowledgedMessages.increment();
        case NACK -> counters.nackedMessages.increment();
        case DEAD_LETTER -> counters.deadLetteredMessages.increment();
        default -> {
          // A release has no counter.
        }
      }
      answered(settling.message().lease());
      settling.succeed();
    }
  }

  @Override
  public void lost(List<Settling> settled, boolean byAnEarlierCopyPerhaps) {
    for (Settling settling : settled) {
      LeasedMessage message = settling.message();
      if (settling.isExtension()) {
        message.extending = null;
        Lease lease = message.lease();
        if (lease.isUndecided(message)) {
          lease.decided(message);
          gone(message);
        }
        Settling after = message.afterExtension;
        message.afterExtension = null;
        if (after != null) {
          unsent(after, lostBefore(message));
        }
        answered(lease);
        settling.fail(lostBefore(message));
      } else if (byAnEarlierCopyPerhaps) {
        counters.unknownMessages.increment();
        answered(message.lease());
        settling.fail(
            new OutcomeUnknown(
                Code.OUTCOME_UNKNOWN,
                message
                    + ": the stream broke after the decision was sent, and the lease has ended,"
                    + " by the decision or before it"));
      } else {
        counters.lostMessages.increment();
        answered(message.lease());
        settling.fail(lostBefore(message));
      }
    }
  }

  @Override
  public void failed(List<Settling> settled, KeelException why) {
    for (Settling settling : settled) {
      LeasedMessage message = settling.message();
      if (settling.isExtension()) {
        decideNow(message);
      } else if (why instanceof OutcomeUnknown) {
        counters.unknownMessages.increment();
      }
      answered(message.lease());
      settling.fail(why);
    }
  }

  private void extended(Settling settling, SettleReceipt.Result result) {
    LeasedMessage message = settling.message();
    Lease lease = message.lease();
    message.extended(
        result.getDeadlineMillis(),
        clock.nanoTime() + TimeUnit.MILLISECONDS.toNanos(settling.millis()));
    if (result.hasLease() && !result.getLease().equals(lease.ref())) {
      Lease divided = leases.computeIfAbsent(result.getLease(), Lease::new);
      if (lease.isUndecided(message)) {
        lease.decided(message);
        divided.add(List.of(message));
      } else if (message.afterExtension != null) {
        lease.answered();
        divided.asked();
      }
      message.moveTo(divided);
      forgetIfOver(divided);
    }
    decideNow(message);
    answered(lease);
    settling.succeed();
  }

  /** Sends the decision that waited for an extension, which has ended. */
  private void decideNow(LeasedMessage message) {
    message.extending = null;
    Settling after = message.afterExtension;
    message.afterExtension = null;
    if (after != null) {
      line.add(after);
    }
  }

  /** Fails a decision or an extension that was never sent. */
  private void unsent(Settling settling, LeaseLost why) {
    LeasedMessage message = settling.message();
    if (settling.isExtension()) {
      message.extending = null;
      Settling after = message.afterExtension;
      message.afterExtension = null;
      if (after != null) {
        unsent(after, why);
      }
    } else {
      credit.released(settling.counted());
      counters.lostMessages.increment();
    }
    answered(message.lease());
    settling.fail(why);
  }

  private void gone(LeasedMessage message) {
    message.gone(lostBefore(message));
    credit.decided(message.recordSize());
    credit.released(1);
    counters.lostMessages.increment();
  }

  private void answered(Lease lease) {
    lease.answered();
    forgetIfOver(lease);
  }

  private void forgetIfOver(Lease lease) {
    if (lease.isOver(clock)) {
      leases.remove(lease.ref(), lease);
    }
  }

  private static LeaseLost lostBefore(LeasedMessage message) {
    return new LeaseLost(
        "%s, attempt %d: the lease has ended; the message is redelivered unless settled elsewhere"
            .formatted(message, message.attempt()));
  }

  private List<LeasedMessage> parse(Delivery delivery, Lease lease, long arrivedNanos) {
    var messages = new ArrayList<LeasedMessage>();
    ByteString records = delivery.getRecords();
    CodedInputStream in = records.newCodedInput();
    int range = 0;
    try {
      for (OffsetRange offsets : delivery.getOffsetsList()) {
        long stored =
            range < delivery.getStoreTimesMillisCount() ? delivery.getStoreTimesMillis(range) : 0;
        for (int i = 0; i < offsets.getCount(); i++) {
          int size = in.readRawVarint32();
          int from = in.getTotalBytesRead();
          in.skipRawBytes(size);
          messages.add(
              new LeasedMessage(
                  session,
                  lease,
                  delivery.getAttempt(),
                  delivery.getDeadlineMillis(),
                  arrivedNanos,
                  new ReadMessage(
                      topic,
                      delivery.getLease().getQueue(),
                      offsets.getFirst() + i,
                      stored,
                      records.substring(from, from + size))));
        }
        range++;
      }
      if (!in.isAtEnd()) {
        throw new IllegalArgumentException(
            "delivered extra bytes after its " + messages.size() + " messages");
      }
    } catch (IOException e) {
      throw new IllegalArgumentException(
          "delivered records that end within message " + messages.size(), e);
    }
    return messages;
  }
}
