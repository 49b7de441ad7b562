package io.keelmq.nameserver;

import io.keelmq.common.HostPort;
import io.keelmq.v1.ReplicaReport;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.Voter;
import java.util.List;

/**
 * The last report of one replica, and whether the replica is present. Owned by {@link
 * RegisteredBrokerGroup}.
 *
 * <p>A replica that stopped reporting is absent: it is removed from the routes, but remembered for
 * a while, because the other replicas may still follow it. Then only its connection to this name
 * server is broken, and its addresses are still valid.
 */
final class Replica {

  private ReplicaReport report;
  private long stream;
  private long heardMillis;
  private boolean present;
  private long vouchedFromMillis;
  private long rememberedUntilMillis;

  void hear(long reportingStream, ReplicaReport heard, long nowMillis) {
    // Routes do not use the topics from here, and there may be many.
    report = heard.toBuilder().clearTopics().clearHasTopics().build();
    stream = reportingStream;
    heardMillis = nowMillis;
    present = true;
  }

  /**
   * Handles the end of the stream. The process has most likely stopped. Other replicas may still
   * name it as leader for a short time, because they have not noticed yet.
   */
  void leave(long nowMillis, long expiryMillis) {
    present = false;
    vouchedFromMillis = nowMillis + expiryMillis;
    rememberedUntilMillis = vouchedFromMillis + expiryMillis;
  }

  /** Handles a silence of {@code expiryMillis}: the other replicas had time to detect a failure. */
  void expire(long nowMillis, long expiryMillis) {
    present = false;
    vouchedFromMillis = heardMillis + expiryMillis / 2;
    rememberedUntilMillis = nowMillis + expiryMillis;
  }

  /** Shifts all times by a pause of this name server. */
  void skip(long pauseMillis) {
    heardMillis += pauseMillis;
    vouchedFromMillis += pauseMillis;
    rememberedUntilMillis += pauseMillis;
  }

  ReplicaReport report() {
    return report;
  }

  /** The address for clients. */
  HostPort client() {
    return HostPort.parse(report.getClientAddress());
  }

  /** The voters of its group as this replica reports them; empty if it does not report them. */
  List<Voter> voters() {
    return report.getVotersList();
  }

  long appliedIndex() {
    return report.getAppliedIndex();
  }

  long stream() {
    return stream;
  }

  boolean isPresent() {
    return present;
  }

  boolean isSilent(long nowMillis, long expiryMillis) {
    return present && nowMillis - heardMillis >= expiryMillis;
  }

  boolean isForgotten(long nowMillis) {
    return !present && nowMillis >= rememberedUntilMillis;
  }

  boolean isInitialized() {
    return report.getRole() != ReplicaRole.UNINITIALIZED;
  }

  /** Whether its report counts for {@code term}: only such reports determine the term's leader. */
  boolean speaksFor(long term) {
    return present && isInitialized() && report.getTerm() == term;
  }

  boolean claimsToLead(long term) {
    return speaksFor(term) && report.getRole() == ReplicaRole.LEADER;
  }

  /**
   * Whether a report of {@code witness} that this replica leads {@code term} counts.
   *
   * <p>This replica's own report takes precedence. If it is a follower in the same term, it has
   * stepped down, because a candidacy would have raised the term. If it is uninitialized, it has
   * lost its data. If it is a candidate, or reported an earlier term, its report is only out of
   * date, and its own claim will follow.
   */
  boolean mayLead(long term, Replica witness) {
    if (!present) {
      return witness.heardMillis >= vouchedFromMillis;
    }
    return isInitialized()
        && (report.getTerm() != term
            || report.getRole() == ReplicaRole.CANDIDATE
            || report.getRole() == ReplicaRole.LEADER);
  }
}
