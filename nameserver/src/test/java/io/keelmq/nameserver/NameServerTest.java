package io.keelmq.nameserver;

import static io.keelmq.nameserver.Reports.follower;
import static io.keelmq.nameserver.Reports.leader;
import static io.keelmq.nameserver.Reports.topic;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.keelmq.common.Credentials;
import io.keelmq.common.HostPort;
import io.keelmq.common.StatusDetails;
import io.keelmq.edge.guard.EdgeSecurity;
import io.keelmq.edge.guard.SecurityOptions;
import io.keelmq.route.WatchedRoutes;
import io.keelmq.server.Metrics;
import io.keelmq.server.SystemScheduler;
import io.keelmq.server.Timing;
import io.keelmq.testing.Progress;
import io.keelmq.testing.Seeds;
import io.keelmq.v1.AccessList;
import io.keelmq.v1.AccessRule;
import io.keelmq.v1.Code;
import io.keelmq.v1.GetRoutesRequest;
import io.keelmq.v1.NameServerGrpc;
import io.keelmq.v1.ReplicaReport;
import io.keelmq.v1.ReportReply;
import io.keelmq.v1.Routes;
import io.keelmq.v1.TopicChanges;
import io.keelmq.v1.WatchRoutesRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Over real gRPC; the directory's clock is the test's. */
class NameServerTest {

  private static final HostPort ANY_PORT = new HostPort("127.0.0.1", 0);
  private static final SecurityOptions OPEN = SecurityOptions.parse();
  private static final Duration DEADLINE = Duration.ofSeconds(30);

  private final AtomicLong clockMillis = new AtomicLong(1_000_000);
  private final Metrics metrics = new Metrics();
  private final List<ManagedChannel> channels = new ArrayList<>();
  private NameServer nameServer;

  @BeforeEach
  void start() throws IOException {
    start(EdgeSecurity.none(), metrics);
  }

