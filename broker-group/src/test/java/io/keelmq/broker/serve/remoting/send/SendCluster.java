package io.keelmq.broker.serve.remoting.send;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.keelmq.broker.memory.MemoryBudget;
import io.keelmq.broker.memory.MemoryUse;
import io.keelmq.broker.serve.api.GrpcServers;
import io.keelmq.broker.serve.api.testing.ApiCluster;
import io.keelmq.broker.serve.api.testing.FakeGroup;
import io.keelmq.broker.serve.cluster.KnownRoutes;
import io.keelmq.broker.serve.remoting.RemotingContext;
import io.keelmq.broker.serve.remoting.consume.RemotingConsumers;
import io.keelmq.broker.serve.remoting.members.RemotingMembers;
import io.keelmq.broker.serve.rocketmq.RocketmqProtocols;
import io.keelmq.broker.serve.rpc.ApiStats;
import io.keelmq.broker.serve.rpc.ReportedIdentity;
import io.keelmq.broker.serve.rpc.RocketmqOptions;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.common.HostPort;
import io.keelmq.edge.guard.EdgeSecurity;
import io.keelmq.remoting.Connection;
import io.keelmq.remoting.FrameService;
import io.keelmq.remoting.Handlers;
import io.keelmq.remoting.RemotingOptions;
import io.keelmq.rocketmq.Caller;
import io.keelmq.rocketmq.v2.MessagingServiceGrpc;
import io.keelmq.route.RouteTable;
import io.keelmq.server.Metrics;
import io.keelmq.server.Settings;
import io.keelmq.server.SystemScheduler;
import io.keelmq.server.Timing;
import io.keelmq.testing.FreePorts;
import io.keelmq.testing.RemotingTestClient;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.ClientRefusal;
import io.keelmq.v1.ConnectedProducersGrpc;
import io.keelmq.v1.Message;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReplicaRoute;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Three brokers over a fake group. Their clocks stand still, so no call runs out of time. */
final class SendCluster {

  static final int NODES = 3;

  private final class Routes implements KnownRoutes {
    @Override
    public RouteTable table() {
      return routes;
    }

    @Override
    public boolean isComplete() {
      return true;
    }

    @Override
    public void onChange(Runnable listener) {
      // There are no changes.
    }
  }

  final FakeGroup group = new FakeGroup(1, NODES);

  private final MemoryBudget memory = MemoryBudget.standard();
  private final List<GrpcServers> servers = new ArrayList<>();
  private final List<RemotingSends> sends = new ArrayList<>();
  private final List<EdgeSecurity> securities = new ArrayList<>();
  private final List<Integer> ports = FreePorts.take(NODES);
  private final List<RemotingTestClient> clients = new ArrayList<>();
  private final ManagedChannel sdkChannel =
      Grpc.newChannelBuilder("127.0.0.1:" + ports.get(1), InsecureChannelCredentials.create())
          .build();
  private volatile Connection latestCaller;
  private volatile RouteTable routes;

  void start() throws IOException {
    start(LevelRange.NEWEST, "off");
  }

  void start(int level, String deduplicate) throws IOException {
    report();
    for (int node = 0; node < NODES; node++) {
      start(node, new Routes(), deduplicate);
    }
    group.elect(0);
    group.raisedTo(level);
  }

  /** The name servers know the three brokers. */
  private void report() {
    var route = BrokerGroupRoute.newBuilder().setBrokerGroup("g0").setClusterId("c");
    for (int port : ports) {
      route.addReplicas(
          ReplicaRoute.newBuilder()
              .setNode("n" + route.getReplicasCount())
              .setRole(ReplicaRole.FOLLOWER)
              .setClientAddress("127.0.0.1:" + port));
    }
    routes = RouteTable.EMPTY.with(List.of(route.build()));
  }

