package io.keelmq.broker.state.machine;

import static io.keelmq.broker.state.model.Outcome.invalid;

import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.Names;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.v1.log.AnnounceReplica;
import io.keelmq.v1.log.JoinReplica;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.RecordMembers;
import io.keelmq.v1.log.ReplicaLeft;
import io.keelmq.v1.log.ReplicaVotes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The group's members: their addresses, and the current incarnation of each.
 *
 * <p>Raft's configuration entries in the same log decide who votes. These rows contain what Raft
 * does not know, and changes in progress. They are written before Raft's configuration is changed,
 * and again after it, so that the next leader can continue where the last one stopped.
 *
 * <p>After the initial ones, incarnations are assigned only here. Each is higher than all earlier
 * ones, so none is assigned twice. Owned by the apply thread.
 */
public final class Members {

  /**
   * The record of a member.
   *
   * @param voting the incarnation that votes; 0 if none does
   * @param joining the last assigned incarnation, if it does not vote yet; otherwise 0
   * @param bootId of the process that {@code joining} was assigned to
   * @param staysLearner {@code joining} does not become a voter until an operator promotes it
   * @param leaving the node is being removed
   */
  public record MemberRecord(
      String node,
      String raftAddress,
      String clientAddress,
      int voting,
      int joining,
      long bootId,
      boolean staysLearner,
      boolean leaving) {

    MemberRecord withJoining(String newClientAddress, int incarnation, long newBootId) {
      return new MemberRecord(
          node,
          raftAddress,
          newClientAddress,
          voting,
          incarnation,
          newBootId,
          staysLearner,
          leaving);
    }

    MemberRecord withVoting(int incarnation) {
      return new MemberRecord(
          node, raftAddress, clientAddress, incarnation, 0, bootId, false, leaving);
    }

    MemberRecord withStaysLearner(boolean stays) {
      return new MemberRecord(
          node, raftAddress, clientAddress, voting, joining, bootId, stays, leaving);
    }

    /** A replacement that is already joining takes the place of the demoted voter. */
    MemberRecord withoutVote() {
      int learner = joining == 0 ? voting : joining;
      return new MemberRecord(node, raftAddress, clientAddress, 0, learner, bootId, true, leaving);
    }

    MemberRecord withLeaving() {
      return new MemberRecord(
          node, raftAddress, clientAddress, voting, joining, bootId, staysLearner, true);
    }

    /** Whether the node is to stay a learner, but Raft may still count its vote. */
    public boolean demoted() {
      return voting != 0 && staysLearner;
    }

    /** Whether the node was added, but its replica has not joined yet. */
    public boolean announced() {
      return voting == 0 && joining == 0;
    }

    /**
     * The change of this member that is in progress, as text for a message; empty if there is none.
     */
    public Optional<String> underWay() {
      if (leaving) {
        return Optional.of(node + " is being removed");
      }
      if (demoted()) {
        return Optional.of(node + " is becoming a standby");
      }
      if (announced()) {
        return Optional.of(node + " was added and has not come yet");
      }
      return joining != 0 && !staysLearner
          ? Optional.of(node + " joins as incarnation " + joining)
          : Optional.empty();
    }
  }

  private static final int STAYS_LEARNER = 1;
  private static final int LEAVING = 2;

  private final Tables tables;

  Members(Tables tables) {
    this.tables = tables;
  }

  static List<MemberRecord> all(TableReads tables) {
    byte[] prefix = Keys.prefix('M');
    var memberRecords = new ArrayList<MemberRecord>();
    for (var row : tables.range(Table.CATALOG, prefix, Keys.after(prefix), Limits.MAX_MEMBERS)) {
      memberRecords.add(read(new RowReader(row.key()).skip(1).text(), row.value()));
    }
    // Keys begin with the length of the name, so the rows are not in the order of names.
    memberRecords.sort((a, b) -> a.node().compareTo(b.node()));
    return memberRecords;
  }

