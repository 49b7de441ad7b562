package io.keelmq.broker.serve.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Channel;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.keelmq.broker.memory.MemoryBudget;
import io.keelmq.broker.serve.api.testing.ApiCluster;
import io.keelmq.broker.serve.api.testing.FakeGroup;
import io.keelmq.broker.serve.cluster.KnownRoutes;
import io.keelmq.broker.serve.rocketmq.RocketmqProtocols;
import io.keelmq.broker.serve.rpc.ApiStats;
import io.keelmq.broker.serve.rpc.ReportedIdentity;
import io.keelmq.broker.serve.rpc.RocketmqOptions;
import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.common.BrokerGroupHeader;
import io.keelmq.common.CallSignature;
import io.keelmq.common.Credentials;
import io.keelmq.common.HostPort;
import io.keelmq.edge.guard.EdgeSecurity;
import io.keelmq.server.Scheduler;
import io.keelmq.server.Timing;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.CreateTopicRequest;
import io.keelmq.v1.ListTopicsRequest;
import io.keelmq.v1.Topic;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A group of replicas whose users file contains alice. */
class UsersTest {

  private static final ClientInterceptor ALICE =
      new Credentials("alice", "wonderland").signer(InstantSource.system());
  private static final ClientInterceptor EVE =
      new Credentials("alice", "guessed").signer(InstantSource.system());

  @TempDir Path folder;
  private final FakeGroup group = new FakeGroup(1, 2);
  private final List<GrpcServers> servers = new ArrayList<>();
  private final List<ManagedChannel> channels = new ArrayList<>();

  @BeforeEach
  void start() throws Exception {
    Path users = Files.writeString(folder.resolve("users"), "alice=wonderland\n");
    for (int node = 0; node < 2; node++) {
      serve(node, EdgeSecurity.plaintext(users));
    }
    group.elect(0);
  }

  private void serve(int node, EdgeSecurity security) throws Exception {
    var server =
        new GrpcServers(
            "g0",
            new HostPort("127.0.0.1", 0),
            security,
            MemoryBudget.standard(),
            Scheduler.SYSTEM,
            Timing.DEFAULT,
            KnownRoutes.NONE);
    server.add(
        new RocketmqProtocols(
            RocketmqOptions.DEFAULTS, () -> Instant.ofEpochMilli(group.timeMillis())));
    server.serve(
        new ReportedIdentity("g0", "n" + node, "", "", "", "test", 1),
        group.replica(node),
        group.replica(node),
        new ApiStats());
    int port = server.start();
    group.serves(node, "127.0.0.1:" + port);
    servers.add(server);
    channels.add(NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build());
  }

  @AfterEach
  void stop() throws Exception {
    channels.forEach(ManagedChannel::shutdownNow);
    for (GrpcServers server : servers) {
      server.stop(Duration.ofSeconds(1));
    }
    group.close();
  }

  @Test
  void aFollowerForwardsWhatAUserSigned() {
    assertEquals("orders", createTopic(1, ALICE));
    assertEquals("orders", createTopic(0, ALICE));
    for (int node = 0; node < 2; node++) {
      for (ClientInterceptor caller : List.of(EVE, CallSignature.NONE)) {
        int at = node;
        var refusal =
            assertThrows(StatusRuntimeException.class, () -> createTopic(at, caller)).getStatus();
        assertEquals(Status.Code.UNAUTHENTICATED, refusal.getCode());
      }
    }
  }

  /** As when the brokers of a running cluster receive their users file one after another. */
  @Test
  void aFollowerWithoutUsersForwardsToALeaderThatHasThem() throws Exception {
    servers.remove(1).stop(Duration.ofSeconds(1));
    channels.remove(1).shutdownNow();
    serve(1, EdgeSecurity.none());

    assertEquals("orders", createTopic(1, ALICE));
    var refusal =
        assertThrows(StatusRuntimeException.class, () -> createTopic(1, CallSignature.NONE));
    assertTrue(refusal.getMessage().contains("asks for credentials"), refusal::getMessage);
  }

  @Test
  void aCallOfAGroupElsewhereKeepsItsUser() throws Exception {
    var security = EdgeSecurity.plaintext(folder.resolve("users"));
    var first = new FakeGroup(1, 2);
    try (var cluster =
        new ApiCluster(first, 2, System::nanoTime, MemoryBudget.standard(), security)) {
      var other = new FakeGroup(2, 2);
      cluster.host("g1", other, 1);
      other.apply(new Command.CreateTopic("only-there", TopicType.NORMAL, 1, 0));
      Channel named =
          ClientInterceptors.intercept(cluster.channel(0), BrokerGroupHeader.naming("g1"));

      assertEquals(List.of("only-there"), topics(named, ALICE));
      for (ClientInterceptor caller : List.of(EVE, CallSignature.NONE)) {
        var refusal = assertThrows(StatusRuntimeException.class, () -> topics(named, caller));
        assertEquals(Status.Code.UNAUTHENTICATED, refusal.getStatus().getCode());
      }
    }
  }

  private static List<String> topics(Channel channel, ClientInterceptor caller) {
    return AdminGrpc.newBlockingStub(channel)
        .withInterceptors(caller)
        .withDeadlineAfter(60, TimeUnit.SECONDS)
        .listTopics(ListTopicsRequest.getDefaultInstance())
        .getTopicsList()
        .stream()
        .map(Topic::getTopic)
        .toList();
  }

  private String createTopic(int node, ClientInterceptor caller) {
    return AdminGrpc.newBlockingStub(channels.get(node))
        .withInterceptors(caller)
        .withDeadlineAfter(60, TimeUnit.SECONDS)
        .createTopic(
            CreateTopicRequest.newBuilder().setTopic(Topic.newBuilder().setTopic("orders")).build())
        .getTopic();
  }
}
