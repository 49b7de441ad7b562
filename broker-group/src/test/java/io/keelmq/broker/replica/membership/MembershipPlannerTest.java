package io.keelmq.broker.replica.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.alipay.sofa.jraft.entity.PeerId;
import io.keelmq.broker.replica.membership.MembershipPlanner.Heard;
import io.keelmq.broker.replica.membership.MembershipPlanner.RaftGroup;
import io.keelmq.broker.replica.membership.MembershipPlanner.Step;
import io.keelmq.broker.state.machine.Members.MemberRecord;
import io.keelmq.broker.state.testing.TestCommands;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Each step follows from the rows, Raft's configuration and the replica's reports, regardless of
 * which replica leads.
 */
class MembershipPlannerTest {

  private static final PeerId A = peer(1, 100);
  private static final PeerId B = peer(2, 200);
  private static final PeerId OLD = peer(3, 300);
  private static final PeerId NEW = peer(3, 301);

  private static final MemberRecord RECORD_A = voter(1, 100);
  private static final MemberRecord RECORD_B = voter(2, 200);
  private static final MemberRecord REJOINS =
      new MemberRecord("n3", "h:3", "c:3", 300, 301, 9, false, false);

  @Test
  void doesNothingWhereAllIsWell() {
    assertEquals(
        Optional.empty(),
        next(
            List.of(RECORD_A, RECORD_B, voter(3, 300)),
            group(List.of(A, B, OLD), List.of()),
            null));
  }

  @Test
  void waitsForAReplicaThatWasNotHeardUnderItsIncarnation() {
    var raft = group(List.of(A, B, OLD), List.of());

    assertEquals(Optional.empty(), next(memberRecords(REJOINS), raft, null));
    assertEquals(Optional.empty(), next(memberRecords(REJOINS), raft, new Heard(300, true)));
  }

  @Test
  void leadsAReplicaFromLearnerToVoterInThePlaceOfItsFormerSelf() {
    var behind = new Heard(301, false);
    var caughtUp = new Heard(301, true);

    assertEquals(
        Optional.of(new Step.AddLearner(NEW)),
        next(memberRecords(REJOINS), group(List.of(A, B, OLD), List.of()), behind));
    assertEquals(
        Optional.empty(),
        next(memberRecords(REJOINS), group(List.of(A, B, OLD), List.of(NEW)), behind));
    assertEquals(
        Optional.of(new Step.RemoveLearner(NEW)),
        next(memberRecords(REJOINS), group(List.of(A, B, OLD), List.of(NEW)), caughtUp));
    assertEquals(
        Optional.of(new Step.ChangePeers(List.of(A, B, NEW))),
        next(memberRecords(REJOINS), group(List.of(A, B, OLD), List.of()), caughtUp));
    // From here on, a leader without reports takes the same steps.
    assertEquals(
        Optional.of(new Step.Propose(TestCommands.replicaVotes("n3", 301))),
        next(memberRecords(REJOINS), group(List.of(A, B, NEW), List.of()), null));
  }

  @Test
  void takesADemotedVoterOutBeforeItLearns() {
    var demoted = new MemberRecord("n3", "h:3", "c:3", 300, 0, 0, true, false);
    var learns = new MemberRecord("n3", "h:3", "c:3", 0, 300, 0, true, false);
    var without = group(List.of(A, B), List.of());

    assertEquals(
        Optional.of(new Step.ChangePeers(List.of(A, B))),
        next(memberRecords(demoted), group(List.of(A, B, OLD), List.of()), null));
    assertEquals(
        Optional.of(new Step.Propose(TestCommands.replicaLeft("n3", 0))),
        next(memberRecords(demoted), without, null));
    assertEquals(
        Optional.of(new Step.AddLearner(OLD)),
        next(memberRecords(learns), without, new Heard(300, true)));
  }

  @Test
  void makesALearnerAgainOfOneThatFellBehindBetweenTheTwoChanges() {
    assertEquals(
        Optional.of(new Step.AddLearner(NEW)),
        next(memberRecords(REJOINS), group(List.of(A, B, OLD), List.of()), new Heard(301, false)));
  }

