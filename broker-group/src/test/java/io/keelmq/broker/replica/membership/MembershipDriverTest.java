package io.keelmq.broker.replica.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.entity.PeerId;
import io.keelmq.broker.Leadership;
import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.ReplicaControl.Plan;
import io.keelmq.broker.ReplicaVersion;
import io.keelmq.broker.replica.datadir.ReplicaIdentity;
import io.keelmq.broker.serve.api.testing.Arrivals;
import io.keelmq.broker.state.machine.BrokerState;
import io.keelmq.broker.state.machine.Members.MemberRecord;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.PlacedCommand;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.testing.MapTables;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.server.Timing;
import io.keelmq.v1.JoinReplicaRequest;
import io.keelmq.v1.log.LogCommand;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the driver does while Raft performs a membership change. */
class MembershipDriverTest {

  private static final ReplicaVersion VERSION =
      new ReplicaVersion("test", LevelRange.OF_THIS_VERSION);

  private static final Member LEADER =
      new Member("n1", "127.0.0.1:1", 1_000_000_001, "127.0.0.1:11");
  private static final PeerId LEADING = ReplicaIdentity.peerId(LEADER);

  private final List<PeerId> peers = new ArrayList<>(List.of(LEADING));
  private final List<PeerId> learners = new ArrayList<>();
  private final List<LogCommand> proposed = new ArrayList<>();
  private final List<List<PeerId>> changes = new ArrayList<>();
  private final List<Closure> open = new ArrayList<>();
  private CompletableFuture<?> snapshot = CompletableFuture.completedFuture(null);
  private final StateView state = groupThatN2Joins();
  private final MembershipDriver driver = driver(state, Timing.DEFAULT);

  // JRaft 1.4.1 considers a peer caught up when it answers an entry. In an idle group, a peer that
  // answered before JRaft began to wait receives no further entry.
  @Test
  void sendsAnEntryWhileRaftWaitsForAVoterToCatchUp() {
    driver.poll();
    driver.arrive(arrival(), new CompletableFuture<>());
    driver.arrive(arrival(), new CompletableFuture<>());
    assertEquals(List.of(List.of(LEADING, ReplicaIdentity.peerId(joining()))), changes);

    driver.poll();
    assertTrue(proposed.isEmpty(), () -> "before it has waited: " + proposed);
    driver.poll();
    driver.poll();
    assertEquals(List.of(TestCommands.advanceTime(), TestCommands.advanceTime()), proposed);

    peers.add(ReplicaIdentity.peerId(joining()));
    proposed.clear();
    open.get(0).run(Status.OK());
    driver.poll();
    driver.poll();
    assertTrue(
        proposed.stream().noneMatch(LogCommand::hasAdvanceTime),
        () -> "with nothing to wait for: " + proposed);
  }

  @Test
  void addsALearnerWhenItsSnapshotHasEndedEvenByAFailure() {
    snapshot = new CompletableFuture<>();
    driver.poll();
    driver.arrive(arrival(), new CompletableFuture<>());
    driver.poll();
    assertEquals(List.of(), learners);

    snapshot.completeExceptionally(new IllegalStateException("the disk is full"));

    assertEquals(List.of(ReplicaIdentity.peerId(joining())), learners);
  }

