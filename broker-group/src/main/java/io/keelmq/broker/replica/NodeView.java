package io.keelmq.broker.replica;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.entity.PeerId;
import io.keelmq.broker.ReplicaControl.Peer;
import io.keelmq.broker.replica.snapshot.SnapshotTrigger;
import io.keelmq.server.Scheduler;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The running Raft node's view of itself and its peers. Thread-safe.
 *
 * <p>A node in its error state, or one that is shutting down, does not answer. Then the last known
 * values are returned.
 */
final class NodeView implements SnapshotTrigger.Raft {

  private static final Logger LOG = LoggerFactory.getLogger(NodeView.class);

  private final PeerId self;
  private final Supplier<Node> node;
  private final Scheduler scheduler;
  private volatile long committed;
  private volatile long applied;

  /**
   * @param node throws {@link IllegalStateException} while there is no node
   */
  NodeView(PeerId self, Supplier<Node> node, Scheduler scheduler) {
    this.self = self;
    this.node = node;
    this.scheduler = scheduler;
  }

  /** The last committed index that this replica knows. */
  long committedIndex() {
    long index = read(Node::getLastCommittedIndex, committed);
    committed = index;
    return index;
  }

  /** JRaft's own applied index, which includes its configuration entries. */
  @Override
  public long appliedIndex() {
    long index = read(Node::getLastAppliedLogIndex, applied);
    applied = index;
    return index;
  }

  @Override
  public void snapshot(Closure done) {
    node.get().snapshot(done);
  }

  /**
   * Waits until a node that was shut down has ended, at most {@code millis}: a node whose disk
   * hangs never ends.
   */
  void awaitEnd(long millis) throws InterruptedException {
    var joining = scheduler.thread("raft-join", this::join);
    joining.start();
    joining.join(millis);
    if (joining.isAlive()) {
      LOG.warn("Raft has not stopped after {} ms; continuing the shutdown", millis);
    }
  }

  private void join() {
    try {
      node.get().join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private long read(ToLongFunction<Node> gauge, long last) {
    try {
      return gauge.applyAsLong(node.get());
    } catch (IllegalStateException e) {
      LOG.debug("not active", e);
      return last;
    }
  }

  /**
   * On the leader, the other members and whether they answer. JRaft does not report their progress.
   * Empty on other replicas.
   */
  List<Peer> peers() {
    try {
      Node leader = node.get();
      Set<PeerId> alive = new HashSet<>(leader.listAlivePeers());
      alive.addAll(leader.listAliveLearners());
      return Stream.concat(leader.listPeers().stream(), leader.listLearners().stream())
          .filter(peer -> !peer.equals(self))
          .map(peer -> new Peer(peer.toString(), alive.contains(peer)))
          .toList();
    } catch (IllegalStateException e) {
      // The replica lost leadership in between.
      return List.of();
    }
  }
}
