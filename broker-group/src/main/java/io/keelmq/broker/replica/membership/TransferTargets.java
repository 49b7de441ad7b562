package io.keelmq.broker.replica.membership;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.error.RaftError;
import io.keelmq.broker.ReplicaControl.Member;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Chooses the replica that a leader transfers leadership to when the caller names none: the one
 * with the least left to store and apply. JRaft would compare only the logs, but a new leader
 * serves only when it has applied its log.
 *
 * <p>A replica whose disk stalls refuses: it raises the term, steps down, and the group has no
 * leader until an election timeout ends. Such replicas report this every second, and are excluded.
 * Replicas whose disk failed or stalled recently are used only if there is no other.
 *
 * <p>Thread-safe. The reports are lost with the process and received again within a second.
 */
public final class TransferTargets {

  /** A replica without such a report for this long stands for election again, or does not run. */
  static final long HEARD_MILLIS = 3_000;

  /** Another voter that answers the leader. */
  public record Candidate(PeerId peer, long storedIndex, long appliedIndex) {
    private long progress() {
      return storedIndex + appliedIndex;
    }
  }

  private final Supplier<List<Candidate>> candidates;
  private final Supplier<Node> node;
  private final Roster roster;
  private final LongSupplier nanos;
  private final Map<String, LastReport> notStanding = new ConcurrentHashMap<>();

  /** Guarded by this: equally good candidates take turns. */
  private int tries;

  /**
   * @param candidates throws {@link IllegalStateException} unless this replica leads
   * @param node throws {@link IllegalStateException} while there is no node
   */
  public TransferTargets(
      Supplier<List<Candidate>> candidates,
      Supplier<Node> node,
      Roster roster,
      LongSupplier nanos) {
    this.candidates = candidates;
    this.node = node;
    this.roster = roster;
    this.nanos = nanos;
  }

  /**
   * A replica of the group has reported that it does not stand for election.
   *
   * @param onProbation whether it takes over if no other replica can
   */
  public void doesNotStand(String replica, boolean onProbation) {
    if (roster.voter(replica).isPresent()) {
      notStanding.put(replica, new LastReport(nanos.getAsLong(), onProbation));
    }
  }

  /** Starts a transfer of leadership to a suitable replica; returns at once. */
  public Status transferLeadership() {
    return transferLeadership(Optional.empty());
  }

  /**
   * @param to the new leader; empty to choose a suitable replica
   */
  public Status transferLeadership(Optional<PeerId> to) {
    Optional<PeerId> target;
    try {
      target = to.or(this::next);
    } catch (IllegalStateException e) {
      // JRaft lists its peers only while it leads, and not during a transfer.
      return new Status(RaftError.EPERM, "this replica does not lead");
    }
    return target.isPresent()
        ? node.get().transferLeadershipTo(target.get())
        : new Status(
            RaftError.EAGAIN,
            "no other replica can take over: they do not answer, or their disks stall");
  }

  /** Whether a voter answers this leader, and has applied the log up to this index. */
  public boolean hasApplied(PeerId voter, long index) {
    try {
      return candidates.get().stream()
          .anyMatch(one -> one.peer().equals(voter) && one.appliedIndex() >= index);
    } catch (IllegalStateException e) {
      // The node lost leadership in between.
      return false;
    }
  }

  /** Empty if no replica can take over. */
  private Optional<PeerId> next() {
    List<Candidate> all = candidates.get();
    return bestOf(all, Optional::isEmpty)
        .or(() -> bestOf(all, latest -> latest.map(LastReport::onProbation).orElse(true)));
  }

  private Optional<PeerId> bestOf(List<Candidate> all, Predicate<Optional<LastReport>> fit) {
    List<Candidate> fits =
        all.stream().filter(one -> fit.test(roster.at(one.peer()).flatMap(this::lately))).toList();
    long most = fits.stream().mapToLong(Candidate::progress).max().orElse(0);
    List<PeerId> best =
        fits.stream().filter(one -> one.progress() == most).map(Candidate::peer).toList();
    return best.isEmpty() ? Optional.empty() : Optional.of(best.get(nextIndex(best.size())));
  }

  private synchronized int nextIndex(int of) {
    return Math.floorMod(tries++, of);
  }

  private Optional<LastReport> lately(Member member) {
    LastReport latest = notStanding.get(member.node());
    if (latest == null) {
      return Optional.empty();
    }
    if (nanos.getAsLong() - latest.atNanos() < TimeUnit.MILLISECONDS.toNanos(HEARD_MILLIS)) {
      return Optional.of(latest);
    }
    notStanding.remove(member.node(), latest);
    return Optional.empty();
  }

  /** The time and content of a replica's report. */
  private record LastReport(long atNanos, boolean onProbation) {}
}