  @Test
  void putsAnEarlierAttemptOutFirst() {
    var wipedAgain = new MemberRecord("n3", "h:3", "c:3", 300, 302, 10, false, false);

    assertEquals(
        Optional.of(new Step.RemoveLearner(NEW)),
        next(
            memberRecords(wipedAgain),
            group(List.of(A, B, OLD), List.of(NEW)),
            new Heard(302, true)));
    assertEquals(
        Optional.of(new Step.RemoveLearner(NEW)),
        next(memberRecords(voter(3, 300)), group(List.of(A, B, OLD), List.of(NEW)), null));
  }

  @Test
  void callsTheJoinOffWhenTheFormerSelfComesBack() {
    var learner = group(List.of(A, B, OLD), List.of(NEW), List.of(A, B, OLD));
    var none = group(List.of(A, B, OLD), List.of(), List.of(A, B, OLD));

    assertEquals(
        Optional.of(new Step.RemoveLearner(NEW)), next(memberRecords(REJOINS), learner, null));
    assertEquals(
        Optional.of(new Step.Propose(TestCommands.replicaLeft("n3", 301))),
        next(memberRecords(REJOINS), none, null));
  }

  @Test
  void leavesALearnerALearner() {
    var stays = new MemberRecord("n3", "h:3", "c:3", 0, 301, 9, true, false);

    assertEquals(
        Optional.of(new Step.AddLearner(NEW)),
        next(memberRecords(stays), group(List.of(A, B), List.of()), new Heard(301, true)));
    assertEquals(
        Optional.empty(),
        next(memberRecords(stays), group(List.of(A, B), List.of(NEW)), new Heard(301, true)));
  }

  @Test
  void takesALeavingNodeOutWithAllThatIsOfIt() {
    var leaving = new MemberRecord("n3", "h:3", "c:3", 300, 301, 9, false, true);

    assertEquals(
        Optional.of(new Step.RemoveLearner(NEW)),
        next(memberRecords(leaving), group(List.of(A, B, OLD), List.of(NEW)), null));
    assertEquals(
        Optional.of(new Step.ChangePeers(List.of(A, B))),
        next(memberRecords(leaving), group(List.of(A, B, OLD), List.of()), null));
    assertEquals(
        Optional.of(new Step.Propose(TestCommands.replicaLeft("n3", 0))),
        next(memberRecords(leaving), group(List.of(A, B), List.of()), null));
  }

  @Test
  void transfersLeadershipBeforeTheLeaderLeaves() {
    var leaving = new MemberRecord("n1", "h:1", "c:1", 100, 0, 0, false, true);

    assertEquals(
        Optional.of(new Step.TransferLeadership()),
        next(List.of(leaving, RECORD_B), group(List.of(A, B), List.of()), null));
    assertEquals(Optional.empty(), next(List.of(leaving), group(List.of(A), List.of()), null));
  }

  private static Optional<Step> next(
      List<MemberRecord> memberRecords, RaftGroup raft, Heard third) {
    return MembershipPlanner.next(
        memberRecords, raft, third == null ? Map.of() : Map.of("n3", third));
  }

  private static List<MemberRecord> memberRecords(MemberRecord third) {
    return List.of(RECORD_A, RECORD_B, third);
  }

  private static RaftGroup group(List<PeerId> peers, List<PeerId> learners) {
    return group(peers, learners, List.of(A, B));
  }

  private static RaftGroup group(
      List<PeerId> peers, List<PeerId> learners, List<PeerId> answering) {
    return new RaftGroup(A, peers, learners, answering);
  }

  private static PeerId peer(int number, int incarnation) {
    return new PeerId("h", number, incarnation);
  }

  private static MemberRecord voter(int number, int incarnation) {
    return new MemberRecord(
        "n" + number, "h:" + number, "c:" + number, incarnation, 0, 0, false, false);
  }
}
