package io.keelmq.broker.operate.peers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.keelmq.broker.serve.api.testing.NoMembership;
import io.keelmq.common.HostPort;
import io.keelmq.common.StatusDetails;
import io.keelmq.route.RouteTable;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.Code;
import io.keelmq.v1.JoinReplicaRequest;
import io.keelmq.v1.JoinReplicaResponse;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReplicaRoute;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Which replicas a replica without an assignment asks, and how it handles the answers. */
class JoinAgentTest {

  private static final String GROUP = "g0";

  @RegisterExtension final TestPeers peers = new TestPeers();

  private final List<AutoCloseable> open = new ArrayList<>();
  private final FakeJoiner joiner = new FakeJoiner();

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable each : open) {
      each.close();
    }
  }

  @Test
  void asksTheLeaderThatTheNameServerOfTheHighestTermKnows() throws Exception {
    var former = new Member(Code.OK);
    var leader = new Member(Code.OK);
    var stale = route(3, "n1", replica("n1", former), replica("n2", leader));
    var knowing = route(4, "n2", replica("n1", former), replica("n2", leader));

    pollTwice(stale, knowing);
    assertTrue(joiner.answers.size() >= 2);

    assertEquals(0, former.asked.get());
    assertEquals(7, joiner.answers.get(0).getIncarnation());
  }

  @Test
  void asksAnyOtherMemberWhenTheLeaderDoesNotAnswer() throws Exception {
    var dead = new Member(Code.OK);
    dead.close();
    var other = new Member(Code.OK);

    pollTwice(route(1, "n1", replica("n1", dead), replica("n2", other)));
    assertTrue(!joiner.answers.isEmpty());

    assertTrue(other.asked.get() > 0);
  }

  @Test
  void asksNobodyWhereTheGroupWasNeverMade() throws Exception {
    var waiting = new Member(Code.OK);
    var route = route(0, "", replica("n1", waiting)).toBuilder().setClusterId("").build();

    pollTwice(route);

    assertEquals(0, waiting.asked.get());
    assertEquals(List.of(), joiner.refusals);
  }

  @Test
  void reportsWhyItIsRefusedAndKeepsAsking() throws Exception {
    var strict = new Member(Code.PRECONDITION_FAILED);

    pollTwice(route(1, "n1", replica("n1", strict)));
    assertTrue(strict.asked.get() >= 2);

    assertTrue(joiner.refusals.contains("planted"));
  }

  @Test
  void saysThatAGroupWithoutLeaderCannotTakeItBack() throws Exception {
    var empty = ReplicaRoute.newBuilder().setNode("n2").setRole(ReplicaRole.UNINITIALIZED).build();

    pollTwice(route(1, "", replica("n1", new Member(Code.NO_LEADER)), empty));
    assertTrue(!joiner.refusals.isEmpty());

    assertTrue(joiner.refusals.get(0).contains("cannot elect a leader"), joiner.refusals.get(0));
    assertEquals(List.of(), joiner.answers);
  }

  @Test
  void advisesNoRestoreWhileAMajorityMayHaveItsData() throws Exception {
    pollTwice(route(1, "", replica("n1", new Member(Code.NO_LEADER))));
    assertTrue(!joiner.refusals.isEmpty());

    assertFalse(joiner.refusals.get(0).contains("restore"), joiner.refusals.get(0));
  }

  @Test
  void isSilentWhileThereIsNothingToSay() throws Exception {
    var leader = new Member(Code.OK);
    var route = route(1, "n1", replica("n1", leader));
    joiner.silent = true;

    pollTwice(route);
    assertTrue(joiner.requests.get() >= 2);

    assertEquals(0, leader.asked.get());
  }

  /** With the routes of one name server each. */
  private void pollTwice(BrokerGroupRoute... routes) {
    var agent =
        new JoinAgent(
            TestPeers.routes(() -> RouteTable.EMPTY.with(List.of(routes))),
            joiner,
            "127.0.0.1:1",
            peers.get());
    agent.poll();
    agent.poll();
  }

  private static BrokerGroupRoute route(long term, String leader, ReplicaRoute... replicas) {
    return BrokerGroupRoute.newBuilder()
        .setClusterId("c")
        .setBrokerGroup(GROUP)
        .setTerm(term)
        .setLeaderNode(leader)
        .addAllReplicas(List.of(replicas))
        // The replica itself, which cannot help.
        .addReplicas(
            ReplicaRoute.newBuilder()
                .setNode("n3")
                .setRole(ReplicaRole.UNINITIALIZED)
                .setClientAddress("127.0.0.1:1"))
        .build();
  }

  private static ReplicaRoute replica(String node, Member at) {
    return ReplicaRoute.newBuilder()
        .setNode(node)
        .setRole(ReplicaRole.FOLLOWER)
        .setClientAddress(at.address.toString())
        .build();
  }

  private static final class FakeJoiner extends NoMembership {
    final List<JoinReplicaResponse> answers = new CopyOnWriteArrayList<>();
    final List<String> refusals = new CopyOnWriteArrayList<>();
    final AtomicInteger requests = new AtomicInteger();
    volatile boolean silent;

    @Override
    public Optional<JoinReplicaRequest> arrival() {
      requests.incrementAndGet();
      return silent
          ? Optional.empty()
          : Optional.of(
              JoinReplicaRequest.newBuilder().setBrokerGroup(GROUP).setNode("n3").build());
    }

    @Override
    public void take(JoinReplicaResponse response) {
      answers.add(response);
    }

    @Override
    public void notTaken(String why) {
      refusals.add(why);
    }
  }

  private HostPort serve(BindableService service) throws IOException {
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(service)
            .directExecutor()
            .build()
            .start();
    open.add(() -> {
      server.shutdownNow();
      server.awaitTermination();
    });
    return new HostPort("127.0.0.1", server.getPort());
  }

  private final class Member extends AdminGrpc.AdminImplBase {
    final AtomicInteger asked = new AtomicInteger();
    final HostPort address;
    private final Code code;

    Member(Code code) throws IOException {
      this.code = code;
      address = serve(this);
    }

    @Override
    public void joinReplica(
        JoinReplicaRequest request, StreamObserver<JoinReplicaResponse> caller) {
      asked.incrementAndGet();
      if (code != Code.OK) {
        caller.onError(StatusDetails.toException(code, "planted"));
        return;
      }
      caller.onNext(JoinReplicaResponse.newBuilder().setIncarnation(7).build());
      caller.onCompleted();
    }

    void close() throws Exception {
      open.removeLast().close();
    }
  }
}