  private void start(int node, KnownRoutes routes, String deduplicate) throws IOException {
    var address = new HostPort("127.0.0.1", ports.get(node));
    EdgeSecurity security = EdgeSecurity.none();
    securities.add(security);
    var server =
        new GrpcServers(
            "g0",
            address,
            security,
            memory,
            new SystemScheduler(InstantSource.system(), () -> 1),
            Timing.DEFAULT,
            KnownRoutes.NONE);
    server.port().setDeadlineSlack(ApiCluster.SLACK);
    var context =
        new RemotingContext(
            RemotingOptions.of(
                Settings.parse(
                    RemotingOptions.KEYS,
                    "remoting.create.topics=on",
                    "remoting.deduplicate=" + deduplicate)),
            RocketmqOptions.of(Settings.parse(RocketmqOptions.KEYS, "namespaces=prefix")),
            () -> Instant.ofEpochMilli(group.timeMillis()),
            server.groups(),
            server.port(),
            routes,
            "n" + node,
            address);
    server.add(new RocketmqProtocols(context.rocketmq(), context.wall()));
    var handlers = new Handlers();
    var members = new RemotingMembers(context, Duration.ofMinutes(1));
    members.addTo(handlers);
    members.addTo(server);
    var consumers = new RemotingConsumers(context, members);
    consumers.addTo(handlers);
    server.add(consumers);
    var part = new RemotingSends(context, members, node + 1);
    part.addTo(handlers);
    part.addTo(server);
    FrameService guard =
        security.remotingGuard(handlers, context.rocketmq().namespaces(), () -> "c", new Metrics());
    server.serveRemoting(
        (connection, frame) -> {
          latestCaller = connection;
          return guard.serve(connection, frame);
        },
        false);
    server.serve(
        new ReportedIdentity("g0", "n" + node, "", "", "", "test", 1),
        group.replica(node),
        group.replica(node),
        new ApiStats());
    server.start();
    group.serves(node, address.toString());
    servers.add(server);
    sends.add(part);
  }

  RemotingTestClient connect(int node) {
    var client = RemotingTestClient.connect(ports.get(node));
    clients.add(client);
    return client;
  }

  /** Calls a follower as RocketMQ's gRPC SDKs do. */
  MessagingServiceGrpc.MessagingServiceBlockingStub sdk() {
    var headers = new Metadata();
    headers.put(Caller.CLIENT_ID, "sdk");
    return MessagingServiceGrpc.newBlockingStub(sdkChannel)
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
        .withDeadlineAfter(2, TimeUnit.MINUTES);
  }

  /** Calls a follower as other brokers do. */
  ConnectedProducersGrpc.ConnectedProducersBlockingStub peer() {
    return ConnectedProducersGrpc.newBlockingStub(sdkChannel)
        .withDeadlineAfter(2, TimeUnit.MINUTES);
  }

  /** Closes the client that called last, and returns when its broker has noticed that. */
  void disconnect(RemotingTestClient client) {
    Connection connection = latestCaller;
    client.close();
    connection.closed().toCompletableFuture().join();
    CompletableFuture.runAsync(() -> {}, connection.loop()).join();
  }

  List<ClientRefusal> refusals(int node) {
    return securities.get(node).refusals().recent();
  }

  long inflatedBytes() {
    return memory.share(MemoryUse.BATCHES).usedBytes();
  }

  /** The messages of a queue, from the log. */
  List<Message> stored(String topic, int queue) throws IOException {
    var messages = new ArrayList<Message>();
    long topicId = group.state().topic(topic).orElseThrow().id();
    for (StateRecords.StoredRun run : group.state().runs(topicId, queue, 0, 1_000)) {
      ByteBuffer entry = group.replica(0).log().entry(run.logIndex()).orElseThrow();
      InputStream in = ByteString.copyFrom(entry.slice(run.position(), run.bytes())).newInput();
      for (int i = 0; i < run.count(); i++) {
        messages.add(Message.parseDelimitedFrom(in));
      }
    }
    return messages;
  }

  void disconnectAll() {
    clients.forEach(RemotingTestClient::close);
    clients.clear();
  }

  void stop() throws InterruptedException {
    sdkChannel.shutdownNow();
    for (GrpcServers server : servers) {
      server.stop(Duration.ofSeconds(2));
    }
    sends.forEach(RemotingSends::close);
    group.close();
  }
}
