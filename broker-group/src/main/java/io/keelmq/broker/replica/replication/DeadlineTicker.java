package io.keelmq.broker.replica.replication;

import io.keelmq.broker.Proposal;
import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.v1.log.AdvanceTime;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Advances log time. When a deadline is due, the leader proposes {@link AdvanceTime}, one at a time
 * and at most ten a second; none in an idle group. Only if a command left some of the due work
 * undone, the next one follows without a pause.
 *
 * <p>Every replica remembers the earliest deadline that was reported to it, so a new leader
 * continues where the old one stopped. Deadlines from before this process started are not known, so
 * each leadership begins with one proposal, whose effects report them. Thread-safe.
 */
public final class DeadlineTicker {

  private static final long LEAST_MILLIS_BETWEEN = 100;
  private static final long NONE = Long.MAX_VALUE;
  private static final long NOTHING_SERVED = -1;

  private final LogClock clock;
  private final LongSupplier nanos;
  private final BooleanSupplier leads;
  private final Consumer<Proposal> proposer;

  private long earliestMillis = NONE;
  private boolean proposed;
  private long lastProposedNanos;

  /** Log time of the last command. Work that was due by then and still is was left undone. */
  private long servedMillis = NOTHING_SERVED;

  public DeadlineTicker(
      LogClock clock, LongSupplier nanos, BooleanSupplier leads, Consumer<Proposal> proposer) {
    this.clock = clock;
    this.nanos = nanos;
    this.leads = leads;
    this.proposer = proposer;
    this.lastProposedNanos = nanos.getAsLong() - LEAST_MILLIS_BETWEEN * 1_000_000;
  }

  /** Remembers the deadlines that the state machine reported. */
  public void observe(List<Effect> effects) {
    if (learn(effects)) {
      tick();
    }
  }

  /** True if due work was left undone and the next command can follow. */
  private synchronized boolean learn(List<Effect> effects) {
    for (Effect effect : effects) {
      if (effect instanceof Effect.DueAt due) {
        earliestMillis = Math.min(earliestMillis, due.timeMillis());
      }
    }
    return !proposed && leftDue();
  }

  private boolean leftDue() {
    return earliestMillis <= servedMillis;
  }

  /** Call this when this replica becomes leader. */
  public synchronized void leads() {
    earliestMillis = 0;
    servedMillis = NOTHING_SERVED;
  }

  /** Whether {@link #tick} would propose a command. Never blocks. */
  public boolean isDue() {
    return leads.getAsBoolean() && isDue(nanos.getAsLong(), clock.now());
  }

  private synchronized boolean isDue(long now, long logMillis) {
    boolean rested = now - lastProposedNanos >= LEAST_MILLIS_BETWEEN * 1_000_000;
    return !proposed
        && earliestMillis != NONE
        && logMillis >= earliestMillis
        && (rested || leftDue());
  }

  /** Call this soon when {@link #isDue}; at other times it does nothing. */
  public void tick() {
    if (!leads.getAsBoolean() || !takeDue()) {
      return;
    }
    // Not under this object's lock: the outcome may be reported immediately.
    proposer.accept(
        new Proposal(
            Optional.empty(),
            Commands.of(AdvanceTime.getDefaultInstance()),
            List.of(),
            this::ended));
  }

  private synchronized boolean takeDue() {
    long now = nanos.getAsLong();
    long logMillis = clock.now();
    if (!isDue(now, logMillis)) {
      return false;
    }
    proposed = true;
    lastProposedNanos = now;
    servedMillis = logMillis;
    // The command's own effects report what is still due after it.
    earliestMillis = NONE;
    return true;
  }

  private void ended(ProposalOutcome outcome) {
    if (settle(outcome)) {
      tick();
    }
  }

  /** True if due work was left undone; the effects may be reported before or after the outcome. */
  private synchronized boolean settle(ProposalOutcome outcome) {
    proposed = false;
    if (!(outcome instanceof ProposalOutcome.Applied)) {
      earliestMillis = 0;
      servedMillis = NOTHING_SERVED;
    }
    return leftDue();
  }
}
