package io.keelmq.broker.replica.archive;

import io.keelmq.broker.ArchivePeers;
import io.keelmq.broker.ReplicaControl;
import io.keelmq.broker.state.machine.Members.MemberRecord;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.v1.ArchiveStatus;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * The members of the group, and what the others have last reported about the archive. Each one has
 * its own way to the store, and a wrong mount or URL affects only that one. So the leader believes
 * what a majority of the voters finds there. Thread-safe.
 */
public final class OtherReplicas {

  private final String node;
  private final ReplicaControl.Plan plan;
  private final StateView state;
  private final ArchivePeers peers;

  /** By node. A member that does not answer has none. */
  private final Map<String, ArchiveStatus> reports = new ConcurrentSkipListMap<>();

  private final Set<String> asked = ConcurrentHashMap.newKeySet();

  /**
   * @param node this replica
   */
  public OtherReplicas(String node, ReplicaControl.Plan plan, StateView state, ArchivePeers peers) {
    this.node = node;
    this.plan = plan;
    this.state = state;
    this.peers = peers;
  }

  ArchivePeers peers() {
    return peers;
  }

  /** Asks for new reports, and does not wait for them. */
  void ask() {
    List<ReplicaControl.Member> others = others();
    reports.keySet().retainAll(others.stream().map(ReplicaControl.Member::node).toList());
    for (ReplicaControl.Member other : others) {
      if (asked.add(other.node())) {
        peers
            .status(other)
            .whenComplete((status, _) -> {
              reports.compute(other.node(), (_, _) -> status);
              asked.remove(other.node());
            });
      }
    }
  }

  /** Only a leader asks, so the reports of an earlier term are outdated. */
  void forget() {
    reports.clear();
  }

  Map<String, ArchiveStatus> reports() {
    return Collections.unmodifiableMap(reports);
  }

  /**
   * The highest value that a majority of the voters has reached.
   *
   * @param own what this replica would report
   */
  long reachedByMajority(ArchiveStatus own, ToLongFunction<ArchiveStatus> reported) {
    long[] values =
        plan.voters(state.members()).stream()
            .map(voter ->
                voter.node().equals(node)
                    ? own
                    : reports.getOrDefault(voter.node(), ArchiveStatus.getDefaultInstance()))
            .mapToLong(reported)
            .sorted()
            .toArray();
    return values[(values.length - 1) / 2];
  }

  /** All other members, also those without a vote. */
  List<ReplicaControl.Member> others() {
    List<MemberRecord> records = state.members();
    Stream<ReplicaControl.Member> all =
        records.isEmpty()
            ? plan.members().stream()
            : records.stream()
                .map(member ->
                    new ReplicaControl.Member(
                        member.node(),
                        member.raftAddress(),
                        member.voting(),
                        member.clientAddress()));
    return all.filter(member -> !member.node().equals(node)).toList();
  }
}
