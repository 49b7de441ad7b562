package io.keelmq.broker.replica.jraft;

import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Gives this replica precedence in an election over one that has just started. Raft compares only
 * logs. But a starting replica still applies its log, its client port may be closed, and its JVM is
 * cold, so all calls of its group would wait for it.
 *
 * <p>A candidate with a longer log is never refused, because this replica could not win its vote.
 * In each term, the precedence ends after half an election timeout, because this replica may be
 * unable to reach a majority.
 *
 * <p>Thread-safe. The lock guards the term and the time of the precedence.
 */
public final class Seniority {

  /** A replica counts as starting for this long. */
  static final Duration STARTING = Duration.ofMinutes(1);

  /** Replicas that start within this time of each other are equals. */
  static final Duration TOGETHER = Duration.ofSeconds(10);

  private final LongSupplier nanos;
  private final long startNanos;
  private long claimedTerm;
  private long claimedNanos;

  Seniority(LongSupplier nanos) {
    this.nanos = nanos;
    this.startNanos = nanos.getAsLong();
  }

  long uptimeMillis() {
    return TimeUnit.NANOSECONDS.toMillis(nanos.getAsLong() - startNanos);
  }

  /**
   * Whether this replica should refuse a pre-vote and stand itself.
   *
   * @param own the end of this replica's log
   */
  synchronized boolean claimsPrecedence(
      RequestVoteRequest preVote, LogId own, long electionTimeoutMillis) {
    var last = new LogId(preVote.getLastLogIndex(), preVote.getLastLogTerm());
    if (!isStarting(preVote) || last.compareTo(own) > 0) {
      return false;
    }
    if (preVote.getTerm() > claimedTerm) {
      claimedTerm = preVote.getTerm();
      claimedNanos = nanos.getAsLong();
    }
    return nanos.getAsLong() - claimedNanos
        < TimeUnit.MILLISECONDS.toNanos(electionTimeoutMillis) / 2;
  }

  private boolean isStarting(RequestVoteRequest candidate) {
    OptionalLong millis = RequestNotes.uptimeMillis(candidate);
    return millis.isPresent()
        && millis.getAsLong() < STARTING.toMillis()
        && uptimeMillis() - millis.getAsLong() > TOGETHER.toMillis();
  }
}
