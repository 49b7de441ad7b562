package io.keelmq.broker.state.machine;

import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.RecordMembers;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class MembersTest {

  private static final int FIRST = 1_000_000_100;

  private final StateScript script = new StateScript();

  @Test
  void recordsTheFoundersOnce() {
    assertEquals(List.of(), script.view.members());

    expect(Reply.Done.class, script.apply(founders(3)));
    expect(Reply.Done.class, script.apply(founders(1)));

    assertEquals(
        List.of("n1", "n2", "n3"),
        script.view.members().stream().map(Members.MemberRecord::node).toList());
    assertEquals(FIRST + 2, memberRecord("n2").voting());
    assertEquals("h:8082", memberRecord("n2").clientAddress());
    assertTrue(
        script.view.members().stream().allMatch(memberRecord -> memberRecord.underWay().isEmpty()));
  }

  @Test
  void refusesFoundersThatCannotBe() {
    expectRejected(Rejection.INVALID, script.apply(TestCommands.recordMembers(List.of())));
    expectRejected(Rejection.INVALID, script.apply(founders(Limits.MAX_MEMBERS + 1)));
    for (RecordMembers.Founder flawed :
        List.of(
            TestCommands.founder("", "h:1", "h:2", FIRST),
            TestCommands.founder("n 1", "h:1", "h:2", FIRST),
            TestCommands.founder("n1", "nowhere", "h:2", FIRST),
            TestCommands.founder("n1", "h:1", "", FIRST),
            TestCommands.founder("n1", "h:1", "h:2", 999_999_999))) {
      expectRejected(Rejection.INVALID, script.apply(TestCommands.recordMembers(List.of(flawed))));
    }
    assertEquals(List.of(), script.view.members());
  }

  @Test
  void givesEachJoinAnIncarnationThatNobodyEverHad() {
    script.apply(founders(3));

    expect(Reply.Done.class, script.apply(join("n2", 10)));
    assertEquals(FIRST + 4, memberRecord("n2").joining());
    // The same process repeats its request.
    expect(Reply.Done.class, script.apply(join("n2", 10)));
    assertEquals(FIRST + 4, memberRecord("n2").joining());
    // The node was wiped again before it became a voter.
    expect(Reply.Done.class, script.apply(join("n2", 11)));
    assertEquals(FIRST + 5, memberRecord("n2").joining());
    assertEquals(FIRST + 2, memberRecord("n2").voting());

    // The report of the replaced incarnation is ignored.
    expect(Reply.Done.class, script.apply(TestCommands.replicaVotes("n2", FIRST + 4)));
    assertEquals(FIRST + 2, memberRecord("n2").voting());
    expect(Reply.Done.class, script.apply(TestCommands.replicaVotes("n2", FIRST + 5)));
    assertEquals(FIRST + 5, memberRecord("n2").voting());
    assertEquals(0, memberRecord("n2").joining());
    expect(Reply.Done.class, script.restart().apply(join("n3", 12)));
    assertEquals(FIRST + 6, memberRecord("n3").joining());
  }

  @Test
  void neverGivesAnIncarnationTwiceAlsoOfANodeThatIsGone() {
    script.apply(founders(3));
    script.apply(join("n2", 10));
    script.apply(TestCommands.retireReplica("n2"));
    script.apply(TestCommands.replicaLeft("n2", 0));
    assertEquals(Optional.empty(), script.view.member("n2"));

    script.apply(announce("n2", false));
    script.apply(join("n2", 10));

    assertEquals(FIRST + 5, memberRecord("n2").joining());
  }

  @Test
  void stopsWhenAllIncarnationsAreUsed() {
    script.apply(
        TestCommands.recordMembers(
            List.of(TestCommands.founder("n1", "h:10911", "h:8081", Integer.MAX_VALUE))));

    expectRejected(Rejection.MEMBERSHIP, script.apply(join("n1", 1)));

    assertEquals(0, memberRecord("n1").joining());
  }

  @Test
  void refusesStrangersThoseWhoMovedAndThoseWhoLeave() {
    script.apply(founders(3));

    expectRejected(Rejection.MEMBERSHIP, script.apply(join("n9", 1)));
    expectRejected(
        Rejection.MEMBERSHIP, script.apply(TestCommands.joinReplica("n2", "h:1", "h:8082", 1)));
    script.apply(TestCommands.retireReplica("n2"));
    expectRejected(Rejection.MEMBERSHIP, script.apply(join("n2", 1)));
  }

  @Test
  void addsANodeAndLetsItVoteWhenItHasCome() {
    script.apply(founders(3));

    expect(Reply.Done.class, script.apply(announce("n4", false)));
    expect(Reply.Done.class, script.apply(announce("n4", false)));
    assertTrue(memberRecord("n4").announced());
    assertTrue(memberRecord("n4").underWay().isPresent());
    script.apply(join("n4", 5));
    script.apply(TestCommands.replicaVotes("n4", FIRST + 4));

    assertEquals(FIRST + 4, memberRecord("n4").voting());
    expectRejected(Rejection.MEMBERSHIP, script.apply(announce("n4", false)));
    expectRejected(
        Rejection.MEMBERSHIP,
        script.apply(TestCommands.announceReplica("n5", "h:10914", "h:1", false)));
  }

  @Test
  void keepsALearnerUntilItIsPromoted() {
    script.apply(founders(3));
    script.apply(announce("n4", true));
    script.apply(join("n4", 5));
    // A learner that stays a learner does not block other changes.
    assertEquals(Optional.empty(), memberRecord("n4").underWay());
    expect(Reply.Done.class, script.apply(announce("n5", false)));

    expectRejected(Rejection.MEMBERSHIP, script.apply(TestCommands.promoteReplica("n4")));
    script.apply(TestCommands.retireReplica("n5"));
    script.apply(TestCommands.replicaLeft("n5", 0));
    expect(Reply.Done.class, script.apply(TestCommands.promoteReplica("n4")));

    assertTrue(memberRecord("n4").underWay().isPresent());
    expectRejected(Rejection.MEMBERSHIP, script.apply(TestCommands.promoteReplica("n9")));
    expect(Reply.Done.class, script.apply(TestCommands.promoteReplica("n1")));
  }

  @Test
  void demotesAVoterUnderItsIncarnation() {
    script.raised().apply(founders(2));

    expect(Reply.Done.class, script.apply(TestCommands.demoteReplica("n1")));
    expect(Reply.Done.class, script.apply(TestCommands.demoteReplica("n1")));
    assertEquals(FIRST + 1, memberRecord("n1").voting());
    expectRejected(Rejection.MEMBERSHIP, script.apply(TestCommands.promoteReplica("n1")));
    expectRejected(Rejection.MEMBERSHIP, script.apply(TestCommands.demoteReplica("n2")));
    script.apply(TestCommands.replicaLeft("n1", 0));

    assertEquals(
        new Members.MemberRecord("n1", "h:10911", "h:8081", 0, FIRST + 1, 0, true, false),
        memberRecord("n1"));
    expectRejected(Rejection.MEMBERSHIP, script.apply(TestCommands.demoteReplica("n2")));
    expectRejected(Rejection.MEMBERSHIP, script.apply(TestCommands.demoteReplica("n9")));
    expect(Reply.Done.class, script.apply(TestCommands.promoteReplica("n1")));
  }

  @Test
  void aVoterThatLosesItsDiskWhileItIsDemotedLearnsUnderTheNewIncarnation() {
    script.raised().apply(founders(3));
    script.apply(join("n2", 1));
    expectRejected(Rejection.MEMBERSHIP, script.apply(TestCommands.demoteReplica("n2")));
    script.apply(TestCommands.replicaVotes("n2", FIRST + 4));

    script.apply(TestCommands.demoteReplica("n2"));
    script.apply(join("n2", 2));
    script.apply(TestCommands.replicaLeft("n2", 0));

    assertEquals(0, memberRecord("n2").voting());
    assertEquals(FIRST + 5, memberRecord("n2").joining());
  }

  @Test
  void changesMembersOneAtATimeAndNamesTheOneThatRuns() {
    script.apply(founders(3));
    script.apply(TestCommands.retireReplica("n3"));

    for (LogCommand other : List.of(announce("n4", false), TestCommands.retireReplica("n2"))) {
      var rejected = expect(Reply.Rejected.class, script.apply(other));
      assertEquals(Rejection.MEMBERSHIP, rejected.reason());
      assertTrue(rejected.message().contains("n3 is being removed"), rejected.message());
    }
    // A member that lost its folder must be able to join without waiting for an operator.
    expect(Reply.Done.class, script.apply(join("n2", 3)));
    expect(Reply.Done.class, script.apply(TestCommands.retireReplica("n3")));
    script.apply(TestCommands.replicaLeft("n3", 0));
    expectRejected(Rejection.MEMBERSHIP, script.apply(announce("n4", false)));
    script.apply(TestCommands.replicaVotes("n2", FIRST + 4));
    expect(Reply.Done.class, script.apply(announce("n4", false)));
  }

  @Test
  void keepsAtLeastOneVoterAndAtMostSevenMembers() {
    script.apply(founders(1));
    expectRejected(Rejection.MEMBERSHIP, script.apply(TestCommands.retireReplica("n1")));
    expectRejected(Rejection.MEMBERSHIP, script.apply(TestCommands.retireReplica("n2")));
    for (int i = 2; i <= Limits.MAX_MEMBERS; i++) {
      expect(Reply.Done.class, script.apply(announce("n" + i, true)));
      expect(Reply.Done.class, script.apply(join("n" + i, i)));
    }

    expectRejected(Rejection.MEMBERSHIP, script.apply(announce("n8", true)));
  }

  @Test
  void forgetsAJoinThatCameToNothing() {
    script.apply(founders(3));
    script.apply(join("n2", 1));

    expect(Reply.Done.class, script.apply(TestCommands.replicaLeft("n2", FIRST)));
    assertEquals(FIRST + 4, memberRecord("n2").joining());
    expect(Reply.Done.class, script.apply(TestCommands.replicaLeft("n2", FIRST + 4)));

    assertEquals(0, memberRecord("n2").joining());
    assertEquals(FIRST + 2, memberRecord("n2").voting());
    assertEquals(Optional.empty(), memberRecord("n2").underWay());
  }

  @Test
  void makesTheSameRowsOfTheSameLog() {
    script.apply(founders(3));
    script.apply(join("n2", 1));
    script.apply(announce("n4", true));
    script.apply(TestCommands.replicaVotes("n2", FIRST + 4));
    script.apply(announce("n4", true));
    script.apply(TestCommands.retireReplica("n1"));

    var other = new StateScript();
    script.log.forEach(fed -> other.entry(fed.commands()));

    assertEquals(script.state().applied(), other.state().applied());
    assertEquals(script.view.members(), other.view.members());
  }

  private Members.MemberRecord memberRecord(String node) {
    return script.view.member(node).orElseThrow();
  }

  private static LogCommand founders(int count) {
    var founders = new java.util.ArrayList<RecordMembers.Founder>();
    for (int i = 1; i <= count; i++) {
      founders.add(
          TestCommands.founder("n" + i, "h:" + (10_910 + i), "h:" + (8_080 + i), FIRST + i));
    }
    return TestCommands.recordMembers(founders);
  }

  private static LogCommand join(String node, long bootId) {
    int number = Integer.parseInt(node.substring(1));
    return TestCommands.joinReplica(
        node, "h:" + (10_910 + number), "h:" + (8_080 + number), bootId);
  }

  private static LogCommand announce(String node, boolean staysLearner) {
    int number = Integer.parseInt(node.substring(1));
    return TestCommands.announceReplica(
        node, "h:" + (10_910 + number), "h:" + (8_080 + number), staysLearner);
  }
}
