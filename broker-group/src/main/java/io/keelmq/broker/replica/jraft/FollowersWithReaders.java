package io.keelmq.broker.replica.jraft;

import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The followers that have {@link WaitingReaders}, as their leader knows them from their answers.
 * They get each entry at once, and a heartbeat as soon as it is committed. JRaft alone would report
 * the commit with its next request. Thread-safe; never blocks.
 */
final class FollowersWithReaders {

  /**
   * @param reportedIndex the last entry that a request has allowed the follower to apply
   */
  private record Follower(PeerId peer, AtomicLong reportedIndex) {

    /** Returns false if the follower knows it already. */
    boolean report(long index) {
      return reportedIndex.getAndAccumulate(index, Math::max) < index;
    }
  }

  /** By the text of the peer's id. One without a replicator is removed at the next commit. */
  private final Map<String, Follower> followers = new ConcurrentHashMap<>();

  /** A follower has accepted entries or a heartbeat. */
  void answered(String peer, AppendEntriesResponse answer) {
    if (RequestNotes.hasNoReaders(answer)) {
      followers.remove(peer);
    } else {
      followers.computeIfAbsent(peer, id -> new Follower(PeerId.parsePeer(id), new AtomicLong()));
    }
  }

  /** A request with entries has the commit index too, and spares a heartbeat. */
  void sent(AppendEntriesRequest request) {
    Follower follower = followers.get(request.getPeerId());
    if (follower != null) {
      long lastIndex = request.getPrevLogIndex() + request.getEntriesCount();
      follower.report(Math.min(request.getCommittedIndex(), lastIndex));
    }
  }

  boolean include(Object replicator, FollowerSends.Raft raft) {
    for (Follower follower : followers.values()) {
      if (raft.isReplicatorOf(follower.peer(), replicator)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Call this after a commit, and after JRaft has handled an answer to entries: a heartbeat commits
   * only the entries that its receiver has confirmed.
   */
  void reportCommit(FollowerSends.Raft raft) {
    for (Follower follower : followers.values()) {
      long confirmedIndex = raft.confirmedIndex(follower.peer());
      if (confirmedIndex < 0) {
        followers.values().remove(follower);
      } else if (follower.report(Math.min(raft.committedIndex(), confirmedIndex))) {
        raft.sendHeartbeat(follower.peer());
      }
    }
  }
}