  private void start(EdgeSecurity security, Metrics itsMetrics) throws IOException {
    var options =
        TestOptions.of(ANY_PORT, ANY_PORT, Duration.ofSeconds(3), Duration.ofSeconds(4), OPEN);
    nameServer =
        new NameServer(
            options,
            security,
            new SystemScheduler(InstantSource.system(), () -> clockMillis.get() * 1_000_000),
            Timing.DEFAULT,
            itsMetrics);
    nameServer.start();
  }

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    nameServer.close();
  }

  @Test
  void pushesWhatIsReported() {
    var watch = new Recorder<Routes>();
    NameServerGrpc.newStub(connect()).watchRoutes(WatchRoutesRequest.getDefaultInstance(), watch);
    watch.awaitLast(routes -> routes.getGroupsCount() == 0);
    var replica = new ReplicaStream();

    replica.send(leader("n1", 5));

    watch.awaitLast(routes -> leads(routes, "n1"));

    replica.send(leader("n1", 5).setTopicsVersion(3).setHasTopics(true).addTopics(topic("orders")));

    watch.awaitLast(routes -> routes.getGroups(0).getTopicsList().equals(List.of(topic("orders"))));
    assertEquals("127.0.0.1:8081", watch.last().getGroups(0).getReplicas(0).getClientAddress());
    for (int i = 1; i < watch.values.size(); i++) {
      assertTrue(watch.values.get(i).getVersion() > watch.values.get(i - 1).getVersion());
    }
  }

  @Test
  void answersEachReportAndAsksForTopics() {
    var replica = new ReplicaStream();

    replica.send(leader("n1", 5).setTopicsVersion(3));

    replica.replies.awaitLast(ReportReply::getWantTopics);

    replica.send(leader("n1", 5).setTopicsVersion(3).setHasTopics(true).addTopics(topic("a")));

    replica.replies.awaitLast(reply -> !reply.getWantTopics());
    assertEquals(2, replica.replies.values.size());
  }

  @Test
  void streamEndTakesTheReplicaOutAtOnce() {
    var n1 = new ReplicaStream();
    var n2 = new ReplicaStream();
    n1.send(leader("n1", 5));
    n2.send(follower("n2", 5, "n1"));
    awaitRoutes(routes -> leads(routes, "n1") && replicas(routes) == 2);

    n1.requests.onCompleted();

    awaitRoutes(routes -> leads(routes, "") && replicas(routes) == 1);
  }

  @Test
  void lostConnectionTakesTheReplicaOutAtOnce() {
    var n1 = new ReplicaStream();
    n1.send(leader("n1", 5));
    awaitRoutes(routes -> leads(routes, "n1"));

    n1.channel.shutdownNow();

    awaitRoutes(routes -> replicas(routes) == 0);
  }

  @Test
  void silenceTakesTheReplicaOut() {
    var n1 = new ReplicaStream();
    var n2 = new ReplicaStream();
    n1.send(leader("n1", 5));
    n2.send(follower("n2", 5, "n1"));
    awaitRoutes(routes -> replicas(routes) == 2);

    for (int passed = 0; passed < 4_000; passed += 500) {
      assertEquals(2, replicas(routes()));
      n1.send(leader("n1", 5));
      n1.replies.awaitCount(2 + passed / 500);
      clockMillis.addAndGet(500);
      nameServer.tick();
    }

    assertEquals(1, replicas(routes()));
    assertTrue(leads(routes(), "n1"));
  }

  @Test
  void warmsUpForAWhileAndSaysSo() {
    var watch = new Recorder<Routes>();
    NameServerGrpc.newStub(connect()).watchRoutes(WatchRoutesRequest.getDefaultInstance(), watch);
    watch.awaitLast(Routes::getWarmingUp);
    assertTrue(routes().getWarmingUp());

    clockMillis.addAndGet(2_999);
    nameServer.tick();
    assertTrue(routes().getWarmingUp());

    clockMillis.addAndGet(1);
    nameServer.tick();

    assertFalse(routes().getWarmingUp());
    watch.awaitLast(routes -> !routes.getWarmingUp());
  }

  /**
   * Goal: a watcher that does not read costs few messages and gets the newest when it reads again.
   * Method: it asks for one message; many changes of a long list of topics follow, whose names
   * cannot be compressed.
   */
  @Test
  void slowWatcherSkipsVersions() {
    // A fixed window: gRPC would enlarge its own by the speed that it measures.
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", nameServer.port())
            .usePlaintext()
            .flowControlWindow(64 << 10)
            .build();
    channels.add(channel);
    var slow = new CopyOnWriteArrayList<Routes>();
    ClientCall<WatchRoutesRequest, Routes> call =
        channel.newCall(NameServerGrpc.getWatchRoutesMethod(), CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(Routes routes) {
            slow.add(routes);
          }
        },
        new Metadata());
    call.sendMessage(WatchRoutesRequest.getDefaultInstance());
    call.halfClose();
    call.request(1);
    Progress.untilEquals(1, slow::size);
    var replica = new ReplicaStream();
    var random = Seeds.random(1);
    var fat = leader("n1", 1).setHasTopics(true);
    int changes = 48;
    for (int change = 1; change <= changes; change++) {
      while (fat.getTopicsCount() < 5_000 + change) {
        fat.addTopics(topic(Long.toHexString(random.nextLong()) + fat.getTopicsCount()));
      }
      replica.send(fat.setTopicsVersion(change));
      replica.replies.awaitCount(change);
    }
    call.request(changes);

    Progress.untilTrue(
        () ->
            slow.getLast().getGroupsList().stream()
                .anyMatch(group -> group.getTopicsCount() == 5_000 + changes),
        slow::size);
    assertTrue(slow.size() < changes / 4, () -> "got " + slow.size() + " of " + changes);
    call.cancel("done", null);
  }

  /** Goal: a new leader is known at once, however many topics there are. */
  @Test
  void laterRoutesAreTheChangedGroupsAndTheirTopicsOnlyIfTheyChanged() {
    var replica = new ReplicaStream();
    var other = new ReplicaStream();
    replica.send(leader("n1", 5).setTopicsVersion(1).setHasTopics(true).addTopics(topic("a")));
    other.send(leader("n1", 5).setBrokerGroup("g1"));
    awaitRoutes(routes -> routes.getGroupsCount() == 2);
    var watch = new Recorder<Routes>();
    NameServerGrpc.newStub(connect()).watchRoutes(WatchRoutesRequest.getDefaultInstance(), watch);
    watch.awaitLast(routes -> routes.getGroupsCount() == 2);

    replica.send(leader("n1", 6).setTopicsVersion(1));

    watch.awaitLast(routes -> leads(routes, "n1"));
    assertEquals(6, watch.last().getGroups(0).getTerm());
    assertEquals(0, watch.last().getGroups(0).getTopicsVersion());
    assertEquals(0, watch.last().getGroups(0).getTopicsCount());

    var many = leader("n1", 6).setTopicsVersion(2).setHasTopics(true);
    for (int i = 0; i <= RouteService.FEW_TOPICS; i++) {
      many.addTopics(topic("t" + i));
    }
    replica.send(many);

    watch.awaitLast(routes -> routes.getGroups(0).getTopicsVersion() == 2);
    assertEquals(many.getTopicsCount(), watch.last().getGroups(0).getTopicsCount());
    assertEquals("n1", watch.last().getGroups(0).getLeaderNode());
  }

  @Test
  void aWatcherGetsOnlyTheChangesIfItAsksForThem() {
    var replica = new ReplicaStream();
    var many = leader("n1", 5).setTopicsVersion(1).setHasTopics(true);
    for (int i = 0; i < 500; i++) {
      many.addTopics(topic("t" + i));
    }
    replica.send(many);
    replica.replies.awaitLast(reply -> reply.getTopicsVersion() == 1);
    var whole = new Recorder<Routes>();
    var changing = new Recorder<Routes>();
    var stub = NameServerGrpc.newStub(connect());
    stub.watchRoutes(WatchRoutesRequest.getDefaultInstance(), whole);
    stub.watchRoutes(new WatchedRoutes().begin(), changing);
    changing.awaitCount(1);
    var changes = TopicChanges.newBuilder().addChanged(topic("new")).addDeleted("t7").build();

    replica.send(
        leader("n1", 5).setTopicsVersion(3).setChangesAfterVersion(2).setTopicChanges(changes));
    replica.replies.awaitLast(reply -> reply.getWantTopics() && reply.getTopicsVersion() == 1);
    replica.send(
        leader("n1", 5).setTopicsVersion(3).setChangesAfterVersion(1).setTopicChanges(changes));

    changing.awaitLast(routes -> routes.getGroups(0).getTopicsVersion() == 3);
    assertEquals(changes, changing.last().getGroups(0).getTopicChanges());
    assertEquals(0, changing.last().getGroups(0).getTopicsCount());
    whole.awaitLast(routes -> routes.getGroups(0).getTopicsVersion() == 3);
    assertEquals(500, whole.last().getGroups(0).getTopicsCount());
    assertEquals(topic("new"), whole.last().getGroups(0).getTopics(0));
  }

  @Test
  void aUserGetsOnlyTheChangesOfItsTopicsAndAWholeListWithNewRights(@TempDir Path folder)
      throws IOException {
    var security =
        EdgeSecurity.plaintext(
            SecurityOptions.parse(
                "users.file=" + Files.writeString(folder.resolve("users"), "cluster=queen\n"),
                "users.key.file=" + Files.writeString(folder.resolve("key"), "0a".repeat(32))));
    nameServer.close();
    start(security, new Metrics());
    allowShop(security, "Topic:shop-*");
    var stub = NameServerGrpc.newStub(connect());
    var replies = new Recorder<ReportReply>();
    var replica = stub.withInterceptors(security.memberCalls()).report(replies);
    var all = leaderAtOwnPort().setTopicsVersion(1).setHasTopics(true);
    for (int i = 0; i < 100; i++) {
      all.addTopics(topic("shop-" + i)).addTopics(topic("bank-" + i));
    }
    replica.onNext(all.build());
    replies.awaitLast(reply -> reply.getTopicsVersion() == 1);
    var watch = new Recorder<Routes>();
    stub.withInterceptors(new Credentials("shop", "secret").signer(InstantSource.system()))
        .watchRoutes(new WatchedRoutes().begin(), watch);
    watch.awaitCount(1);
    var own = TopicChanges.newBuilder().addChanged(topic("shop-new")).addDeleted("shop-7").build();

    replica.onNext(changed(2, own.toBuilder().addChanged(topic("bank-new")).addDeleted("bank-7")));

    watch.awaitLast(routes -> routes.getGroups(0).getTopicsVersion() == 2);
    assertEquals(own, watch.last().getGroups(0).getTopicChanges());
    assertFalse(watch.values.toString().contains("bank-"));

    allowShop(security, "Topic:bank-new");
    replica.onNext(changed(3, TopicChanges.newBuilder().addDeleted("shop-8")));

    watch.awaitLast(routes -> routes.getGroups(0).getTopicsVersion() == 3);
    assertFalse(watch.last().getGroups(0).hasTopicChanges());
    assertEquals(List.of(topic("bank-new")), watch.last().getGroups(0).getTopicsList());
  }

  private static void allowShop(EdgeSecurity security, String resource) {
    var list = AccessList.newBuilder().setVersion(security.accounts().list().getVersion() + 1);
    list.addUsersBuilder()
        .setName("shop")
        .addEncryptedSecrets(security.accounts().keys().encrypt("shop", "secret"))
        .addRules(AccessRule.newBuilder().setResource(resource).addActions(AccessRule.Action.ALL));
    security.accounts().accept(list.build());
  }

  /** The name server asks a reported broker for its users, and must not reach another process. */
  private ReplicaReport.Builder leaderAtOwnPort() {
    return leader("n1", 5).setClientAddress("127.0.0.1:" + nameServer.port());
  }

  private ReplicaReport changed(long version, TopicChanges.Builder changes) {
    return leaderAtOwnPort()
        .setTopicsVersion(version)
        .setChangesAfterVersion(version - 1)
        .setTopicChanges(changes)
        .build();
  }

  @Test
  void takesAListOfMoreThanFourMebibytes() {
    var replica = new ReplicaStream();
    var many = leader("n1", 5).setTopicsVersion(1).setHasTopics(true);
    for (int i = 0; i < 35_000; i++) {
      many.addTopics(topic("t".repeat(120) + i));
    }

    replica.send(many);

    replica.replies.awaitLast(reply -> reply.getTopicsVersion() == 1);
  }

  @Test
  void watchersAreCountedAndForgotten() {
    ManagedChannel channel = connect();
    NameServerGrpc.newStub(channel)
        .watchRoutes(WatchRoutesRequest.getDefaultInstance(), new Recorder<>());
    Progress.until(metrics::text, found -> found.contains("keelmq_nameserver_watchers 1.0"));

    channel.shutdownNow();

    Progress.until(metrics::text, found -> found.contains("keelmq_nameserver_watchers 0.0"));
  }

  @Test
  void refusesAStrangerWithAClearErrorAndCountsIt() {
    var n1 = new ReplicaStream();
    n1.send(leader("n1", 5));
    awaitRoutes(routes -> leads(routes, "n1"));
    var stranger = new ReplicaStream();

    stranger.send(leader("n2", 9).setClusterId("c2"));

    stranger.replies.awaitFailure();
    var detail = StatusDetails.fromThrowable(stranger.replies.failure);
    assertEquals(Code.IDENTITY_MISMATCH, detail.getCode());
    assertTrue(detail.getMessage().contains("c2"), detail.getMessage());
    String text = metrics.text();
    assertTrue(text.contains("rejected_reports_total{reason=\"IDENTITY_MISMATCH\"} 1.0"), text);
    assertTrue(text.contains("keelmq_nameserver_group_term{group=\"g0\"} 5.0"), text);
    assertTrue(text.contains("keelmq_nameserver_leader_known{group=\"g0\"} 1.0"), text);
    assertTrue(text.contains("keelmq_nameserver_replicas{group=\"g0\"} 1.0"), text);
  }

  @Test
  void randomBytesDoNoHarm() throws IOException {
    var random = Seeds.random(42);
    var n1 = new ReplicaStream();
    n1.send(leader("n1", 5));
    for (int port : new int[] {nameServer.port(), nameServer.opsPort()}) {
      for (int i = 0; i < 30; i++) {
        var bytes = new byte[1 + random.nextInt(4_000)];
        random.nextBytes(bytes);
        try (var socket = new Socket(InetAddress.getByName("127.0.0.1"), port)) {
          socket.getOutputStream().write(bytes);
        } catch (IOException e) {
          // Hung up on in the middle of a write, which is an answer too.
          System.out.println("refused: " + e.getMessage());
        }
      }
    }

    awaitRoutes(routes -> leads(routes, "n1"));
  }

  @Test
  void closeNotifiesHealthAndWatchersThenTheReplicas() {
    var health = HealthGrpc.newBlockingStub(connect());
    assertEquals(
        ServingStatus.SERVING, health.check(HealthCheckRequest.getDefaultInstance()).getStatus());
    var watch = new Recorder<Routes>();
    NameServerGrpc.newStub(connect()).watchRoutes(WatchRoutesRequest.getDefaultInstance(), watch);
    watch.awaitLast(routes -> true);
    var healthWatch = new Recorder<io.grpc.health.v1.HealthCheckResponse>();
    HealthGrpc.newStub(connect()).watch(HealthCheckRequest.getDefaultInstance(), healthWatch);
    healthWatch.awaitLast(answer -> answer.getStatus() == ServingStatus.SERVING);
    var replica = new ReplicaStream();
    replica.send(leader("n1", 5));
    replica.replies.awaitCount(1);

    nameServer.close();

    watch.awaitFailure();
    assertEquals(Code.SHUTTING_DOWN, StatusDetails.fromThrowable(watch.failure).getCode());
    healthWatch.awaitLast(answer -> answer.getStatus() == ServingStatus.NOT_SERVING);
    replica.replies.awaitFailure();
  }

  @Test
  void takenPortIsNamedWithWhatToDo() {
    var taken = new HostPort("127.0.0.1", nameServer.port());
    var second =
        new NameServer(
            TestOptions.of(taken, ANY_PORT, Duration.ZERO, Duration.ofSeconds(4), OPEN),
            EdgeSecurity.none(),
            new SystemScheduler(InstantSource.system(), () -> clockMillis.get() * 1_000_000),
            Timing.DEFAULT,
            new Metrics());
    try {
      String message = assertThrows(IOException.class, second::start).getMessage();

      assertTrue(message.contains(taken.toString()), message);
      assertTrue(message.contains("set listen"), message);
    } finally {
      second.close();
    }
  }

  private ManagedChannel connect() {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", nameServer.port()).usePlaintext().build();
    channels.add(channel);
    return channel;
  }

  private Routes routes() {
    return NameServerGrpc.newBlockingStub(channels.isEmpty() ? connect() : channels.get(0))
        .withDeadlineAfter(DEADLINE.toSeconds(), TimeUnit.SECONDS)
        .getRoutes(GetRoutesRequest.getDefaultInstance());
  }

  private void awaitRoutes(Predicate<Routes> condition) {
    ManagedChannel own = connect();
    var stub = NameServerGrpc.newBlockingStub(own);
    Progress.until(() -> stub.getRoutes(GetRoutesRequest.getDefaultInstance()), condition);
  }

  private static boolean leads(Routes routes, String node) {
    return routes.getGroupsCount() == 1 && routes.getGroups(0).getLeaderNode().equals(node);
  }

  private static int replicas(Routes routes) {
    return routes.getGroupsCount() == 0 ? 0 : routes.getGroups(0).getReplicasCount();
  }

  /** A replica's stream on a connection of its own. */
  private final class ReplicaStream {
    final ManagedChannel channel = connect();
    final Recorder<ReportReply> replies = new Recorder<>();
    final StreamObserver<ReplicaReport> requests = NameServerGrpc.newStub(channel).report(replies);

    void send(ReplicaReport.Builder report) {
      requests.onNext(report.build());
    }
  }

  /** Keeps what a stream brings. */
  private static final class Recorder<T> implements StreamObserver<T> {
    final List<T> values = new CopyOnWriteArrayList<>();
    volatile Throwable failure;

    @Override
    public void onNext(T value) {
      values.add(value);
    }

    @Override
    public void onError(Throwable newFailure) {
      failure = newFailure;
    }

    @Override
    public void onCompleted() {}

    T last() {
      return values.getLast();
    }

    void awaitLast(Predicate<T> condition) {
      Progress.untilTrue(() -> !values.isEmpty() && condition.test(last()), this::last);
    }

    void awaitCount(int count) {
      await()
          .atMost(DEADLINE)
          .pollInterval(Duration.ofMillis(2))
          .until(() -> values.size() >= count);
    }

    void awaitFailure() {
      Progress.until(() -> failure, found -> found != null);
    }
  }
}
