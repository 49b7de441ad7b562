package io.keelmq.chaos.checks;

import io.keelmq.chaos.checks.Event.Outcome;
import io.keelmq.chaos.checks.Event.Settling;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * A deliverable message is delivered within {@link #LIMIT_NANOS} of the time in which a consumer of
 * the group waits for one, not counting pauses. For a new message the time starts when its send was
 * acknowledged, for a leased one at the end of its lease, and for a released one at its release. In
 * FIFO groups a message is deliverable when all earlier ones in its message group are acknowledged.
 *
 * <p>A consumer waits if it requests messages, has a free slot, and has not received any for a
 * moment: a consumer that receives other messages is working off a backlog. A second, much longer
 * limit covers that case, so that no message is skipped for ever.
 *
 * <p>Messages that may have been acknowledged, or may be dead letters, are not checked.
 */
public final class NeverHidden extends LeaseCheck {

  /** Two seconds after the end of the lease. */
  static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** A consumer that has received a message within this time is not waiting. */
  static final long SERVED_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** After the end of the lease, while consumers with free slots receive other messages. */
  static final long PASSED_OVER_NANOS = TimeUnit.SECONDS.toNanos(20);

  /** How long the leases of a consumer last after its stream broke. */
  static final long SESSION_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Timeline timeline;
  private final LogCatalog catalog;
  private final Map<Integer, MessageStates> messageStates;
  private final Map<Integer, Waiting> waiting = new HashMap<>();
  private final UnsettledCounts holdings;
  private final EveryMessageEnds ends;
  private final PriorityQueue<Due> dues = new PriorityQueue<>(Comparator.comparingLong(Due::nanos));
  private final long limitNanos;
  private long longestNanos;

  /** The previous owner of the message that is being delivered. */
  private int holderBefore;

  private record Due(long nanos, MessageState messageState, int version) {}

  /** The total time for which consumers of a group have waited for messages. */
  private static final class Waiting {
    private final ConsumerGroupRules rules;
    private final Set<Integer> polling = new HashSet<>();

    /** When each consumer last received a message. */
    private final Map<Integer, Long> served = new HashMap<>();

    private long sinceNanos;
    private long hungryNanos;

    /** Like {@code hungryNanos}, but also counts time in which they received other messages. */
    private long askingNanos;

    Waiting(ConsumerGroupRules rules) {
      this.rules = rules;
    }
  }

  /**
   * @param toleranceNanos in addition to the limit
   */
  NeverHidden(
      Timeline timeline,
      LogCatalog catalog,
      Map<Integer, MessageStates> messageStates,
      EveryMessageEnds ends,
      long toleranceNanos) {
    super("no message is hidden for more than 2 s after its lease while a consumer waits");
    this.ends = ends;
    this.limitNanos = LIMIT_NANOS + toleranceNanos;
    this.timeline = timeline;
    this.holdings = new UnsettledCounts(timeline);
    this.catalog = catalog;
    this.messageStates = messageStates;
  }

  /** The longest delay after the end of a lease. */
  long longestMillis() {
    return TimeUnit.NANOSECONDS.toMillis(longestNanos);
  }

  @Override
  void time(long nanos) {
    while (!dues.isEmpty() && dues.peek().nanos() <= nanos) {
      Due due = dues.remove();
      passTo(due.nanos());
      if (due.version() == due.messageState().dueVersion) {
        becomesDue(due.messageState(), due.nanos());
      }
    }
    passTo(nanos);
  }

  private void passTo(long nanos) {
    for (long end = holdings.nextEnd(nanos); end < nanos; end = holdings.nextEnd(nanos)) {
      advanceAll(end);
      holdings.pass(end);
    }
    advanceAll(nanos);
  }

  @Override
  void visible(MessageState messageState, long nanos) {
    if (messageState.deliveries == 0) {
      schedule(messageState, nanos);
    }
  }

  @Override
  void beforeTook(Event.Took took, MessageState messageState, Event.LeaseName done) {
    holderBefore = messageState.consumer;
    if (done == null && messageState.due && !messageState.isStale(took)) {
      judge(messageState, took.nanos());
    }
  }

  @Override
  void afterTook(Event.Took took, MessageState messageState) {
    holdings.took(messageState, holderBefore);
    waiting(messageState.group.group()).served.put(took.consumer(), took.nanos());
    if (messageState.renews) {
      notDue(messageState);
    } else {
      schedule(messageState, timeline.nanos(messageState.latestEndMillis));
    }
  }

  @Override
  void settles(Event.Settles event, MessageState messageState) {
    if (event.how() != Settling.EXTEND) {
      holdings.decided(messageState);
    }
    // Until the outcome is known, no delivery is expected.
    if (event.how() == Settling.ACK || event.how() == Settling.DEAD_LETTER) {
      notDue(messageState);
    }
  }

  @Override
  void settled(Event.Settled event, MessageState messageState) {
    if (event.how() == Settling.ACK && event.outcome() == Outcome.OK) {
      notDue(messageState);
      releaseNext(messageState, event.nanos());
    } else if (event.outcome() == Outcome.OK) {
      switch (event.how()) {
        case NACK ->
            schedule(
                messageState,
                event.nanos() + TimeUnit.MILLISECONDS.toNanos(messageState.nackMillis));
        case RELEASE -> schedule(messageState, event.nanos());
        case EXTEND -> extended(messageState);
        default -> notDue(messageState);
      }
    }
  }

  /** The answer may come after a decision that ended the lease. */
  private void extended(MessageState messageState) {
    if (!messageState.mayBeDone()) {
      schedule(messageState, timeline.nanos(messageState.latestEndMillis));
    }
  }

  @Override
  void left(Event.Leaves event, MessageState messageState) {
    holdings.left(event.consumer());
    if (!messageState.mayBeDone()) {
      long end = event.nanos() + SESSION_NANOS;
      schedule(
          messageState,
          messageState.renews ? end : Math.min(end, timeline.nanos(messageState.latestEndMillis)));
    }
  }

  @Override
  void polls(int group, Event.OfConsumer event, boolean begins) {
    Waiting waits = waiting(group);
    advance(waits, event.nanos());
    if (begins) {
      waits.polling.add(event.consumer());
    } else {
      waits.polling.remove(event.consumer());
    }
  }

  @Override
  void end(long nanos) {
    time(nanos);
    for (MessageStates group : messageStates.values()) {
      for (MessageState messageState : group.open()) {
        // The last attempts of a dead letter went to consumers that never handed them out.
        if (messageState.due && !ends.isDead(messageState)) {
          judge(messageState, nanos);
        }
      }
    }
  }

  private void judge(MessageState messageState, long nanos) {
    long hidden = hungry(messageState, nanos) - messageState.hungryAtDue;
    long passedOver = waiting(messageState.group.group()).askingNanos - messageState.askingAtDue;
    longestNanos = Math.max(longestNanos, hidden);
    if (hidden > limitNanos) {
      report(
          "%s was hidden for %d ms after attempt %d while a consumer of the group waited"
              .formatted(
                  messageState, TimeUnit.NANOSECONDS.toMillis(hidden), messageState.attempt));
    }
    if (passedOver > PASSED_OVER_NANOS + limitNanos) {
      report(
          "%s was skipped for %d ms after attempt %d"
              .formatted(
                  messageState, TimeUnit.NANOSECONDS.toMillis(passedOver), messageState.attempt));
    }
    messageState.due = false;
  }

  private void becomesDue(MessageState messageState, long nanos) {
    // After its last attempt, a message becomes a dead letter and is not redelivered.
    boolean mayDie =
        messageState.deliveries > 0 && messageState.attempt >= messageState.group.maxAttempts();
    messageState.heldBack = behind(messageState);
    if (!mayDie && !messageState.heldBack) {
      messageState.due = true;
      messageState.hungryAtDue = hungry(messageState, nanos);
      messageState.askingAtDue = waiting(messageState.group.group()).askingNanos;
    }
  }

  /** FIFO: whether it waits for an earlier message. */
  private boolean behind(MessageState messageState) {
    return messageState.group.fifo()
        && !messageStates
            .get(messageState.group.group())
            .isFree(catalog, messageState.queue, messageState.offset);
  }

  private void releaseNext(MessageState acked, long nanos) {
    if (!acked.group.fifo()) {
      return;
    }
    MessageStates group = messageStates.get(acked.group.group());
    long behind = catalog.behind(acked.queue, acked.offset);
    while (behind >= 0 && group.isAcked(acked.queue, behind)) {
      behind = catalog.behind(acked.queue, behind);
    }
    MessageState next = behind < 0 ? null : group.find(acked.queue, behind);
    if (next != null && next.heldBack) {
      schedule(next, nanos);
    }
  }

  private void schedule(MessageState messageState, long nanos) {
    notDue(messageState);
    dues.add(new Due(nanos, messageState, messageState.dueVersion));
  }

  private static void notDue(MessageState messageState) {
    messageState.dueVersion++;
    messageState.due = false;
    messageState.heldBack = false;
  }

  private long hungry(MessageState messageState, long nanos) {
    Waiting group = waiting(messageState.group.group());
    advance(group, nanos);
    return group.hungryNanos;
  }

  private Waiting waiting(int group) {
    return waiting.computeIfAbsent(group, key -> new Waiting(messageStates.get(key).group()));
  }

  private void advanceAll(long nanos) {
    waiting.values().forEach(group -> advance(group, nanos));
  }

  private void advance(Waiting group, long nanos) {
    if (nanos <= group.sinceNanos) {
      return;
    }
    long asking = Long.MAX_VALUE;
    for (int consumer : group.polling) {
      if (holdings.hasCapacity(consumer, group.rules)) {
        Long served = group.served.get(consumer);
        asking = Math.min(asking, served == null ? Long.MIN_VALUE : served + SERVED_NANOS);
      }
    }
    if (asking != Long.MAX_VALUE) {
      group.askingNanos += owed(group.sinceNanos, nanos);
      group.hungryNanos += owed(Math.max(group.sinceNanos, asking), nanos);
    }
    group.sinceNanos = nanos;
  }

  private long owed(long from, long to) {
    return from < to ? to - from - timeline.pausedNanos(from, to) : 0;
  }
}
