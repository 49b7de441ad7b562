package io.keelmq.broker.replica.jraft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.alipay.sofa.jraft.entity.PeerId;
import io.keelmq.broker.Leadership;
import io.keelmq.broker.Leadership.Role;
import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.ReplicaControl.Plan;
import io.keelmq.broker.replica.datadir.ReplicaIdentity;
import io.keelmq.broker.replica.datadir.ReplicaIdentity.Stage;
import io.keelmq.broker.replica.membership.LeadershipView;
import io.keelmq.broker.replica.membership.Roster;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.testing.MapTables;
import io.keelmq.server.SystemScheduler;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LeaderPollerTest {

  private static final List<Member> MEMBERS =
      List.of(member("n1", 1), member("n2", 2), member("n3", 3));
  private static final PeerId SELF = peer(1);
  private static final PeerId N2 = peer(2);
  private static final PeerId N3 = peer(3);

  private int changes;
  private final LeadershipView view =
      new LeadershipView(
          SELF,
          new Roster(
              new ReplicaIdentity(new Plan("c", "g0", MEMBERS), "n1", Stage.JOINED),
              new StateView(new MapTables())),
          true,
          () -> changes++);
  private PeerId raft;
  private long millis;
  private final LeaderPoller probe =
      new LeaderPoller(
          "n1",
          view,
          () -> raft,
          new SystemScheduler(InstantSource.system(), () -> TimeUnit.MILLISECONDS.toNanos(millis)));

  private static Member member(String node, int incarnation) {
    return new Member(node, "127.0.0.1:" + incarnation, incarnation, node + ":8081");
  }

  private static PeerId peer(int incarnation) {
    var peer = new PeerId();
    peer.parse("127.0.0.1:" + incarnation + ":" + incarnation);
    return peer;
  }

  private void raftFollows(PeerId leader) {
    raft = leader;
    probe.poll();
  }

  private void lateCheck() {
    millis += LeaderPoller.PATIENCE_MILLIS;
    probe.poll();
  }

  private Optional<String> leader() {
    return view.current().leaderNode();
  }

  @Test
  void reportsALeaderOnlyWhenTheApplyThreadIsLate() {
    view.follows(N2, 5);
    raftFollows(N3);
    assertEquals(Optional.of("n2"), leader());

    lateCheck();

    assertEquals(Optional.of("n3"), leader());
    assertEquals(5, view.current().term(), "of the new one it is not known");
    int before = changes;
    lateCheck();
    assertEquals(before, changes, "once");
  }

  @Test
  void whatTheApplyThreadReportsAfterwardsDoesNotTakeTheNewLeaderAway() {
    view.follows(N2, 5);
    raftFollows(N3);
    lateCheck();

    view.noLonger(N2);
    assertEquals(Optional.of("n3"), leader());
    view.follows(N3, 6);
    assertEquals(6, view.current().term());
    view.noLonger(N3);
    assertEquals(Optional.empty(), leader());
    assertEquals(Role.CANDIDATE, view.current().role());
  }

  @Test
  void anAnswerFromBeforeWhatTheApplyThreadReportedIsNotTaken() {
    view.follows(N2, 5);
    var overtaken =
        new LeaderPoller(
            "n1",
            view,
            () -> {
              // The leader changes while Raft's answer is pending.
              view.noLonger(N3);
              view.noLonger(N2);
              return N3;
            },
            new SystemScheduler(
                InstantSource.system(), () -> TimeUnit.MILLISECONDS.toNanos(millis)));
    overtaken.poll();
    millis += LeaderPoller.PATIENCE_MILLIS;
    view.follows(N2, 5);

    overtaken.poll();

    assertEquals(Optional.empty(), leader());
  }

  @Test
  void thatThisReplicaLeadsIsReportedByTheApplyThreadAlone() {
    raftFollows(SELF);
    lateCheck();
    assertEquals(Optional.empty(), leader());

    view.leads(7);
    raftFollows(N3);
    lateCheck();
    Leadership now = view.current();
    assertEquals(Role.LEADER, now.role(), "until it has been told to stop");
    view.noLongerItself();
    lateCheck();
    assertEquals(Optional.of("n3"), leader());
  }

  @Test
  void knowsNobodyWhereRaftKnowsNobody() {
    view.follows(N2, 5);
    raftFollows(null);
    lateCheck();
    raftFollows(PeerId.emptyPeer());
    lateCheck();

    assertEquals(Optional.of("n2"), leader());
  }
}
