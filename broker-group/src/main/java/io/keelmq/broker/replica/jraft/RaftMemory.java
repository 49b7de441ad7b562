package io.keelmq.broker.replica.jraft;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.rpc.RpcRequests.GetFileRequest;
import io.keelmq.broker.memory.MemoryBudget;
import io.keelmq.broker.memory.MemoryShare;
import io.keelmq.broker.memory.MemoryUse;
import io.keelmq.broker.replica.replication.FollowerLag;
import java.util.OptionalInt;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * JRaft's options, and the bytes that JRaft may keep in memory. Thread-safe.
 *
 * <p>JRaft limits the requests in flight to a follower by their number, but a request may have ten
 * times its usual size. JRaft reads that limit before each request, so the value returned here
 * depends on the bytes in flight ({@link RaftTransport} counts them). One request to each follower
 * is always allowed, so that a slow follower does not keep entries from the others. {@link
 * Standbys} have a pipeline of their own.
 */
public final class RaftMemory extends RaftOptions {

  /** AppendEntries requests in flight to one follower while memory is available. */
  static final int INFLIGHT_APPENDS = 16;

  /**
   * Bytes in flight to all followers together; above it each follower gets one request at a time.
   * It is enough for 130 MB/s over 30 ms. More would only queue, and delay the heartbeats: a leader
   * steps down when requests are not answered within the election timeout. With the largest entries
   * in flight to two followers the total stays within the memory share, and below {@link
   * RaftSocket#MOST_UNSENT_BYTES}.
   */
  static final int PIPELINE_BYTES = 4 << 20;

  /** JRaft stops adding entries to a request at this size. */
  static final int APPEND_BYTES = 1 << 20;

  /** A follower has an entry in Netty's buffer, in the request, and in JRaft's copy. */
  static final int COPIES = 3;

  /** Here, because the transport knows a node only by its options. */
  public final FollowerLag followers = new FollowerLag();

  public final Standbys standbys = new Standbys();

  private final MemoryShare log;
  private final MemoryShare replication;
  private final MemoryShare snapshots;

  volatile Supplier<OptionalInt> unhandledAnswers = OptionalInt::empty;
  volatile BooleanSupplier servesStandby = () -> false;

  public RaftMemory(MemoryBudget budget) {
    this.log = budget.share(MemoryUse.RAFT_LOG);
    this.replication = budget.share(MemoryUse.REPLICATION);
    this.snapshots = budget.share(MemoryUse.SNAPSHOTS);
    setMaxLogsInMemoryBytes(log.limitBytes());
    setMaxBodySize(APPEND_BYTES);
    setMaxReplicatorInflightMsgs(INFLIGHT_APPENDS);
  }

  /** Call this before the node is initialized. */
  public void limitReplicatorsOf(Node node) {
    unhandledAnswers = () -> JRaftInternals.unhandledAnswers(node);
    servesStandby = () -> standbys.haveReplicatorOnThisThread(node);
  }

  /**
   * A replicator sends nothing while it has more requests in flight than this number. With more
   * unhandled answers than this number, it sends everything again. So the number of those answers
   * stops it while a request is unanswered, and never causes a repeat. Followers get the fixed
   * limit.
   */
  @Override
  public int getMaxReplicatorInflightMsgs() {
    long toStandbys = standbys.bytesInFlight.get();
    long inFlight =
        servesStandby.getAsBoolean() ? toStandbys : replication.usedBytes() - toStandbys;
    boolean enough = inFlight > (long) COPIES * PIPELINE_BYTES || replication.isFull();
    return enough
        ? Math.min(INFLIGHT_APPENDS, unhandledAnswers.get().orElse(INFLIGHT_APPENDS))
        : INFLIGHT_APPENDS;
  }

  /** The maximum size of a snapshot chunk. For a small file JRaft requests 2 GiB. */
  long pieceBytes(GetFileRequest piece) {
    return Math.min(piece.getCount(), getMaxByteCountPerRpc());
  }

  MemoryShare replication() {
    return replication;
  }

  MemoryShare snapshots() {
    return snapshots;
  }

  /**
   * Whether JRaft has so many entries in memory that no more can be accepted. JRaft has the same
   * limit for each node, but several nodes share the memory.
   */
  public boolean isLogFull(Supplier<Node> node) {
    if (log.isFull()) {
      // The last measurement may be a second old.
      measureLog(node.get());
    }
    return log.isFull();
  }

  /** Measures JRaft's entries in memory. */
  public void measureLog(Node node) {
    log.measured(JRaftInternals.logBytesInMemory(node));
  }
}
