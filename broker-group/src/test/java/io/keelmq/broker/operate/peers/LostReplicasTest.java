package io.keelmq.broker.operate.peers;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.keelmq.common.BrokerGroupHeader;
import io.keelmq.route.RouteTable;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.GroupReplica;
import io.keelmq.v1.ListReplicasRequest;
import io.keelmq.v1.ListReplicasResponse;
import io.keelmq.v1.MemberStage;
import io.keelmq.v1.ReplicaRoute;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** One process that leads every group. */
class LostReplicasTest {

  private static final String SELF = "127.0.0.1:8081";

  @RegisterExtension final TestPeers peers = new TestPeers();

  private final List<String> asked = new CopyOnWriteArrayList<>();
  private final List<String> found = new CopyOnWriteArrayList<>();
  private Server leader;

  @BeforeEach
  void start() throws Exception {
    leader =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(
                ServerInterceptors.intercept(
                    new Members(),
                    new ServerInterceptor() {
                      @Override
                      public <Q, R> ServerCall.Listener<Q> interceptCall(
                          ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
                        asked.add(headers.get(BrokerGroupHeader.KEY));
                        return next.startCall(call, headers);
                      }
                    }))
            .directExecutor()
            .build()
            .start();
  }

  @AfterEach
  void stop() {
    leader.shutdownNow();
  }

  /** Each group has members of other nodes; g1 and g2 have this broker too, but it leaves g2. */
  private final class Members extends AdminGrpc.AdminImplBase {
    @Override
    public void listReplicas(
        ListReplicasRequest request, StreamObserver<ListReplicasResponse> caller) {
      String group = asked.getLast();
      var answer =
          ListReplicasResponse.newBuilder()
              .addReplicas(member("n2", "127.0.0.1:8082", MemberStage.VOTER));
      if (group.equals("g1")) {
        answer.addReplicas(member("n1", SELF, MemberStage.VOTER));
      } else if (group.equals("g2")) {
        answer.addReplicas(member("n1", SELF, MemberStage.LEAVING));
      }
      caller.onNext(answer.build());
      caller.onCompleted();
    }
  }

  private static GroupReplica member(String node, String address, MemberStage stage) {
    return GroupReplica.newBuilder()
        .setNode(node)
        .setClientAddress(address)
        .setStage(stage)
        .build();
  }

  private RouteTable table() {
    var groups = new ArrayList<BrokerGroupRoute>();
    for (String name : List.of("g0", "g1", "g2", "g3")) {
      groups.add(
          BrokerGroupRoute.newBuilder()
              .setClusterId("c")
              .setBrokerGroup(name)
              .setLeaderNode("n2")
              .addReplicas(
                  ReplicaRoute.newBuilder()
                      .setNode("n2")
                      .setClientAddress("127.0.0.1:" + leader.getPort()))
              .build());
    }
    return RouteTable.EMPTY.with(groups);
  }

  @Test
  void findsTheGroupsWhoseFolderIsLost() {
    var lost =
        new LostReplicas(
            "n1", SELF, TestPeers.routes(this::table), peers.get(), "g0"::equals, found::add);

    lost.poll();
    lost.poll();

    assertEquals(List.of("g1"), found);
    assertEquals(List.of("g1", "g2", "g3"), asked);
  }
}
