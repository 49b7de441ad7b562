package io.keelmq.broker.replica.datadir;

import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.entity.PeerId;
import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.ReplicaControl.Plan;
import io.keelmq.broker.ReplicaControl.Refused;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.common.HostPort;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The identity of a replica: its plan, its node in that plan, and its stage. Immutable.
 *
 * <p>JRaft's own files contain no identity. A replica that lost its log but votes under its old
 * identity can make the group lose acknowledged entries. So the identity is on disk before Raft
 * starts, and no two data folders use the same incarnation in the peer id.
 */
public record ReplicaIdentity(Plan plan, String node, Stage stage) {

  /** What the data folder may contain besides the identity. */
  public enum Stage {
    /** Nothing; Raft has never run here. */
    PREPARED,
    /** Possibly a log: Raft was started with the plan's members. */
    STARTED,
    /** A log that has had at least one entry: the members come from it, and it must exist. */
    JOINED,
    /** Possibly a log: the leader assigned the incarnation, and all members come from its log. */
    REJOINING,
    /** Like {@link #JOINED}, for a replica that was {@link #REJOINING}. */
    REJOINED,
    /** Any data: the group has replaced this incarnation with another one. */
    REPLACED,
    /** Any data, which is being moved to the newest quarantine folder. */
    EMPTYING,
    /** Nothing in use; the node may rejoin the same cluster as another incarnation. */
    EMPTIED
  }

  /**
   * All incarnations have ten digits: JRaft finds a peer's metrics by a prefix of its printed id.
   */
  public static final int LEAST_INCARNATION = Limits.LEAST_INCARNATION;

