package io.keelmq.broker.replica.membership;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.error.RaftError;
import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.replica.datadir.ReplicaIdentity;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Chooses the replica that a leader transfers leadership to when the caller names none. JRaft
 * chooses the replica with the longest log, and does not know that one whose disk stalls refuses:
 * it raises the term, steps down, and the group has no leader until an election timeout ends. Such
 * replicas report this every second, and are excluded. Replicas whose disk failed or stalled
 * recently are used only if there is no other.
 *
 * <p>Thread-safe. The reports are lost with the process and received again within a second.
 */
public final class TransferTargets {

  /** A replica without such a report for this long stands for election again, or does not run. */
  static final long HEARD_MILLIS = 3_000;

  private final PeerId self;
  private final Supplier<Node> node;
  private final Roster roster;
  private final LongSupplier nanos;
  private final Map<String, LastReport> notStanding = new ConcurrentHashMap<>();

  /** Guarded by this: the next attempt after a failed one chooses another replica. */
  private int tries;

  /**
   * @param node throws {@link IllegalStateException} while there is no node
   */
  public TransferTargets(PeerId self, Supplier<Node> node, Roster roster, LongSupplier nanos) {
    this.self = self;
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

  /** Empty if no replica can take over. */
  Optional<PeerId> next() {
    List<Member> others =
        roster.voters().stream()
            .filter(member -> !ReplicaIdentity.peerId(member).equals(self))
            .toList();
    if (others.stream().allMatch(member -> lately(member).isEmpty())) {
      return Optional.of(PeerId.ANY_PEER);
    }
    List<PeerId> alive = node.get().listAlivePeers();
    return oneOf(others, alive, latest -> latest.isEmpty())
        .or(() -> oneOf(others, alive, latest -> latest.map(LastReport::onProbation).orElse(true)));
  }

  private Optional<PeerId> oneOf(
      List<Member> others, List<PeerId> alive, Predicate<Optional<LastReport>> fit) {
    List<PeerId> fits =
        others.stream()
            .filter(member -> fit.test(lately(member)))
            .map(ReplicaIdentity::peerId)
            .filter(alive::contains)
            .toList();
    return fits.isEmpty() ? Optional.empty() : Optional.of(fits.get(nextIndex(fits.size())));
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
