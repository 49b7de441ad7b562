package io.keelmq.broker.replica.membership;

import com.alipay.sofa.jraft.entity.PeerId;
import io.keelmq.broker.Leadership;
import io.keelmq.broker.Leadership.Role;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The current leader, as last reported by Raft. Any thread may read it. Written by the apply
 * thread, by the reply thread when the members' addresses changed, and by {@code LeaderPoller},
 * under the lock, which guards the fields that the next {@link Leadership} is built from. No
 * callback runs under it.
 */
public final class LeadershipView {

  private static final Logger LOG = LoggerFactory.getLogger(LeadershipView.class);

  private final PeerId self;
  private final Roster roster;
  private final Runnable onChange;

  private long term;
  private Optional<PeerId> leader = Optional.empty();
  private boolean votes;

  private long version;

  private volatile Leadership current;

  /**
   * @param votes whether this replica was a voter when it was stopped
   * @param onChange called on the writing thread after each change
   */
  public LeadershipView(PeerId self, Roster roster, boolean votes, Runnable onChange) {
    this.self = self;
    this.roster = roster;
    this.votes = votes;
    this.onChange = onChange;
    this.current =
        new Leadership(votes ? Role.FOLLOWER : Role.LEARNER, 0, Optional.empty(), Optional.empty());
  }

  public Leadership current() {
    return current;
  }

  public void leads(long newTerm) {
    publish(newTerm, Optional.of(self));
  }

  public void follows(PeerId newLeader, long newTerm) {
    publish(newTerm, Optional.of(newLeader.copy()));
  }

  public void noLeader() {
    publish(current.term(), Optional.empty());
  }

  /** This replica lost leadership. */
  public void noLongerItself() {
    noLonger(self);
  }

  /** A replica lost leadership; another leader may already be known. */
  public void noLonger(PeerId formerLeader) {
    synchronized (this) {
      if (leader.filter(known -> !known.equals(formerLeader)).isPresent()) {
        return;
      }
      change(term, Optional.empty());
    }
    onChange.run();
  }

  /** Incremented with each change of leader, so that a caller can detect outdated information. */
  public synchronized long version() {
    return version;
  }

  /** Whether this is the leader that was last reported. */
  public synchronized boolean isLeader(PeerId peer) {
    return leader.filter(peer::equals).isPresent();
  }

  /**
   * Raft follows a leader that the apply thread has not reported yet. The term stays the last one
   * that was reported.
   *
   * @param seen the version before Raft was asked; if it has changed, nothing happens
   */
  public void heardOf(PeerId newLeader, long seen) {
    synchronized (this) {
      if (seen != version || newLeader.equals(self) || current.isLeader() || isLeader(newLeader)) {
        return;
      }
      change(term, Optional.of(newLeader.copy()));
    }
    LOG.info("following, leader={}: the apply thread has not reported it yet", newLeader);
    onChange.run();
  }

  /** A configuration was committed. */
  public void configured(List<PeerId> voters) {
    synchronized (this) {
      votes = voters.contains(self);
    }
    refresh();
  }

  /** Members were added, removed or replaced: looks up names and addresses again. */
  public void refresh() {
    synchronized (this) {
      Leadership before = current;
      // Until Raft has reported a leader there is nothing to look up.
      current = now(before.role() == Role.CANDIDATE);
      if (current.equals(before)) {
        return;
      }
    }
    onChange.run();
  }

  private void publish(long newTerm, Optional<PeerId> newLeader) {
    synchronized (this) {
      change(newTerm, newLeader);
    }
    onChange.run();
  }

  /** Called under the lock. */
  private void change(long newTerm, Optional<PeerId> newLeader) {
    version++;
    term = newTerm;
    leader = newLeader;
    current = now(leader.isEmpty());
  }

  private Leadership now(boolean candidate) {
    Role role =
        leader.filter(self::equals).isPresent()
            ? Role.LEADER
            : !votes
                ? Role.LEARNER
                : candidate && leader.isEmpty() ? Role.CANDIDATE : Role.FOLLOWER;
    var member = leader.flatMap(roster::at);
    return new Leadership(
        role, term, member.map(found -> found.node()), member.map(found -> found.clientAddress()));
  }
}
