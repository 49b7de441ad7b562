package io.keelmq.chaos.checks;

import io.keelmq.chaos.checks.Event.LeaseName;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.IntPredicate;

/**
 * In FIFO groups a message is delivered only when every earlier message of its message group is
 * acknowledged, dead, or in the same lease. The messages of a lease are handed out in order.
 *
 * <p>Checks only the previous message: those before it were checked when it was delivered.
 */
public final class MessageGroupOrder extends LeaseCheck {

  private final Timeline timeline;
  private final LogCatalog catalog;
  private final Map<Integer, MessageStates> messageStates;
  private final Map<Integer, Event.Took> lastTaken = new HashMap<>();
  private final IntPredicate renews;
  private final EveryMessageEnds ends;

  /**
   * Messages that were overtaken. They must be dead letters whose last attempts went to consumers
   * that handed them out late or never; the dead letter topic has to confirm this. The value is the
   * delivery that overtook.
   */
  private final Map<MessageState, Event.Took> passed = new LinkedHashMap<>();

  MessageGroupOrder(
      Timeline timeline,
      LogCatalog catalog,
      Map<Integer, MessageStates> messageStates,
      EveryMessageEnds ends,
      IntPredicate renews) {
    super("FIFO groups get the messages of a message group in order");
    this.timeline = timeline;
    this.renews = renews;
    this.catalog = catalog;
    this.messageStates = messageStates;
    this.ends = ends;
  }

  @Override
  void beforeTook(Event.Took took, MessageState messageState, LeaseName done) {
    boolean stale = done != null || messageState.isStale(took) || isLate(took, messageState);
    if (!stale) {
      orderInLease(took);
    }
    ConsumerGroupRules group = messageStates.get(took.group()).group();
    if (stale || !group.fifo()) {
      return;
    }
    long before = catalog.before(took.queue(), took.offset());
    if (before < 0 || messageStates.get(took.group()).isAcked(took.queue(), before)) {
      return;
    }
    MessageState earlier = messageStates.get(took.group()).find(took.queue(), before);
    if (earlier == null || earlier.deliveries == 0) {
      report(
          "delivered, but the previous message of its message group, offset %d, was not: %s"
              .formatted(before, took));
    } else if (!earlier.lease.equals(took.lease())
        && !earlier.mayBeOver(
            timeline.wallMillis(took.nanos()) + RedeliveryExplained.TOLERANCE_MILLIS)) {
      passed.putIfAbsent(earlier, took);
    }
  }

  @Override
  void afterTook(Event.Took took, MessageState messageState) {
    Event.Took next = passed.get(messageState);
    if (next != null && !endedBefore(took, next)) {
      passed.remove(messageState);
      report(overtaken(messageState, next));
    }
  }

  @Override
  void end(long nanos) {
    passed.forEach((messageState, next) -> {
      if (!ends.isDead(messageState)) {
        report(overtaken(messageState, next));
      }
    });
  }

  /** Whether a lease was granted before the next one, and had expired when that was handed out. */
  private boolean endedBefore(Event.Took took, Event.Took next) {
    return took.lease().compareTo(next.lease()) < 0
        && took.deadlineMillis()
            <= timeline.wallMillis(next.nanos()) + RedeliveryExplained.TOLERANCE_MILLIS;
  }

  private static String overtaken(MessageState earlier, Event.Took next) {
    return "delivered, but the previous message of its message group, offset %d, is neither acknowledged nor dead-lettered: %s"
        .formatted(earlier.offset, next);
  }

  /**
   * After a pause, a client hands out messages that it received before their lease ended: it cannot
   * know that other consumers have continued.
   */
  private boolean isLate(Event.Took took, MessageState messageState) {
    long grantedNanos = timeline.nanos(took.deadlineMillis() - messageState.group.leaseMillis());
    return timeline.wallMillis(took.nanos()) > took.deadlineMillis()
        && (!renews.test(took.consumer()) || timeline.pausedNanos(grantedNanos, took.nanos()) > 0);
  }

  private void orderInLease(Event.Took took) {
    Event.Took last = lastTaken.put(took.consumer(), took);
    if (last != null
        && last.lease().equals(took.lease())
        && last.queue() == took.queue()
        && last.offset() > took.offset()) {
      report("delivered after offset %d of the same lease: %s".formatted(last.offset(), took));
    }
  }
}
