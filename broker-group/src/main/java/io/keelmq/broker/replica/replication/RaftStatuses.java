package io.keelmq.broker.replica.replication;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.error.RaftError;
import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.ProposalOutcome.Reason;

/**
 * Maps the status of a failed entry to the outcome of its commands.
 *
 * <p>JRaft uses one code, EPERM, both for an entry that it refused immediately and for one that was
 * appended before its leader stepped down. Only the texts differ. Unless the entry is known to be
 * refused, it must be treated as appended: the next leader may commit it. The texts are those of
 * {@code NodeImpl.executeApplyingTasks} and {@code NodeImpl.apply} in JRaft 1.4.1. A test with a
 * real node detects changes.
 */
final class RaftStatuses {

  private static final String NOT_LEADER = "Is not leader.";
  private static final String OTHER_TERM = "expected_term=";

  private RaftStatuses() {}

  static ProposalOutcome outcome(Status status) {
    String text = status.getErrorMsg() == null ? "" : status.getErrorMsg();
    if (status.getRaftError() == RaftError.EBUSY) {
      return busy(text);
    }
    boolean refused =
        status.getRaftError() == RaftError.EPERM
            && (text.equals(NOT_LEADER) || text.startsWith(OTHER_TERM));
    return refused
        ? new ProposalOutcome.NotProposed(Reason.NOT_LEADER, "this replica does not lead its group")
        : new ProposalOutcome.Unknown(status.getRaftError() + ": " + text);
  }

  private static ProposalOutcome busy(String text) {
    if (text.startsWith("Is transferring leadership")) {
      return new ProposalOutcome.NotProposed(
          Reason.NOT_LEADER, "this replica is transferring its leadership");
    }
    if (text.startsWith("Node is busy") || text.endsWith("log manager is busy.")) {
      return new ProposalOutcome.NotProposed(
          Reason.OVERLOADED, "the leader's disk is behind with its log: try again shortly");
    }
    // Not one of the texts that 1.4.1 returns before appending.
    return new ProposalOutcome.Unknown(RaftError.EBUSY + ": " + text);
  }
}
