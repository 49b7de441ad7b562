package io.keelmq.broker.replica.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.entity.PeerId;
import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.ReplicaControl.Plan;
import io.keelmq.broker.replica.datadir.ReplicaIdentity;
import io.keelmq.broker.replica.membership.TransferTargets.Candidate;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.testing.MapTables;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TransferTargetsTest {

  private final List<Member> members =
      IntStream.rangeClosed(1, 5)
          .mapToObj(
              i -> new Member("n" + i, "127.0.0.1:" + i, 1_000_000_000 + i, "127.0.0.1:1" + i))
          .toList();
  private final List<Candidate> alive =
      new ArrayList<>(IntStream.rangeClosed(2, 5).mapToObj(this::caughtUp).toList());
  private final List<PeerId> asked = new ArrayList<>();
  private long seconds;
  private final TransferTargets successors = successors(members);

  private TransferTargets successors(List<Member> of) {
    var identity =
        new ReplicaIdentity(new Plan("cluster", "group", of), "n1", ReplicaIdentity.Stage.JOINED);
    var node =
        (Node)
            Proxy.newProxyInstance(
                Node.class.getClassLoader(),
                new Class<?>[] {Node.class},
                (proxy, method, args) ->
                    switch (method.getName()) {
                      case "transferLeadershipTo" -> {
                        asked.add((PeerId) args[0]);
                        yield Status.OK();
                      }
                      default -> throw new AssertionError("not expected: " + method);
                    });
    return new TransferTargets(
        () -> alive,
        () -> node,
        new Roster(identity, new StateView(new MapTables())),
        () -> seconds * 1_000_000_000);
  }

  private PeerId peer(int number) {
    return ReplicaIdentity.peerId(members.get(number - 1));
  }

  private Candidate caughtUp(int number) {
    return new Candidate(peer(number), 100, 100);
  }

  @Test
  void choosesTheReplicaWithTheLeastLeftToStoreAndApply() {
    alive.set(0, new Candidate(peer(2), 110, 40));
    alive.set(2, new Candidate(peer(4), 108, 100));
    successors.doesNotStand("stranger", false);

    assertTrue(successors.transferLeadership().isOk());

    assertEquals(List.of(peer(4)), asked);
  }

  @Test
  void passesOverThoseThatDoNotStandAndThoseThatDoNotAnswer() {
    successors.doesNotStand("n2", false);
    alive.remove(caughtUp(4));

    for (int i = 0; i < 3; i++) {
      assertTrue(successors.transferLeadership().isOk());
    }

    assertEquals(List.of(peer(3), peer(5), peer(3)), asked);
  }

  @Test
  void asksNobodyWhileNobodyStandsUnlessSomebodyInParticularIsMeant() {
    members.forEach(member -> successors.doesNotStand(member.node(), false));

    assertFalse(successors.transferLeadership().isOk());
    assertTrue(successors.transferLeadership(Optional.of(peer(2))).isOk());

    assertEquals(List.of(peer(2)), asked);
  }

  @Test
  void asksThoseOnProbationOnlyWhenThereIsNobodyElse() {
    successors.doesNotStand("n2", true);
    successors.doesNotStand("n3", true);
    successors.doesNotStand("n4", false);

    assertTrue(successors.transferLeadership().isOk());
    assertEquals(List.of(peer(5)), asked);

    alive.remove(caughtUp(5));
    assertTrue(successors.transferLeadership().isOk());
    assertTrue(successors.transferLeadership().isOk());
    assertEquals(List.of(peer(5), peer(3), peer(2)), asked);
  }

  @Test
  void forgetsWhoHasNotSaidSoForSomeSeconds() {
    successors.doesNotStand("n2", false);

    seconds = 3;

    assertTrue(successors.transferLeadership().isOk());
    assertEquals(List.of(peer(2)), asked);
  }
}
