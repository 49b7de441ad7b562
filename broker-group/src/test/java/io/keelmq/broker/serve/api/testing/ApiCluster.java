package io.keelmq.broker.serve.api.testing;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.keelmq.broker.memory.MemoryBudget;
import io.keelmq.broker.serve.api.GrpcServers;
import io.keelmq.broker.serve.rocketmq.RocketmqProtocols;
import io.keelmq.broker.serve.rpc.ApiStats;
import io.keelmq.broker.serve.rpc.ReportedIdentity;
import io.keelmq.broker.serve.rpc.RocketmqOptions;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.common.HostPort;
import io.keelmq.edge.guard.EdgeSecurity;
import io.keelmq.server.SystemScheduler;
import io.keelmq.server.Timing;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.Message;
import io.keelmq.v1.Run;
import io.keelmq.v1.StreamsGrpc;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * A fake group with a real gRPC server for each replica. The servers can serve further groups; see
 * {@link #host}.
 */
public final class ApiCluster implements AutoCloseable {

  /** With it, a stall of the machine does not count as a group that does not answer. */
  public static final Duration SLACK = Duration.ofSeconds(60);

  private static final String FIRST = "g0";

  public final FakeGroup group;
  private final List<GrpcServers> servers = new ArrayList<>();
  private final FakeRoutes routes = new FakeRoutes();
  private final Map<String, FakeGroup> others = new HashMap<>();
  private final List<ApiStats> stats = new ArrayList<>();
  private final List<StoppableClock> clocks = new ArrayList<>();
  private final List<Integer> ports = new ArrayList<>();
  private final List<ManagedChannel> channels = new ArrayList<>();

  public ApiCluster(long seed, int nodes) throws IOException {
    this(new FakeGroup(seed, nodes), nodes, System::nanoTime);
  }

  /**
   * @param nanoClock the clock of all replicas
   */
  public ApiCluster(FakeGroup group, int nodes, LongSupplier nanoClock) throws IOException {
    this(group, nodes, nanoClock, MemoryBudget.standard());
  }

  /**
   * @param memory the budget shared by all replicas
   */
  public ApiCluster(FakeGroup group, int nodes, LongSupplier nanoClock, MemoryBudget memory)
      throws IOException {
    this(group, nodes, nanoClock, memory, EdgeSecurity.none());
  }

  public ApiCluster(
      FakeGroup group,
      int nodes,
      LongSupplier nanoClock,
      MemoryBudget memory,
      EdgeSecurity security)
      throws IOException {
    this(group, nodes, nanoClock, memory, security, server -> {});
  }

  /**
   * @param beforeStart gets each server, to add further protocols
   */
  public ApiCluster(long seed, int nodes, Consumer<GrpcServers> beforeStart) throws IOException {
    this(
        new FakeGroup(seed, nodes),
        nodes,
        System::nanoTime,
        MemoryBudget.standard(),
        EdgeSecurity.none(),
        beforeStart);
  }

  public ApiCluster(
      FakeGroup group,
      int nodes,
      LongSupplier nanoClock,
      MemoryBudget memory,
      EdgeSecurity security,
      Consumer<GrpcServers> beforeStart)
      throws IOException {
    this.group = group;
    for (int node = 0; node < nodes; node++) {
      var nodeStats = new ApiStats();
      var clock = new StoppableClock(nanoClock);
      clocks.add(clock);
      var server =
          new GrpcServers(
              FIRST,
              new HostPort("127.0.0.1", 0),
              security,
              memory,
              new SystemScheduler(InstantSource.system(), clock),
              Timing.DEFAULT,
              routes);
      server.add(
          new RocketmqProtocols(
              RocketmqOptions.DEFAULTS, () -> Instant.ofEpochMilli(group.timeMillis())));
      beforeStart.accept(server);
      serve(server, FIRST, group.replica(node), node, nodeStats);
      int port = server.start();
      server.setReady(true);
      group.serves(node, "127.0.0.1:" + port);
      servers.add(server);
      stats.add(nodeStats);
      ports.add(port);
      channels.add(
          NettyChannelBuilder.forAddress("127.0.0.1", port)
              .usePlaintext()
              .maxInboundMessageSize(32 << 20)
              .build());
    }
    group.elect(0);
  }

  private static void serve(
      GrpcServers server, String group, FakeReplica replica, int node, ApiStats stats) {
    server.serve(
        new ReportedIdentity(group, "n" + node, "", "", "", "test", 1), replica, replica, stats);
  }

  /**
   * Lets the servers of some nodes serve a replica of another group each, and elects the first one.
   * Calls name the group with {@link io.keelmq.common.BrokerGroupHeader}.
   *
   * @param other has a replica for each node of this cluster; the rest is not used
   */
  public void host(String name, FakeGroup other, int... nodes) {
    var addresses = new HashMap<Integer, String>();
    for (int node : nodes) {
      String address = "127.0.0.1:" + port(node);
      addresses.put(node, address);
      other.serves(node, address);
      serve(server(node), name, other.replica(node), node, new ApiStats());
    }
    others.put(name, other);
    other.elect(nodes[0]);
    // The first group is reported from now on, too.
    var all = new HashMap<Integer, String>();
    for (int node = 0; node < ports.size(); node++) {
      all.put(node, "127.0.0.1:" + port(node));
    }
    routes.put(FIRST, group, all);
    routes.put(name, other, addresses);
  }

  /**
   * Sets how much longer the brokers wait for each other's answers. They do not wait for a group
   * without a leader.
   */
  public void setDeadlineSlack(Duration slack) {
    servers.forEach(server -> server.port().setDeadlineSlack(slack));
  }

  /**
   * Stops the clocks of all brokers, so that their time limits do not pass while the test is
   * stalled: a call waits for a leader, and a consumer may return, for as long as the test needs.
   * Timers, log time and the deadlines of gRPC continue.
   */
  public void stopClocks() {
    clocks.forEach(StoppableClock::stop);
  }

  /** Like {@link #stopClocks}, for one broker. */
  public void stopClock(int node) {
    clocks.get(node).stop();
  }

  /** Like {@link #stopClocks}, for steps that may have to wait for the end of a pause. */
  public void slowClocks(int factor) {
    clocks.forEach(clock -> clock.slowDown(factor));
  }

  /** Lets the clocks continue at full speed. They do not make up for the time that they lost. */
  public void runClocks() {
    clocks.forEach(StoppableClock::run);
  }

  public int port(int node) {
    return ports.get(node);
  }

  public ManagedChannel channel(int node) {
    return channels.get(node);
  }

  /**
   * Opens another connection, whose flow control windows keep their size. By default, gRPC enlarges
   * those of a busy connection to as much as 8 MiB.
   */
  public ManagedChannel connect(int node, int windowBytes) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", port(node))
            .usePlaintext()
            .flowControlWindow(windowBytes)
            .build();
    channels.add(channel);
    return channel;
  }

  public GrpcServers server(int node) {
    return servers.get(node);
  }

  public ServerContext context(int node) {
    return server(node).groups().context(FIRST).orElseThrow();
  }

  public ApiStats stats(int node) {
    return stats.get(node);
  }

  public AdminGrpc.AdminBlockingStub admin(int node) {
    return AdminGrpc.newBlockingStub(channel(node)).withDeadlineAfter(30, TimeUnit.SECONDS);
  }

  public StreamsGrpc.StreamsBlockingStub streams(int node) {
    return StreamsGrpc.newBlockingStub(channel(node)).withDeadlineAfter(30, TimeUnit.SECONDS);
  }

  public StreamsGrpc.StreamsStub asyncStreams(int node) {
    return StreamsGrpc.newStub(channel(node));
  }

  public void createTopic(String name, int queues) {
    createTopic(name, TopicType.NORMAL, queues);
  }

  public void createTopic(String name, TopicType type, int queues) {
    group.apply(new Command.CreateTopic(name, type, queues, 0));
  }

  public void createTopic(String name, int queues, TopicType type) {
    group.apply(new Command.CreateTopic(name, type, queues, 0));
  }

  /** Encodes messages as the records of a run. */
  public static ByteString records(List<Message> messages) {
    var bytes = new ByteArrayOutputStream();
    try {
      for (Message message : messages) {
        message.writeDelimitedTo(bytes);
      }
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
    return ByteString.copyFrom(bytes.toByteArray());
  }

  public static Run run(String topic, int queue, String... bodies) {
    var messages = new ArrayList<Message>();
    for (String body : bodies) {
      messages.add(Message.newBuilder().setBody(ByteString.copyFromUtf8(body)).build());
    }
    return run(topic, queue, messages);
  }

  public static Run run(String topic, int queue, List<Message> messages) {
    return Run.newBuilder()
        .setTopic(topic)
        .setQueue(queue)
        .setCount(messages.size())
        .setRecords(records(messages))
        .build();
  }

  @Override
  public void close() {
    channels.forEach(ManagedChannel::shutdownNow);
    for (GrpcServers server : servers) {
      try {
        server.stop(Duration.ofSeconds(2));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    group.close();
    others.values().forEach(FakeGroup::close);
  }
}
