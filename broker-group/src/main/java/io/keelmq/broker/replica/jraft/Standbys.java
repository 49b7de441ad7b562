package io.keelmq.broker.replica.jraft;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.util.ThreadId;
import io.keelmq.broker.replica.replication.FollowerLag;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The learners that stay learners, as the leader serves them. They may be far away, so their
 * progress and their bytes in flight are counted apart, and never slow down the voters.
 * Thread-safe.
 */
public final class Standbys {

  /** It only decides which entries the leader keeps. */
  public final FollowerLag lag = new FollowerLag();

  /** Their part of the memory for replication. */
  final AtomicLong bytesInFlight = new AtomicLong();

  /** By the name that requests have. */
  private volatile Map<String, PeerId> peers = Map.of();

  public void set(List<PeerId> standbys) {
    peers = standbys.stream().collect(Collectors.toMap(PeerId::toString, Function.identity()));
  }

  public boolean include(String peer) {
    return peers.containsKey(peer);
  }

  boolean haveReplicatorOnThisThread(Node node) {
    for (PeerId peer : peers.values()) {
      ThreadId replicator = JRaftInternals.replicators(node).getReplicator(peer);
      if (replicator != null && JRaftInternals.lock(replicator).isHeldByCurrentThread()) {
        return true;
      }
    }
    return false;
  }
}