  private static final Set<Integer> GROUP_SIZES = Set.of(1, 3, 5);
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,63}");

  /** Checks the plan of a new group. */
  public static Optional<String> flawOfNew(
      Plan plan, String node, String group, String raftAdvertised) {
    Optional<String> flaw = flawOfGroup(plan, group);
    return flaw.isEmpty() && !GROUP_SIZES.contains(plan.members().size())
        ? Optional.of(
            "the plan has %d members, expected 1, 3 or 5".formatted(plan.members().size()))
        : flaw(plan, node, group, raftAdvertised);
  }

  /**
   * Checks a plan for this replica.
   *
   * @return what is wrong with it and what to do; empty if it is valid
   */
  public static Optional<String> flaw(Plan plan, String node, String group, String raftAdvertised) {
    Optional<String> flawOfGroup = flawOfGroup(plan, group);
    if (flawOfGroup.isPresent()) {
      return flawOfGroup;
    }
    if (plan.members().size() > Limits.MAX_MEMBERS) {
      return Optional.of(
          "the plan has %d members, expected %d at most"
              .formatted(plan.members().size(), Limits.MAX_MEMBERS));
    }
    var seen = new HashSet<Object>();
    for (Member member : plan.members()) {
      Optional<String> flaw = flaw(member);
      if (flaw.isPresent()) {
        return flaw;
      }
      if (!seen.add("node " + member.node())
          || !seen.add("address " + member.raftAddress())
          || !seen.add(member.incarnation())) {
        return Optional.of(
            "member %s: node, raft address and incarnation must differ from those of the others"
                .formatted(member));
      }
    }
    return flawOfPlace(plan, node, raftAdvertised);
  }

  private static Optional<String> flawOfGroup(Plan plan, String group) {
    if (!NAME.matcher(plan.clusterId()).matches()) {
      return Optional.of(
          "cluster id \"%s\": expected %s".formatted(plan.clusterId(), NAME.pattern()));
    }
    if (!plan.brokerGroup().equals(group)) {
      return Optional.of(
          "the plan is for broker group \"%s\", this replica is configured for \"%s\": set broker.group or send the plan to a replica of its group"
              .formatted(plan.brokerGroup(), group));
    }
    return Optional.empty();
  }

  private static Optional<String> flaw(Member member) {
    if (!NAME.matcher(member.node()).matches()) {
      return Optional.of("node \"%s\": expected %s".formatted(member.node(), NAME.pattern()));
    }
    if (member.incarnation() < LEAST_INCARNATION) {
      return Optional.of(
          "incarnation %d of node %s: expected %d to %d"
              .formatted(
                  member.incarnation(), member.node(), LEAST_INCARNATION, Integer.MAX_VALUE));
    }
    try {
      int port = HostPort.parse(member.raftAddress()).port();
      HostPort.parse(member.clientAddress());
      return port > 0
          ? Optional.empty()
          : Optional.of("raft address of node %s has no port".formatted(member.node()));
    } catch (IllegalArgumentException e) {
      return Optional.of("node %s: %s".formatted(member.node(), e.getMessage()));
    }
  }

  private static Optional<String> flawOfPlace(Plan plan, String node, String raftAdvertised) {
    Optional<Member> self =
        plan.members().stream().filter(member -> member.node().equals(node)).findFirst();
    if (self.isEmpty()) {
      return Optional.of(
          "the plan does not name node \"%s\", but %s: set node, or send the plan to the right replica"
              .formatted(node, plan.members().stream().map(Member::node).toList()));
    }
    if (!self.get().raftAddress().equals(raftAdvertised)) {
      return Optional.of(
          "node %s has raft address %s in the plan and %s in its configuration: set raft.advertised to the planned address; a replica cannot move"
              .formatted(node, self.get().raftAddress(), raftAdvertised));
    }
    return Optional.empty();
  }

  /**
   * @throws Refused if this replica was prepared for another plan
   */
  public void requireSame(Plan wanted) throws Refused {
    if (plan.equals(wanted) && stage != Stage.EMPTIED) {
      return;
    }
    if (stage != Stage.PREPARED) {
      throw new Refused(
          Refused.Reason.ALREADY_INITIALIZED,
          "node %s is a replica of cluster %s already".formatted(node, plan.clusterId()));
    }
    throw new Refused(
        Refused.Reason.IDENTITY_MISMATCH,
        "node %s is prepared for cluster %s with another plan: repeat with the plan in its status"
            .formatted(node, plan.clusterId()));
  }

  public ReplicaIdentity at(Stage newStage) {
    return new ReplicaIdentity(plan, node, newStage);
  }

  public Member self() {
    return member(node).orElseThrow();
  }

  public PeerId peerId() {
    return peerId(self());
  }

  public Optional<Member> member(String name) {
    return plan.members().stream().filter(member -> member.node().equals(name)).findFirst();
  }

  public static PeerId peerId(Member member) {
    var address = HostPort.parse(member.raftAddress());
    return new PeerId(address.host(), address.port(), member.incarnation());
  }

  /** Whether the log has had an entry, and so must exist. */
  public boolean hasJoined() {
    return stage == Stage.JOINED || stage == Stage.REJOINED;
  }

  /** Whether the leader of an existing group assigned the incarnation. */
  public boolean wasGiven() {
    return stage == Stage.REJOINING || stage == Stage.REJOINED;
  }

  /** Whether Raft has never run on the data in this folder. */
  public boolean isBeforeRaft() {
    return stage == Stage.PREPARED || stage == Stage.EMPTIED;
  }

  /**
   * Why the quarantined replica cannot rejoin with this plan; empty if it can, or if nothing was
   * quarantined.
   */
  public Optional<String> flawOfReturn(Plan place) {
    if (stage != Stage.EMPTIED) {
      return Optional.empty();
    }
    if (!place.clusterId().equals(plan.clusterId())) {
      return Optional.of(
          "an incarnation in cluster %s was assigned to a replica of cluster %s"
              .formatted(place.clusterId(), plan.clusterId()));
    }
    return place.members().stream()
        .filter(each -> each.node().equals(node) && each.incarnation() == self().incarnation())
        .findFirst()
        .map(each ->
            "the assigned incarnation is %d, which was quarantined".formatted(each.incarnation()));
  }

  /** The identity after the first entry. */
  public ReplicaIdentity joined() {
    return at(wasGiven() ? Stage.REJOINED : Stage.JOINED);
  }

  /**
   * The members that Raft starts with: those of the plan when the group is created, otherwise none.
   * Once a log exists, the members come from it. An empty configuration prevents a replica without
   * a log from electing itself.
   */
  public Configuration initialConfiguration() {
    var members = new Configuration();
    if (stage == Stage.STARTED) {
      plan.members().forEach(member -> members.addPeer(peerId(member)));
    }
    return members;
  }
}
