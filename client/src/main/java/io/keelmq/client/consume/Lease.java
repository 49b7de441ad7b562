package io.keelmq.client.consume;

import io.keelmq.v1.LeaseRef;
import io.keelmq.v1.SettlementKind;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A lease of this consumer: its undecided messages, and the number of decisions that the broker has
 * not answered. It is kept, and listed to a new stream, until both are zero, and after it expired
 * for as long as a broker may not know that. Owned by the loop, except the lowest returned offset,
 * which application threads share.
 */
final class Lease {

  private static final long REMEMBERED_NANOS = TimeUnit.SECONDS.toNanos(60);

  private final LeaseRef ref;
  private final TreeMap<Long, LeasedMessage> undecided = new TreeMap<>();

  /** The offsets delivered under this lease, in ascending order. */
  private long[] delivered = new long[0];

  private int unanswered;
  private OptionalLong rememberedUntil = OptionalLong.empty();

  /** The lowest offset that the application has returned to the group. */
  private final AtomicLong lowestReturned = new AtomicLong(Long.MAX_VALUE);

  /** Whether the broker settles the messages in order, although they have no message group. */
  private volatile boolean inQueueOrder;

  Lease(LeaseRef ref) {
    this.ref = ref;
  }

  LeaseRef ref() {
    return ref;
  }

  void keepQueueOrder() {
    inQueueOrder = true;
  }

  boolean isInQueueOrder() {
    return inQueueOrder;
  }

  /** Called by the thread that decides, before the loop processes the decision. */
  void returned(long offset) {
    lowestReturned.accumulateAndGet(offset, Math::min);
  }

  /**
   * True if an earlier message was returned; in FIFO groups this one is then redelivered after it.
   */
  boolean isAfterReturned(long offset) {
    return lowestReturned.get() < offset;
  }

  boolean wasDelivered(long offset) {
    return Arrays.binarySearch(delivered, offset) >= 0;
  }

  /**
   * @param messages in offset order, none of them delivered before
   */
  void add(List<LeasedMessage> messages) {
    int known = delivered.length;
    delivered = Arrays.copyOf(delivered, known + messages.size());
    for (LeasedMessage message : messages) {
      delivered[known++] = message.offset();
      undecided.put(message.offset(), message);
    }
    if (known > messages.size()) {
      Arrays.sort(delivered);
    }
  }

  boolean isUndecided(LeasedMessage message) {
    return undecided.get(message.offset()) == message;
  }

  void decided(LeasedMessage message) {
    undecided.remove(message.offset());
  }

  /** Removes and returns the messages after this offset. */
  List<LeasedMessage> takeAbove(long offset) {
    return takeAll(undecided.tailMap(offset, false));
  }

  List<LeasedMessage> takeAll() {
    return takeAll(undecided);
  }

  /** Releases messages that the application has not seen, before their expiry costs an attempt. */
  void releaseWaiting(LeaseClock clock) {
    for (LeasedMessage message : List.copyOf(undecided.values())) {
      if (clock.endsSoon(message) && message.take()) {
        message.settle(SettlementKind.RELEASE, 0);
      }
    }
  }

  /**
   * Removes the messages whose lease has expired. Their delivery is remembered: for the next
   * leader, the lease can last longer by the length of an election.
   */
  List<LeasedMessage> takeLapsed(LeaseClock clock) {
    var lapsed = new ArrayList<LeasedMessage>();
    for (LeasedMessage message : undecided.values()) {
      if (message.extending == null && clock.isOver(message)) {
        lapsed.add(message);
      }
    }
    lapsed.forEach(this::decided);
    if (!lapsed.isEmpty()) {
      rememberedUntil = OptionalLong.of(clock.nanoTime() + REMEMBERED_NANOS);
    }
    return lapsed;
  }

  /** Called when the broker knows that the lease has ended. */
  void forget() {
    rememberedUntil = OptionalLong.empty();
  }

  void asked() {
    unanswered++;
  }

  void answered() {
    unanswered--;
  }

  /** True when the application has decided all messages of the lease. */
  boolean isDecided() {
    return undecided.isEmpty();
  }

  boolean isOver(LeaseClock clock) {
    return undecided.isEmpty()
        && unanswered == 0
        && (rememberedUntil.isEmpty() || clock.nanoTime() - rememberedUntil.getAsLong() >= 0);
  }

  private static List<LeasedMessage> takeAll(NavigableMap<Long, LeasedMessage> messages) {
    var taken = new ArrayList<>(messages.values());
    messages.clear();
    return taken;
  }
}
