package io.keelmq.broker.app;

import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.keelmq.common.BrokerGroupHeader;
import io.keelmq.raftlog.disk.Disk;
import io.keelmq.server.Dialer;
import io.keelmq.server.Scheduler;
import io.keelmq.server.Settings;
import io.keelmq.server.Shutdown;
import io.keelmq.server.Timing;
import io.keelmq.testing.FreePorts;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.ReplicaPlan;
import io.keelmq.v1.StartReplicaRequest;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A broker in this process, on free ports, named n1. */
final class TestBroker implements AutoCloseable {

  private final BrokerOptions options;
  private final Shutdown shutdown = new Shutdown().ofPart("broker", reason -> {});
  private final ManagedChannel channel;
  private final HttpClient http = HttpClient.newHttpClient();

  private TestBroker(BrokerOptions options) {
    this.options = options;
    this.channel =
        NettyChannelBuilder.forAddress("127.0.0.1", options.clientListen().port())
            .usePlaintext()
            .build();
  }

  static BrokerOptions options(Path folder, String... more) throws IOException {
    List<Integer> ports = FreePorts.take(4);
    var settings =
        new ArrayList<>(
            List.of(
                "data.dir=" + folder,
                "client.listen=127.0.0.1:" + ports.get(0),
                "raft.listen=127.0.0.1:" + ports.get(1),
                "ops.listen=127.0.0.1:" + ports.get(2),
                "log.segment.bytes=1MiB"));
    settings.addAll(List.of(more));
    if (settings.stream().noneMatch(setting -> setting.startsWith("name.servers="))) {
      // At the default address, the broker would report to a developer's own cluster.
      settings.add("name.servers=127.0.0.1:" + ports.get(3));
    }
    return BrokerOptions.of(
        Settings.parse(BrokerOptions.KEYS, settings.toArray(String[]::new)), data -> 1L << 40);
  }

  static TestBroker start(BrokerOptions options, Disk disk) throws Exception {
    var started = new TestBroker(options);
    var broker =
        new Broker(
            options,
            started.shutdown,
            Scheduler.SYSTEM,
            Timing.DEFAULT,
            "test",
            disk,
            Dialer.DIRECT);
    try {
      broker.start(/* ownsProcess= */ true);
      return started;
    } catch (Exception e) {
      started.close();
      throw e;
    }
  }

  ManagedChannel channel() {
    return channel;
  }

  AdminGrpc.AdminBlockingStub admin() {
    return AdminGrpc.newBlockingStub(channel).withDeadlineAfter(60, TimeUnit.SECONDS);
  }

  AdminGrpc.AdminBlockingStub admin(String group) {
    return admin().withInterceptors(BrokerGroupHeader.naming(group));
  }

  /** The plan of a group of this broker alone, in cluster c1. */
  static ReplicaPlan plan(BrokerOptions options, String group) {
    return ReplicaPlan.newBuilder()
        .setClusterId("c1")
        .setBrokerGroup(group)
        .addMembers(
            ReplicaPlan.Member.newBuilder()
                .setNode(options.node())
                .setRaftAddress(options.raftAdvertised().toString())
                .setIncarnation(1_000_000_001)
                .setClientAddress(options.clientAdvertised().toString()))
        .build();
  }

  void initialize(String group) {
    admin(group).prepareReplica(plan(options, group));
    start(group);
  }

  /** Starts a prepared replica. */
  void start(String group) {
    admin(group).startReplica(StartReplicaRequest.newBuilder().setClusterId("c1").build());
  }

  /** The content of a page of the operators' port, whatever its status. */
  String page(String path) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create("http://" + options.opsListen() + path)).build();
    return http.send(request, HttpResponse.BodyHandlers.ofString()).body();
  }

  @Override
  public void close() {
    channel.shutdownNow();
    shutdown.unwind();
  }
}
