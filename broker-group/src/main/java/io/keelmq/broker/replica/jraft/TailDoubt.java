package io.keelmq.broker.replica.jraft;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import io.keelmq.raftlog.SegmentedLog;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Restricts the votes of a replica that may have lost entries which it had confirmed.
 *
 * <p>Raft's voter protects its entries by comparing the candidate's log with its own. This replica
 * also compares it with a <em>bound</em>: a log that ends there or later has every lost entry that
 * is committed, or can still be. The same holds for its vote for itself, so the doubt ends when its
 * own log reaches the bound. No timeout ends it. docs/internals/members.md explains each bound.
 *
 * <p>Thread-safe. The lock guards the bound and the reports; JRaft is never called under it.
 * Nothing here survives a restart, which begins with the highest bound again.
 */
public final class TailDoubt {

  /** Far more than the voters of two configurations. */
  private static final int MAX_REPORTS = 64;

  /**
   * The end of a replica's log.
   *
   * @param voters of its last configuration, both halves of a joint one; empty if not known
   */
  record LogEnd(LogId last, Set<String> voters) {}

  private final String self;
  private final long startTerm;
  private final Supplier<LogEnd> own;
  private final Map<String, LogEnd> reports = new HashMap<>();
  private LogId bound;
  private volatile boolean ended;

  /**
   * @param startTerm the stored term at the start; no lost entry was confirmed in a later one
   * @param own may wait for the lock of the node
   */
  TailDoubt(String self, long startTerm, Supplier<LogEnd> own) {
    this.self = self;
    this.startTerm = startTerm;
    this.own = own;
    this.bound = new LogId(0, startTerm + 1);
  }

  /** For a replica whose log is complete. */
  public static TailDoubt none() {
    var none = new TailDoubt("", 0, () -> new LogEnd(new LogId(), Set.of()));
    none.end();
    return none;
  }

  /**
   * For a replica whose log has a tail in doubt.
   *
   * @param node empty until it runs
   */
  public static TailDoubt of(
      PeerId self, long startTerm, SegmentedLog log, Supplier<Optional<Node>> node) {
    return new TailDoubt(
        self.toString(),
        startTerm,
        () -> {
          long last = log.last();
          return new LogEnd(
              new LogId(last, log.term(last).orElse(0)),
              node.get().map(JRaftInternals::voters).orElse(Set.of()));
        });
  }

  /** Whether this replica votes and stands like any other. May wait for the lock of the node. */
  public boolean isSettled() {
    if (!ended) {
      LogEnd end = own.get();
      lowerToBestLog(end);
      if (reachesBound(end.last())) {
        end();
      }
    }
    return ended;
  }

  /** Lifts the restriction, whatever the log lacks. */
  public void end() {
    ended = true;
  }

  /**
   * Learns from a heartbeat. The leader's commit index would not do: the leader may still count a
   * confirmation that this replica sent before it lost the entry.
   */
  void heard(AppendEntriesRequest request) {
    if (!ended && request.getTerm() == startTerm) {
      RequestNotes.lastIndex(request).ifPresent(last -> lower(new LogId(last, startTerm)));
    }
  }

  /** Learns from a request for a vote or a pre-vote. Empty if JRaft may decide it. */
  Optional<RequestVoteResponse> refusal(RequestVoteRequest request) {
    if (ended) {
      return Optional.empty();
    }
    var last = new LogId(request.getLastLogIndex(), request.getLastLogTerm());
    long senderTerm = request.getPreVote() ? request.getTerm() - 1 : request.getTerm();
    // In an earlier term, the sender could still accept a lost entry after its report.
    if (senderTerm > startTerm && request.getPeerId().equals(self)) {
      report(request.getServerId(), new LogEnd(last, RequestNotes.voters(request)));
    }
    if (isSettled() || reachesBound(last)) {
      return Optional.empty();
    }
    // The sender adopts this term, so that its next request counts as a report.
    return Optional.of(
        RequestVoteResponse.newBuilder().setGranted(false).setTerm(startTerm + 1).build());
  }

  private synchronized void report(String sender, LogEnd end) {
    if (reports.size() < MAX_REPORTS || reports.containsKey(sender)) {
      reports.put(sender, end);
    }
  }

  /**
   * A better log decides who has to report, because the lost entries may have changed the voters.
   */
  private synchronized void lowerToBestLog(LogEnd known) {
    Optional<LogEnd> better =
        known.voters().stream()
            .map(reports::get)
            .filter(Objects::nonNull)
            .max(Comparator.comparing(LogEnd::last))
            .filter(best -> best.last().compareTo(known.last()) > 0);
    if (better.isPresent()) {
      LogEnd best = better.get();
      lowerToBestLog(best.voters().isEmpty() ? new LogEnd(best.last(), known.voters()) : best);
    } else if (!known.voters().isEmpty()
        && known.voters().stream().allMatch(one -> one.equals(self) || reports.containsKey(one))) {
      lower(known.last());
    }
  }

  private synchronized void lower(LogId enough) {
    if (!reachesBound(enough)) {
      bound = enough;
    }
  }

  private synchronized boolean reachesBound(LogId last) {
    return last.compareTo(bound) >= 0;
  }
}
