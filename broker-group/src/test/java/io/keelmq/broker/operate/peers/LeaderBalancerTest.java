package io.keelmq.broker.operate.peers;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.keelmq.common.BrokerGroupHeader;
import io.keelmq.common.StatusDetails;
import io.keelmq.route.RouteTable;
import io.keelmq.server.SystemScheduler;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.Code;
import io.keelmq.v1.GetReplicaStatusRequest;
import io.keelmq.v1.GroupReplica;
import io.keelmq.v1.ListReplicasRequest;
import io.keelmq.v1.ListReplicasResponse;
import io.keelmq.v1.MemberStage;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReplicaRoute;
import io.keelmq.v1.ReplicaStatus;
import io.keelmq.v1.TransferLeadershipRequest;
import io.keelmq.v1.TransferLeadershipResponse;
import io.keelmq.v1.UnreachablePeer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Three brokers, each with a replica of every group. */
class LeaderBalancerTest {

  private static final Context.Key<String> GROUP = Context.keyWithDefault("group", "g0");

  @RegisterExtension final TestPeers peers = new TestPeers();

  private final Map<String, Server> brokers = new TreeMap<>();
  private final Map<String, String> leaders = new ConcurrentSkipListMap<>();
  private final List<String> transfers = new CopyOnWriteArrayList<>();
  private volatile String notReady = "";
  private volatile boolean refuses;
  private volatile List<UnreachablePeer> unreachable = List.of();
  private long term = 1;
  private long bootOfN3 = 1;
  private boolean leadsFirstGroup = true;
  private long seconds;
  private LeaderBalancer balancer;

  @BeforeEach
  void start() throws IOException {
    for (String node : List.of("n1", "n2", "n3")) {
      brokers.put(
          node,
          NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
              .addService(ServerInterceptors.intercept(new Broker(node), new GroupOfCall()))
              .directExecutor()
              .build()
              .start());
    }
    balancer =
        new LeaderBalancer(
            TestPeers.routes(this::table),
            () -> leadsFirstGroup,
            peers.get(),
            new SystemScheduler(InstantSource.system(), () -> seconds * 1_000_000_000));
  }

  @AfterEach
  void stop() {
    brokers.values().forEach(Server::shutdownNow);
  }

  private static final class GroupOfCall implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      return Contexts.interceptCall(
          Context.current().withValue(GROUP, headers.get(BrokerGroupHeader.KEY)),
          call,
          headers,
          next);
    }
  }

  private final class Broker extends AdminGrpc.AdminImplBase {
    private final String node;

    Broker(String node) {
      this.node = node;
    }

    @Override
    public void listReplicas(
        ListReplicasRequest request, StreamObserver<ListReplicasResponse> caller) {
      var answer = ListReplicasResponse.newBuilder();
      brokers.forEach((name, server) ->
          answer.addReplicas(
              GroupReplica.newBuilder()
                  .setNode(name)
                  .setStage(MemberStage.VOTER)
                  .setAlive(true)
                  .setClientAddress(address(server))));
      caller.onNext(answer.build());
      caller.onCompleted();
    }

    @Override
    public void getReplicaStatus(
        GetReplicaStatusRequest request, StreamObserver<ReplicaStatus> caller) {
      String leader = leaders.get(GROUP.get());
      caller.onNext(
          ReplicaStatus.newBuilder()
              .setClusterId("c")
              .setNode(node)
              .setRole(node.equals(leader) ? ReplicaRole.LEADER : ReplicaRole.FOLLOWER)
              .setLeaderNode(leader)
              .setReady(!node.equals(notReady))
              .addAllUnreachablePeers(unreachable)
              .build());
      caller.onCompleted();
    }

    @Override
    public void transferLeadership(
        TransferLeadershipRequest request, StreamObserver<TransferLeadershipResponse> caller) {
      transfers.add(GROUP.get() + " to " + request.getNode());
      if (refuses) {
        caller.onError(StatusDetails.toException(Code.PRECONDITION_FAILED, "planted"));
        return;
      }
      leaders.put(GROUP.get(), request.getNode());
      caller.onNext(
          TransferLeadershipResponse.newBuilder().setLeaderNode(request.getNode()).build());
      caller.onCompleted();
    }
  }

  private static String address(Server server) {
    return "127.0.0.1:" + server.getPort();
  }

  private RouteTable table() {
    var groups = new ArrayList<BrokerGroupRoute>();
    leaders.forEach((group, leader) -> {
      var route =
          BrokerGroupRoute.newBuilder()
              .setClusterId("c")
              .setBrokerGroup(group)
              .setTerm(term)
              .setLeaderNode(leader);
      brokers.forEach((node, server) ->
          route.addReplicas(
              ReplicaRoute.newBuilder()
                  .setNode(node)
                  .setRole(ReplicaRole.FOLLOWER)
                  .setBootId(node.equals("n3") ? bootOfN3 : 1)
                  .setClientAddress(address(server))));
      groups.add(route.build());
    });
    return RouteTable.EMPTY.with(groups);
  }

  private void searchFor(int moreSeconds) {
    for (int i = 0; i < moreSeconds; i += 30) {
      seconds += 30;
      balancer.poll();
    }
  }

  @Test
  void waitsUntilTheClusterIsQuiet() {
    leaders.putAll(Map.of("g0", "n1", "g1", "n1", "g2", "n2"));
    searchFor(60);
    bootOfN3++;
    searchFor(60);
    term++;
    searchFor(60);
    notReady = "n2";
    searchFor(60);
    notReady = "";
    searchFor(30);
    assertEquals(List.of(), transfers);

    searchFor(30);
    assertEquals(List.of("g1 to n3"), transfers);

    searchFor(300);
    assertEquals(1, transfers.size());
  }

  @Test
  void waitsWhileBrokersCannotReachEachOther() {
    leaders.putAll(Map.of("g0", "n1", "g1", "n1", "g2", "n2"));
    unreachable = List.of(UnreachablePeer.newBuilder().setNode("n3").build());

    searchFor(300);

    assertEquals(List.of(), transfers);
  }

  @Test
  void leavesThisToTheLeaderOfTheFirstGroup() {
    leaders.putAll(Map.of("g0", "n1", "g1", "n1", "g2", "n2"));
    leadsFirstGroup = false;

    searchFor(300);

    assertEquals(List.of(), transfers);
  }

  @Test
  void neverTransfersTheLeaderOfTheOnlyGroup() {
    leaders.put("g0", "n1");

    searchFor(300);

    assertEquals(List.of(), transfers);
  }

  @Test
  void waitsAMinuteAfterAFailedTransfer() {
    leaders.putAll(Map.of("g0", "n1", "g1", "n1", "g2", "n1"));
    refuses = true;

    searchFor(120);
    assertEquals(1, transfers.size());

    searchFor(30);
    assertEquals(2, transfers.size());
  }
}