  @ParameterizedTest
  @CsvSource({"1000, 1000, 6", "1000, 10000, 15", "100, 1000, 15"})
  void cancelsAJoinOnlyIfTheFormerIncarnationOutlastsAnElectionTimeout(
      long roundMillis, long electionMillis, int polls) {
    StateView wiped =
        stateAfter(
            TestCommands.recordMembers(
                List.of(
                    TestCommands.founder("n1", "127.0.0.1:1", "127.0.0.1:11", 1_000_000_001),
                    TestCommands.founder("n2", "127.0.0.1:2", "127.0.0.1:12", 1_000_000_002))),
            TestCommands.joinReplica("n2", "127.0.0.1:2", "127.0.0.1:12", 9));
    peers.add(PeerId.parsePeer("127.0.0.1:2:1000000002"));
    MembershipDriver replacing =
        driver(
            wiped,
            Timing.DEFAULT
                .withRound(Duration.ofMillis(roundMillis))
                .withElectionTimeout(Duration.ofMillis(electionMillis)));
    // The first step of a term clears the count.
    replacing.step();

    for (int i = 1; i < polls; i++) {
      replacing.poll();
    }
    assertEquals(List.of(), proposed);
    replacing.poll();

    int joining = wiped.member("n2").orElseThrow().joining();
    assertEquals(List.of(TestCommands.replicaLeft("n2", joining)), proposed);
  }

  private JoinReplicaRequest arrival() {
    return Arrivals.of("cluster", "group", joining(), VERSION)
        .setBootId(9)
        .setDurableIndex(50)
        .build();
  }

  private Member joining() {
    MemberRecord memberRecord = state.member("n2").orElseThrow();
    return new Member(
        "n2", memberRecord.raftAddress(), memberRecord.joining(), memberRecord.clientAddress());
  }

  private static StateView groupThatN2Joins() {
    return stateAfter(
        TestCommands.recordMembers(
            List.of(TestCommands.founder("n1", "127.0.0.1:1", "127.0.0.1:11", 1_000_000_001))),
        TestCommands.announceReplica("n2", "127.0.0.1:2", "127.0.0.1:12", false),
        TestCommands.joinReplica("n2", "127.0.0.1:2", "127.0.0.1:12", 9));
  }

  private static StateView stateAfter(LogCommand... commands) {
    var tables = new MapTables();
    var group = new BrokerState(tables);
    int index = 0;
    for (LogCommand command : commands) {
      var reply =
          group
              .apply(new LogEntryInfo(++index, 1, 1), Optional.empty(), new PlacedCommand(command))
              .reply();
      assertFalse(reply instanceof Reply.Rejected, reply::toString);
    }
    return new StateView(tables);
  }

  private MembershipDriver driver(StateView state, Timing timing) {
    Plan plan = new Plan("cluster", "group", List.of(LEADER));
    var identity = new ReplicaIdentity(plan, "n1", ReplicaIdentity.Stage.JOINED);
    InvocationHandler raft =
        (proxy, method, args) ->
            switch (method.getName()) {
              case "listPeers", "listAlivePeers" -> List.copyOf(peers);
              case "listLearners", "listAliveLearners" -> List.copyOf(learners);
              case "addLearners", "removeLearners" -> {
                learners.clear();
                if (method.getName().startsWith("add")) {
                  ((List<?>) args[0]).forEach(learner -> learners.add((PeerId) learner));
                }
                ((Closure) args[1]).run(Status.OK());
                yield null;
              }
              case "changePeers" -> {
                changes.add(((Configuration) args[0]).listPeers());
                open.add((Closure) args[1]);
                yield null;
              }
              default -> throw new AssertionError("not expected: " + method);
            };
    var node =
        (Node)
            Proxy.newProxyInstance(Node.class.getClassLoader(), new Class<?>[] {Node.class}, raft);
    var leads =
        new Leadership(Leadership.Role.LEADER, 1, Optional.of("n1"), Optional.of("127.0.0.1:11"));
    var roster = new Roster(identity, state);
    var levels =
        new LevelDriver(
            VERSION,
            identity.peerId(),
            () -> node,
            state,
            () -> leads,
            proposal -> proposed.add(proposal.command()),
            Runnable::run,
            () -> 0);
    return new MembershipDriver(
        identity,
        () -> node,
        state,
        roster,
        new TransferTargets(List::of, () -> node, roster, () -> 0),
        () -> leads,
        proposal -> proposed.add(proposal.command()),
        () -> 50,
        () -> snapshot,
        levels,
        Runnable::run,
        timing,
        () -> 0);
  }
}
