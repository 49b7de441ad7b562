package io.keelmq.broker.replica.jraft;

import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcProcessor;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.alipay.sofa.jraft.util.RpcFactoryHelper;
import io.keelmq.broker.replica.snapshot.Snapshots.Published;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a follower from acknowledging entries that its disk has refused, and from refusing entries
 * that its snapshot covers ({@link CoveredEntries}).
 *
 * <p>After a broken connection the leader resends the entries that were not answered. The follower
 * still has these entries in memory, so JRaft queues an empty task after the ones that wait for the
 * disk. If those fail, JRaft still answers the empty task with success (LogManagerImpl, seen in
 * 1.4.1), and the leader would count entries that are not on this follower's disk. So a success for
 * entries is sent only while the log accepts writes: a failed write poisons the log before the next
 * task runs.
 *
 * <p>Thread-safe.
 */
public final class AppendAnswers {

  private static final Logger LOG = LoggerFactory.getLogger(AppendAnswers.class);

  private static final int LINES_APART = 500;

  private final RpcProcessor<AppendEntriesRequest> raft;
  private final BooleanSupplier logFailed;
  private final Supplier<Published> snapshot;
  private final LongAdder requests = new LongAdder();
  private final LongAdder withheld = new LongAdder();
  private final AtomicLong contradictions = new AtomicLong();

  /**
   * @param raft JRaft's own processor
   * @param logFailed whether entries that were passed to the log may be missing from it
   * @param snapshot the newest snapshot published on this replica
   */
  AppendAnswers(
      RpcProcessor<AppendEntriesRequest> raft,
      BooleanSupplier logFailed,
      Supplier<Published> snapshot) {
    this.raft = raft;
    this.logFailed = logFailed;
    this.snapshot = snapshot;
  }

  /** AppendEntries requests with entries, received from leaders. */
  public long requests() {
    return requests.sum();
  }

  /** Successes that were not sent to the leader. */
  public long withheld() {
    return withheld.sum();
  }

  /** Call this for one request after the other, in their order. */
  void handleRequest(RpcContext caller, AppendEntriesRequest request) {
    Published newest = snapshot.get();
    if (CoveredEntries.contradict(request, newest)) {
      contradicted(caller, request, newest);
      return;
    }
    AppendEntriesRequest uncovered = CoveredEntries.cut(request, newest);
    if (request.getEntriesCount() == 0) {
      raft.handleRequest(caller, uncovered);
    } else {
      requests.increment();
      raft.handleRequest(
          new AmendedCaller(caller, answer -> whileLogIsSound(caller, answer)), uncovered);
    }
  }

  /** Refuses the request: JRaft would report any entries below the applied index as stored. */
  private void contradicted(RpcContext caller, AppendEntriesRequest request, Published newest) {
    // The leader repeats the request several times a second.
    if (contradictions.getAndIncrement() % LINES_APART == 0) {
      LOG.error(
          "{} sent entries up to {} that contradict this replica's snapshot: it does not lead, or"
              + " has lost acknowledged entries; its entries are refused",
          request.getServerId(),
          newest.index());
    }
    caller.sendResponse(
        RpcFactoryHelper.responseFactory()
            .newResponse(
                AppendEntriesResponse.getDefaultInstance(),
                RaftError.EINVAL,
                "entries up to %d of term %d are committed, received different ones",
                newest.index(),
                newest.term()));
  }

  private Object whileLogIsSound(RpcContext caller, Object response) {
    boolean confirms = response instanceof AppendEntriesResponse answer && answer.getSuccess();
    if (!confirms || !logFailed.getAsBoolean()) {
      return response;
    }
    withheld.increment();
    LOG.warn("entries are not acknowledged to {}: the log failed", caller.getRemoteAddress());
    return RpcFactoryHelper.responseFactory()
        .newResponse(
            AppendEntriesResponse.getDefaultInstance(),
            RaftError.EIO,
            "the log of this replica has failed");
  }
}