  /**
   * Deletes all members from a backup that becomes another cluster, which then records its own. Not
   * a command: this happens once, before any replica gets the rows.
   */
  public static void forgetAll(Tables tables) {
    all(tables)
        .forEach(memberRecord -> tables.delete(Table.CATALOG, Keys.member(memberRecord.node())));
    tables.delete(Table.CATALOG, Keys.incarnation());
  }

  static Optional<MemberRecord> find(TableReads tables, String node) {
    return tables.get(Table.CATALOG, Keys.member(node)).map(row -> read(node, row));
  }

  Outcome apply(LogCommand command) {
    return switch (command.getCommandCase()) {
      case RECORD_MEMBERS -> record(command.getRecordMembers());
      case JOIN_REPLICA -> join(command.getJoinReplica());
      case ANNOUNCE_REPLICA -> announce(command.getAnnounceReplica());
      case PROMOTE_REPLICA -> promote(command.getPromoteReplica().getNode());
      case DEMOTE_REPLICA -> demote(command.getDemoteReplica().getNode());
      case RETIRE_REPLICA -> retire(command.getRetireReplica().getNode());
      case REPLICA_VOTES -> votes(command.getReplicaVotes());
      case REPLICA_LEFT -> left(command.getReplicaLeft());
      default ->
          throw new IllegalArgumentException(command.getCommandCase() + " changes no member");
    };
  }

  private Outcome record(RecordMembers command) {
    if (!all(tables).isEmpty()) {
      return Outcome.of(new Reply.Done());
    }
    if (command.getFoundersList().isEmpty() || command.getFoundersCount() > Limits.MAX_MEMBERS) {
      return Outcome.rejected(
          Rejection.INVALID,
          command.getFoundersCount() + " members: expected 1 to " + Limits.MAX_MEMBERS);
    }
    int highest = 0;
    for (var founder : command.getFoundersList()) {
      Optional<Outcome> flaw =
          flaw(founder.getNode(), founder.getRaftAddress(), founder.getClientAddress());
      if (flaw.isPresent()) {
        return flaw.get();
      }
      if (founder.getIncarnation() < Limits.LEAST_INCARNATION) {
        return Outcome.rejected(
            Rejection.INVALID,
            "incarnation %d of %s: expected %d or more"
                .formatted(founder.getIncarnation(), founder.getNode(), Limits.LEAST_INCARNATION));
      }
      highest = Math.max(highest, founder.getIncarnation());
    }
    for (var founder : command.getFoundersList()) {
      put(
          new MemberRecord(
              founder.getNode(),
              founder.getRaftAddress(),
              founder.getClientAddress(),
              founder.getIncarnation(),
              0,
              0,
              false,
              false));
    }
    tables.put(Table.CATALOG, Keys.incarnation(), Rows.int64(highest));
    return changed();
  }

  private Outcome join(JoinReplica command) {
    Optional<MemberRecord> found = find(tables, command.getNode());
    if (found.isEmpty()) {
      return noMember(command.getNode());
    }
    MemberRecord memberRecord = found.get();
    if (memberRecord.leaving()) {
      return refused(command.getNode() + " is being removed: add it again when it is gone");
    }
    if (!memberRecord.raftAddress().equals(command.getRaftAddress())) {
      return refused(
          "%s has raft address %s in the group and comes with %s: a replica cannot move, remove it and add it anew"
              .formatted(command.getNode(), memberRecord.raftAddress(), command.getRaftAddress()));
    }
    Optional<Outcome> flaw =
        flaw(command.getNode(), command.getRaftAddress(), command.getClientAddress());
    if (flaw.isPresent()) {
      return flaw.get();
    }
    if (memberRecord.joining() != 0 && memberRecord.bootId() == command.getBootId()) {
      return Outcome.of(new Reply.Done());
    }
    long next = Rows.int64(tables.get(Table.CATALOG, Keys.incarnation()), 0) + 1;
    if (next > Integer.MAX_VALUE) {
      return refused("all incarnations up to " + Integer.MAX_VALUE + " are used");
    }
    tables.put(Table.CATALOG, Keys.incarnation(), Rows.int64(next));
    put(memberRecord.withJoining(command.getClientAddress(), (int) next, command.getBootId()));
    return changed();
  }

