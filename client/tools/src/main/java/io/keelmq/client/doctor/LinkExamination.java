package io.keelmq.client.doctor;

import io.keelmq.client.ClusterStatus.GroupState;
import io.keelmq.client.ClusterStatus.ReplicaState;
import io.keelmq.client.doctor.Finding.Kind;
import io.keelmq.v1.PeerProgress;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReplicaStatus;
import io.keelmq.v1.UnreachablePeer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Checks that the replicas of a group reach each other, and this machine the leader. Stateless. */
public final class LinkExamination {
  /** A follower that has not heard its leader for this long does not show that it runs. */
  static final long MAX_LEADER_SILENT_MILLIS = 3_000;

  private LinkExamination() {}

  public static List<Finding> of(GroupState group) {
    var findings = new ArrayList<Finding>();
    unreachableLeader(group).ifPresent(leader -> findings.add(leaderFinding(group, leader)));
    for (ReplicaStatus status : statuses(group)) {
      Map<String, List<UnreachablePeer>> byNode =
          status.getUnreachablePeersList().stream()
              .collect(
                  Collectors.groupingBy(
                      UnreachablePeer::getNode, TreeMap::new, Collectors.toList()));
      byNode.forEach((peer, ports) -> findings.add(peerFinding(group, status, peer, ports)));
      for (PeerProgress peer : status.getPeersList()) {
        boolean isNamed =
            status.getUnreachablePeersList().stream()
                .anyMatch(port -> peer.getPeerId().startsWith(port.getAddress() + ":"));
        if (!peer.getAlive() && !isNamed) {
          findings.add(
              Finding.warning(
                  Kind.PEER_SILENT,
                  status.getNode(),
                  "is the leader and has no contact with its peer " + peer.getPeerId(),
                  "check that this peer runs and that its raft address can be reached from "
                      + status.getNode()));
        }
      }
    }
    return findings;
  }

  /** The leader that followers hear, if it does not answer this machine and has no successor. */
  static Optional<String> unreachableLeader(GroupState group) {
    List<ReplicaStatus> statuses = statuses(group);
    long term = statuses.stream().mapToLong(ReplicaStatus::getTerm).max().orElse(0);
    return statuses.stream()
        .filter(status -> status.getTerm() == term && status.getRole() != ReplicaRole.LEADER)
        .filter(status -> status.getLeaderSilentMillis() < MAX_LEADER_SILENT_MILLIS)
        .map(ReplicaStatus::getLeaderNode)
        .filter(leader -> !leader.isEmpty() && !answers(group, leader))
        .findFirst();
  }

  static boolean answers(GroupState group, String node) {
    return statuses(group).stream().anyMatch(status -> status.getNode().equals(node));
  }

  private static Finding leaderFinding(GroupState group, String leader) {
    String at =
        group.replicas().stream()
            .map(ReplicaState::route)
            .filter(route -> route.getNode().equals(leader))
            .map(route -> " at " + route.getClientAddress())
            .findFirst()
            .orElse("");
    String followers =
        statuses(group).stream()
            .filter(status -> status.getLeaderNode().equals(leader))
            .map(ReplicaStatus::getNode)
            .collect(Collectors.joining(", "));
    return Finding.warning(
        Kind.LEADER_UNREACHABLE,
        leader,
        "leads %s, but cannot be reached from here%s".formatted(followers, at),
        "check the network and the firewalls between this machine and " + leader);
  }

  private static Finding peerFinding(
      GroupState group, ReplicaStatus from, String peer, List<UnreachablePeer> ports) {
    String path = "the network and the firewalls between %s and %s".formatted(from.getNode(), peer);
    return Finding.warning(
        Kind.PEER_SILENT,
        from.getNode(),
        "cannot reach %s at %s"
            .formatted(
                peer,
                ports.stream().map(LinkExamination::text).collect(Collectors.joining(" and "))),
        answers(group, peer)
            ? "%s runs: check %s".formatted(peer, path)
            : "check that %s runs, and %s".formatted(peer, path));
  }

  private static String text(UnreachablePeer port) {
    return port.getAddress()
        + switch (port.getPort()) {
          case RAFT -> " (Raft port)";
          case CLIENT -> " (client port)";
          case PORT_UNSPECIFIED, UNRECOGNIZED -> "";
        };
  }

  private static List<ReplicaStatus> statuses(GroupState group) {
    return group.replicas().stream().flatMap(replica -> replica.status().stream()).toList();
  }
}