  private Outcome announce(AnnounceReplica command) {
    Optional<Outcome> flaw =
        flaw(command.getNode(), command.getRaftAddress(), command.getClientAddress());
    if (flaw.isPresent()) {
      return flaw.get();
    }
    List<MemberRecord> memberRecords = all(tables);
    var announced =
        new MemberRecord(
            command.getNode(),
            command.getRaftAddress(),
            command.getClientAddress(),
            0,
            0,
            0,
            command.getStaysLearner(),
            false);
    Optional<MemberRecord> found = find(tables, command.getNode());
    if (found.isPresent() && !found.get().equals(announced)) {
      return refused(
          found
              .get()
              .underWay()
              .orElse(command.getNode() + " is a member already, at " + found.get().raftAddress()));
    }
    for (MemberRecord memberRecord : memberRecords) {
      if (!memberRecord.node().equals(command.getNode())
          && memberRecord.raftAddress().equals(command.getRaftAddress())) {
        return refused(
            "raft address %s is that of member %s"
                .formatted(memberRecord.raftAddress(), memberRecord.node()));
      }
    }
    Optional<Outcome> running = otherUnderWay(memberRecords, command.getNode());
    if (running.isPresent()) {
      return running.get();
    }
    if (memberRecords.isEmpty()) {
      return refused("the group's members are not recorded yet");
    }
    if (found.isEmpty() && memberRecords.size() >= Limits.MAX_MEMBERS) {
      return refused(
          "the group has %d members, more do not fit: remove one first"
              .formatted(memberRecords.size()));
    }
    put(announced);
    return changed();
  }

  private Outcome promote(String node) {
    Optional<MemberRecord> found = find(tables, node);
    if (found.isEmpty()) {
      return noMember(node);
    }
    if (found.get().leaving() || found.get().demoted()) {
      return refused(found.get().underWay().orElseThrow());
    }
    if (!found.get().staysLearner()) {
      return Outcome.of(new Reply.Done());
    }
    Optional<Outcome> running = otherUnderWay(all(tables), node);
    if (running.isPresent()) {
      return running.get();
    }
    put(found.get().withStaysLearner(false));
    return changed();
  }

  private Outcome demote(String node) {
    Optional<MemberRecord> found = find(tables, node);
    if (found.isEmpty()) {
      return noMember(node);
    }
    if (found.get().staysLearner()) {
      return Outcome.of(new Reply.Done());
    }
    return found
        .get()
        .underWay()
        .map(Members::refused)
        .or(() -> obstacleToLeaving(node))
        .orElseGet(() -> {
          put(found.get().withStaysLearner(true));
          return changed();
        });
  }

  /** Why a node cannot give up its vote. */
  private Optional<Outcome> obstacleToLeaving(String node) {
    List<MemberRecord> memberRecords = all(tables);
    boolean hasOtherVoter =
        memberRecords.stream().anyMatch(other -> other.voting() != 0 && !other.node().equals(node));
    return otherUnderWay(memberRecords, node)
        .or(() ->
            hasOtherVoter
                ? Optional.empty()
                : Optional.of(refused(node + " is the only voter: a group cannot be without one")));
  }

  private Outcome retire(String node) {
    Optional<MemberRecord> found = find(tables, node);
    if (found.isEmpty()) {
      return noMember(node);
    }
    if (found.get().leaving()) {
      return Outcome.of(new Reply.Done());
    }
    Optional<Outcome> obstacle = obstacleToLeaving(node);
    if (obstacle.isPresent()) {
      return obstacle.get();
    }
    put(found.get().withLeaving());
    return changed();
  }

  private Outcome votes(ReplicaVotes command) {
    Optional<MemberRecord> found = find(tables, command.getNode());
    if (found.isEmpty() || found.get().joining() != command.getIncarnation()) {
      // A repeat, or superseded by a newer incarnation.
      return Outcome.of(new Reply.Done());
    }
    put(found.get().withVoting(command.getIncarnation()));
    return changed();
  }

  private Outcome left(ReplicaLeft command) {
    Optional<MemberRecord> found = find(tables, command.getNode());
    if (found.isPresent() && found.get().leaving()) {
      tables.delete(Table.CATALOG, Keys.member(command.getNode()));
      return changed();
    }
    if (found.isPresent() && found.get().demoted()) {
      put(found.get().withoutVote());
      return changed();
    }
    if (found.isEmpty()
        || command.getIncarnation() == 0
        || found.get().joining() != command.getIncarnation()) {
      return Outcome.of(new Reply.Done());
    }
    put(found.get().withJoining(found.get().clientAddress(), 0, 0));
    return changed();
  }

  /**
   * Rejects a change while a change of another member is in progress. A change of the same node
   * does not prevent it.
   */
  private static Optional<Outcome> otherUnderWay(List<MemberRecord> memberRecords, String node) {
    return memberRecords.stream()
        .filter(memberRecord -> !memberRecord.node().equals(node))
        .flatMap(memberRecord -> memberRecord.underWay().stream())
        .findFirst()
        .map(what ->
            refused(
                "another change of members is under way: "
                    + what
                    + "; wait for it, or remove that node"));
  }

  private static Outcome noMember(String node) {
    return refused(
        "%s is no member of the group: `keelmq cluster add %s --raft HOST:PORT --client HOST:PORT` lets it join"
            .formatted(node, node));
  }

  private static Outcome refused(String why) {
    return Outcome.rejected(Rejection.MEMBERSHIP, why);
  }

  private static Optional<Outcome> flaw(String node, String raftAddress, String clientAddress) {
    if (!Names.isPrintable(node, Limits.MAX_NODE_NAME)) {
      return invalid(
          "node \"%s\": expected 1 to %d printable characters"
              .formatted(node, Limits.MAX_NODE_NAME));
    }
    for (String address : List.of(raftAddress, clientAddress)) {
      if (!Names.isPrintable(address, 255) || address.indexOf(':') < 1) {
        return invalid("address \"%s\" of %s: expected host:port".formatted(address, node));
      }
    }
    return Optional.empty();
  }

  private static Outcome changed() {
    return Outcome.of(new Reply.Done(), new Effect.MembersChanged());
  }

  private void put(MemberRecord memberRecord) {
    tables.put(Table.CATALOG, Keys.member(memberRecord.node()), row(memberRecord));
  }

  private static byte[] row(MemberRecord memberRecord) {
    return new RowWriter(
            21 + memberRecord.raftAddress().length() + memberRecord.clientAddress().length())
        .text(memberRecord.raftAddress())
        .text(memberRecord.clientAddress())
        .int32(memberRecord.voting())
        .int32(memberRecord.joining())
        .int64(memberRecord.bootId())
        .int8(
            (memberRecord.staysLearner() ? STAYS_LEARNER : 0)
                | (memberRecord.leaving() ? LEAVING : 0))
        .done();
  }

  private static MemberRecord read(String node, byte[] row) {
    var in = new RowReader(row);
    String raftAddress = in.text();
    String clientAddress = in.text();
    int voting = in.int32();
    int joining = in.int32();
    long bootId = in.int64();
    int flags = in.int8();
    return new MemberRecord(
        node,
        raftAddress,
        clientAddress,
        voting,
        joining,
        bootId,
        (flags & STAYS_LEARNER) != 0,
        (flags & LEAVING) != 0);
  }
}
