package io.keelmq.nameserver;

import static io.keelmq.nameserver.Reports.follower;
import static io.keelmq.nameserver.Reports.leader;
import static io.keelmq.nameserver.Reports.spread;
import static io.keelmq.nameserver.Reports.topic;
import static io.keelmq.nameserver.Reports.voter;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.ListenableFuture;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.keelmq.common.HostPort;
import io.keelmq.common.StatusDetails;
import io.keelmq.edge.guard.EdgeSecurity;
import io.keelmq.edge.guard.SecurityOptions;
import io.keelmq.rocketmq.v2.Address;
import io.keelmq.rocketmq.v2.Code;
import io.keelmq.rocketmq.v2.EndTransactionRequest;
import io.keelmq.rocketmq.v2.EndTransactionResponse;
import io.keelmq.rocketmq.v2.HeartbeatRequest;
import io.keelmq.rocketmq.v2.MessagingServiceGrpc;
import io.keelmq.rocketmq.v2.QueryAssignmentRequest;
import io.keelmq.rocketmq.v2.QueryAssignmentResponse;
import io.keelmq.rocketmq.v2.QueryRouteRequest;
import io.keelmq.rocketmq.v2.QueryRouteResponse;
import io.keelmq.rocketmq.v2.RecallMessageRequest;
import io.keelmq.rocketmq.v2.RecallMessageResponse;
import io.keelmq.rocketmq.v2.Resource;
import io.keelmq.rocketmq.v2.Status;
import io.keelmq.rocketmq.v2.TelemetryCommand;
import io.keelmq.server.Metrics;
import io.keelmq.server.SystemScheduler;
import io.keelmq.server.Timing;
import io.keelmq.testing.FreePorts;
import io.keelmq.testing.Progress;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.DescribeTopicRequest;
import io.keelmq.v1.GetRoutesRequest;
import io.keelmq.v1.NameServerGrpc;
import io.keelmq.v1.ReplicaReport;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReportReply;
import io.keelmq.v1.TopicDescription;
import io.keelmq.v1.TopicRoute;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Requests of SDKs to a name server. Uses real gRPC, and a clock that the test moves. */
class SdkServiceTest {

  private static final HostPort ANY_PORT = new HostPort("127.0.0.1", 0);
  private static final Duration DEADLINE = Duration.ofSeconds(60);
  private static final long WARM_UP_MILLIS = 3_000;

  private final AtomicLong clockMillis = new AtomicLong(1_000_000);
  private final List<ManagedChannel> channels = new ArrayList<>();
  private final List<String> headersSeen = new CopyOnWriteArrayList<>();
  private NameServer nameServer;
  private Server broker;

  @BeforeEach
  void start() throws IOException {
    nameServer =
        new NameServer(
            TestOptions.of(
                ANY_PORT,
                ANY_PORT,
                Duration.ofMillis(WARM_UP_MILLIS),
                Duration.ofSeconds(4),
                SecurityOptions.parse()),
            EdgeSecurity.none(),
            new SystemScheduler(InstantSource.system(), () -> clockMillis.get() * 1_000_000),
            Timing.DEFAULT,
            new Metrics());
    nameServer.start();
  }

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    nameServer.close();
    if (broker != null) {
      broker.shutdownNow();
    }
  }

  @Test
  void returnsTheRouteOfATopic() {
    report(leader("n2", 5).setClientAddress("127.0.0.1:8082"), "orders");
    report(follower("n1", 5, "n2").setClientAddress("127.0.0.1:8081"));

    Progress.untilEquals(2, () -> addresses(route(sdk("CPP"), "orders")).size());
    QueryRouteResponse response = route(sdk("CPP"), "orders");

    assertEquals(Code.OK, response.getStatus().getCode());
    assertEquals(4, response.getMessageQueuesCount());
    assertEquals(List.of("127.0.0.1:8081", "127.0.0.1:8082"), addresses(response));
    assertEquals(
        List.of("ipv4:127.0.0.1:8081", "127.0.0.1:8082"), addresses(route(sdk("HTTP"), "orders")));
    assertEquals(
        List.of("127.0.0.1:8082", "127.0.0.1:8081"), addresses(route(sdk("DOT_NET"), "orders")));
  }

  /**
   * The Java SDK opens another telemetry stream only for new addresses. See {@code RepeatedRoutes}.
   */
  @Test
  void givesJavaClientsNewAddressesWhenTheyRetry() {
    report(leader("n1", 5).setClientAddress("127.0.0.1:8081"), "orders");

    var seen = new HashSet<List<String>>();
    for (int attempt = 0; attempt < 3; attempt++) {
      List<String> addresses = addresses(route(sdk("JAVA"), "orders"));
      assertEquals(Set.of("127.0.0.1:8081"), Set.copyOf(addresses));
      seen.add(addresses);
    }

    assertEquals(3, seen.size());
  }

  /**
   * Goal: SDKs find the queues of all groups, in the same order on every name server, and none of
   * them is missing because its group is away. Method: the second group reports late.
   */
  @Test
  void listsTheQueuesOfAllGroups() throws Exception {
    TopicRoute orders = spread("orders", 7, List.of("g0", "g1"), 1, 0, 1);
    report(inGroup("g0", 8081).setTopicsVersion(7).setHasTopics(true).addTopics(orders));

    ListenableFuture<QueryRouteResponse> early = askAsync("orders");
    awaitGroups(1);
    assertFalse(early.isDone());
    clockMillis.addAndGet(WARM_UP_MILLIS);
    nameServer.tick();

    assertEquals(
        List.of("0 g1 127.0.0.1:8081", "1 g0 127.0.0.1:8081", "2 g1 127.0.0.1:8081"),
        queues(early.get(60, TimeUnit.SECONDS)));

    report(inGroup("g1", 8082).setTopicsVersion(9).setHasTopics(true).addTopics(orders));

    assertEquals(
        List.of("0 g1 127.0.0.1:8082", "1 g0 127.0.0.1:8081", "2 g1 127.0.0.1:8082"),
        queues(route(sdk("CPP"), "orders")));
  }

  /** The name server has just started, and only one replica has reported to it. */
  @Test
  void learnsAllReplicasFromTheReportOfOne() {
    ReplicaStream one =
        report(
            leader("n2", 5)
                .setClientAddress("127.0.0.1:9082")
                .addVoters(voter("n1", "127.0.0.1:8081"))
                .addVoters(voter("n2", "127.0.0.1:8082"))
                .addVoters(voter("n3", "127.0.0.1:8083")),
            "orders");

    Progress.until(() -> addresses(route(sdk("CPP"), "orders")), found -> !found.isEmpty());
    assertEquals(
        List.of("127.0.0.1:8081", "127.0.0.1:9082", "127.0.0.1:8083"),
        addresses(route(sdk("CPP"), "orders")));

    report(
        follower("n1", 5, "n2")
            .setClientAddress("127.0.0.1:8081")
            .addVoters(voter("n1", "127.0.0.1:8081")));
    report(follower("n4", 5, "n2").setClientAddress("127.0.0.1:8084"));
    one.send(
        leader("n2", 5)
            .setClientAddress("127.0.0.1:9082")
            .setAppliedIndex(9)
            .setTopicsVersion(7)
            .addVoters(voter("n1", "127.0.0.1:8081"))
            .addVoters(voter("n2", "127.0.0.1:8082")));
    awaitReplicas(3);
    Progress.until(
        () -> addresses(route(sdk("CPP"), "orders")),
        List.of("127.0.0.1:8081", "127.0.0.1:9082")::equals);
  }

  @Test
  void keepsTheAddressOfARestartingReplicaForAWhile() {
    ReplicaStream living = report(leader("n2", 5).setClientAddress("127.0.0.1:8082"), "orders");
    ReplicaStream dying = report(follower("n1", 5, "n2").setClientAddress("127.0.0.1:8081"));
    Progress.untilEquals(2, () -> addresses(route(sdk("CPP"), "orders")).size());

    dying.requests.onCompleted();
    awaitReplicas(1);

    assertEquals(2, addresses(route(sdk("CPP"), "orders")).size());

    // Small steps, because the name server takes a large one for a pause of its own.
    for (int i = 0; i < 20; i++) {
      clockMillis.addAndGet(500);
      living.send(leader("n2", 5).setClientAddress("127.0.0.1:8082").setTopicsVersion(7));
      nameServer.tick();
    }
    assertEquals(List.of("127.0.0.1:8082"), addresses(route(sdk("CPP"), "orders")));
  }

  @Test
  void aQueryWaitsForTheFirstReport() throws Exception {
    ListenableFuture<QueryRouteResponse> early = askAsync("orders");
    report(leader("n1", 5), "orders");

    assertEquals(Code.OK, early.get(60, TimeUnit.SECONDS).getStatus().getCode());
  }

  @Test
  void aQueryFailsIfNoReportArrives() throws Exception {
    ListenableFuture<QueryRouteResponse> early = askAsync("orders");
    Progress.untilTrue(
        () -> {
          // The request may arrive after the first change of the clock.
          clockMillis.addAndGet(Timing.DEFAULT.leaderWait().toMillis() / 2);
          return early.isDone();
        },
        () -> early);

    Code code = early.get().getStatus().getCode();
    assertTrue(code == Code.HA_NOT_AVAILABLE || code == Code.TOPIC_NOT_FOUND, code::name);
  }

  /** An application creates a topic and starts its SDK, which fails if it gets no route. */
  @Test
  void aQueryWaitsForTheReportOfANewTopic() throws Exception {
    var asked = new CompletableFuture<Void>();
    var catalogue =
        new AdminGrpc.AdminImplBase() {
          @Override
          public void describeTopic(
              DescribeTopicRequest request, StreamObserver<TopicDescription> out) {
            if (request.getTopic().equals("fresh")) {
              out.onNext(
                  TopicDescription.newBuilder()
                      .setTopic(io.keelmq.v1.Topic.newBuilder().setTopic("fresh").setQueues(4))
                      .build());
              out.onCompleted();
              asked.complete(null);
            } else {
              out.onError(StatusDetails.toException(io.keelmq.v1.Code.TOPIC_NOT_FOUND, "absent"));
            }
          }
        };
    broker =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(catalogue)
            .build()
            .start();
    clockMillis.addAndGet(WARM_UP_MILLIS);
    nameServer.tick();
    ReplicaStream leader = report(inGroup("g0", broker.getPort()), "orders");
    awaitReplicas(1);

    // The first question opens the connection to the broker, and may time out.
    ListenableFuture<QueryRouteResponse> early =
        await("the name server asks for the topic")
            .atMost(DEADLINE)
            .until(() -> askAsync("fresh"), query -> asked.isDone());
    assertFalse(early.isDone());
    // The clock stands still, so only the broker's answer can end such a query.
    var absent = new CopyOnWriteArrayList<ListenableFuture<QueryRouteResponse>>();
    Progress.untilTrue(
        () -> absent.add(askAsync("absent")) && absent.stream().anyMatch(ListenableFuture::isDone),
        () -> "all queries wait");
    assertFalse(early.isDone());

    leader.send(
        inGroup("g0", broker.getPort())
            .setTopicsVersion(8)
            .setHasTopics(true)
            .addTopics(topic("fresh")));
    assertEquals(Code.OK, early.get(60, TimeUnit.SECONDS).getStatus().getCode());
  }

  @Test
  void refusesUnknownTopicsAndInvalidRequests() {
    clockMillis.addAndGet(WARM_UP_MILLIS);
    nameServer.tick();

    assertEquals(Code.TOPIC_NOT_FOUND, route(sdk("JAVA"), "absent").getStatus().getCode());
    for (String bad : List.of("", "a b", "a".repeat(128))) {
      assertEquals(Code.ILLEGAL_TOPIC, route(sdk("JAVA"), bad).getStatus().getCode());
    }
    var anonymous = MessagingServiceGrpc.newBlockingStub(connect());
    assertEquals(Code.CLIENT_ID_REQUIRED, route(anonymous, "absent").getStatus().getCode());
    assertEquals(
        Code.OK,
        sdk("JAVA").heartbeat(HeartbeatRequest.getDefaultInstance()).getStatus().getCode());
  }

  /** Until all replicas have had time to report, the topic may exist inside the namespace. */
  @Test
  void findsATopicOutsideTheNamespaceAfterAllReplicasCouldReport() throws Exception {
    report(leader("n1", 5).setClientAddress("127.0.0.1:8081"), "orders");
    QueryRouteRequest request =
        QueryRouteRequest.newBuilder()
            .setTopic(Resource.newBuilder().setResourceNamespace("ns").setName("orders"))
            .build();
    ListenableFuture<QueryRouteResponse> early =
        MessagingServiceGrpc.newFutureStub(connect())
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers("JAVA")))
            .queryRoute(request);
    Progress.untilTrue(
        () -> {
          clockMillis.addAndGet(Timing.DEFAULT.leaderWait().toMillis() / 5);
          nameServer.tick();
          return early.isDone();
        },
        () -> early);

    assertEquals(Code.OK, early.get().getStatus().getCode());
    assertEquals(request.getTopic(), early.get().getMessageQueues(0).getTopic());
  }

  @Test
  void forwardsARecallToAReplicaThatAnswers() throws Exception {
    broker = broker(Code.OK);
    int deadPort = FreePorts.next();
    report(leader("n1", 5).setClientAddress("127.0.0.1:" + broker.getPort()), "timers");
    report(follower("n2", 5, "n1").setClientAddress("127.0.0.1:" + deadPort));
    awaitReplicas(2);

    RecallMessageResponse response =
        sdk("PYTHON")
            .recallMessage(
                RecallMessageRequest.newBuilder()
                    .setTopic(Resource.newBuilder().setName("timers"))
                    .setRecallHandle("handle-7")
                    .build());

    assertEquals(Code.OK, response.getStatus().getCode());
    assertEquals("handle-7", response.getMessageId());
    assertEquals(List.of("client-1"), headersSeen);
  }

  @Test
  void forwardsTheEndOfATransaction() throws Exception {
    broker = broker(Code.INVALID_TRANSACTION_ID);
    report(leader("n1", 5).setClientAddress("127.0.0.1:" + broker.getPort()), "orders");
    awaitReplicas(1);
    var commit =
        EndTransactionRequest.newBuilder().setTopic(Resource.newBuilder().setName("orders"));

    EndTransactionResponse response = sdk("RUST").endTransaction(commit.build());

    assertEquals(Code.INVALID_TRANSACTION_ID, response.getStatus().getCode());
  }

  @Test
  void forwardsARecallToTheGroupOfATopicInANamespace() throws Exception {
    broker = broker(Code.OK);
    int otherPort = FreePorts.next();
    report(leader("n1", 5).setClientAddress("127.0.0.1:" + otherPort), "timers");
    report(
        Reports.report("g1", "m1", ReplicaRole.LEADER, 5, "m1")
            .setClientAddress("127.0.0.1:" + broker.getPort()),
        "ns%timers");

    RecallMessageResponse response =
        sdk("PYTHON")
            .withDeadlineAfter(DEADLINE.toSeconds(), TimeUnit.SECONDS)
            .recallMessage(
                RecallMessageRequest.newBuilder()
                    .setTopic(Resource.newBuilder().setResourceNamespace("ns").setName("timers"))
                    .setRecallHandle("handle-7")
                    .build());

    assertEquals("handle-7", response.getMessageId());
  }

  /** The handle belongs to some group of the topic. Every broker of the topic can resolve it. */
  @Test
  void passesARecallOnToAnyGroupOfTheTopic() throws Exception {
    broker = broker(Code.OK);
    TopicRoute timers = spread("timers", 7, List.of("g0", "g1"), 0, 1);
    ReplicaStream gone =
        report(inGroup("g0", 1).setTopicsVersion(7).setHasTopics(true).addTopics(timers));
    report(inGroup("g1", broker.getPort()));
    gone.requests.onCompleted();

    RecallMessageResponse response =
        sdk("PYTHON")
            .withDeadlineAfter(DEADLINE.toSeconds(), TimeUnit.SECONDS)
            .recallMessage(
                RecallMessageRequest.newBuilder()
                    .setTopic(Resource.newBuilder().setName("timers"))
                    .setRecallHandle("handle-7@g0")
                    .build());

    assertEquals("handle-7@g0", response.getMessageId());
  }

  @Test
  void forwardsRequestsThatOnlyBrokersCanAnswer() throws Exception {
    broker = broker(Code.OK);
    report(leader("n1", 5).setClientAddress("127.0.0.1:" + broker.getPort()), "orders");
    awaitReplicas(1);

    var assigned =
        sdk("GO")
            .queryAssignment(
                QueryAssignmentRequest.newBuilder()
                    .setTopic(Resource.newBuilder().setName("orders"))
                    .build());
    var settled = new CompletableFuture<TelemetryCommand>();
    var telemetry =
        MessagingServiceGrpc.newStub(connect())
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers("GO")))
            .telemetry(new First(settled));
    telemetry.onNext(TelemetryCommand.getDefaultInstance());

    assertEquals(Code.OK, assigned.getStatus().getCode());
    assertEquals(Code.OK, settled.get(60, TimeUnit.SECONDS).getStatus().getCode());
    telemetry.onCompleted();
  }

  @Test
  void assignsQueuesItselfWhileNoBrokerAnswers() throws Exception {
    try (var silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      report(leader("n1", 5).setClientAddress("127.0.0.1:" + silent.getLocalPort()), "orders");
      awaitReplicas(1);
      var request = QueryAssignmentRequest.newBuilder();
      var go = sdk("GO").withDeadlineAfter(DEADLINE.toSeconds(), TimeUnit.SECONDS);

      var known =
          go.queryAssignment(request.setTopic(Resource.newBuilder().setName("orders")).build());
      var unknown =
          go.queryAssignment(request.setTopic(Resource.newBuilder().setName("other")).build());

      assertEquals(Code.OK, known.getStatus().getCode());
      assertEquals(
          silent.getLocalPort(),
          known
              .getAssignments(0)
              .getMessageQueue()
              .getBroker()
              .getEndpoints()
              .getAddresses(0)
              .getPort());
      assertEquals(Code.HA_NOT_AVAILABLE, unknown.getStatus().getCode());
    }
  }

  private Server broker(Code code) throws IOException {
    var service =
        new MessagingServiceGrpc.MessagingServiceImplBase() {
          @Override
          public void recallMessage(
              RecallMessageRequest request, StreamObserver<RecallMessageResponse> out) {
            out.onNext(
                RecallMessageResponse.newBuilder()
                    .setStatus(Status.newBuilder().setCode(code))
                    .setMessageId(request.getRecallHandle())
                    .build());
            out.onCompleted();
          }

          @Override
          public void endTransaction(
              EndTransactionRequest request, StreamObserver<EndTransactionResponse> out) {
            out.onNext(
                EndTransactionResponse.newBuilder()
                    .setStatus(Status.newBuilder().setCode(code))
                    .build());
            out.onCompleted();
          }

          @Override
          public void queryAssignment(
              QueryAssignmentRequest request, StreamObserver<QueryAssignmentResponse> out) {
            out.onNext(
                QueryAssignmentResponse.newBuilder()
                    .setStatus(Status.newBuilder().setCode(code))
                    .build());
            out.onCompleted();
          }

          @Override
          public StreamObserver<TelemetryCommand> telemetry(StreamObserver<TelemetryCommand> out) {
            out.onNext(
                TelemetryCommand.newBuilder().setStatus(Status.newBuilder().setCode(code)).build());
            return new First(new CompletableFuture<>());
          }
        };
    var notesHeaders =
        new ServerInterceptor() {
          @Override
          public <Q, R> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            headersSeen.add(headers.get(key("x-mq-client-id")));
            return next.startCall(call, headers);
          }
        };
    return NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
        .addService(ServerInterceptors.intercept(service, notesHeaders))
        .build()
        .start();
  }

  private ReplicaStream report(ReplicaReport.Builder report, String... topics) {
    for (String name : topics) {
      report.addTopics(topic(name));
    }
    if (topics.length > 0) {
      report.setTopicsVersion(7).setHasTopics(true);
    }
    var stream = new ReplicaStream();
    stream.send(report);
    return stream;
  }

  private static ReplicaReport.Builder inGroup(String group, int port) {
    return Reports.report(group, "n1", ReplicaRole.LEADER, 5, "n1")
        .setClientAddress("127.0.0.1:" + port);
  }

  private void awaitGroups(int count) {
    var stub = NameServerGrpc.newBlockingStub(connect());
    Progress.untilEquals(
        count, () -> stub.getRoutes(GetRoutesRequest.getDefaultInstance()).getGroupsCount());
  }

  private void awaitReplicas(int count) {
    var stub = NameServerGrpc.newBlockingStub(connect());
    Progress.until(
        () -> stub.getRoutes(GetRoutesRequest.getDefaultInstance()),
        routes -> routes.getGroupsCount() == 1 && routes.getGroups(0).getReplicasCount() == count);
  }

  private ListenableFuture<QueryRouteResponse> askAsync(String topic) {
    return MessagingServiceGrpc.newFutureStub(connect())
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers("JAVA")))
        .queryRoute(request(topic));
  }

  private MessagingServiceGrpc.MessagingServiceBlockingStub sdk(String language) {
    return MessagingServiceGrpc.newBlockingStub(connect())
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers(language)));
  }

  private static Metadata headers(String language) {
    var headers = new Metadata();
    headers.put(key("x-mq-client-id"), "client-1");
    headers.put(key("x-mq-language"), language);
    return headers;
  }

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  private static QueryRouteResponse route(
      MessagingServiceGrpc.MessagingServiceBlockingStub stub, String topic) {
    return stub.withDeadlineAfter(DEADLINE.toSeconds(), TimeUnit.SECONDS)
        .queryRoute(request(topic));
  }

  private static QueryRouteRequest request(String topic) {
    return QueryRouteRequest.newBuilder().setTopic(Resource.newBuilder().setName(topic)).build();
  }

  /** Number, group and first address of each queue. */
  private static List<String> queues(QueryRouteResponse response) {
    return response.getMessageQueuesList().stream()
        .map(queue ->
            "%d %s %s"
                .formatted(
                    queue.getId(),
                    queue.getBroker().getName(),
                    text(queue.getBroker().getEndpoints().getAddresses(0))))
        .toList();
  }

  private static List<String> addresses(QueryRouteResponse response) {
    return response.getMessageQueuesCount() == 0
        ? List.of()
        : response.getMessageQueues(0).getBroker().getEndpoints().getAddressesList().stream()
            .map(SdkServiceTest::text)
            .toList();
  }

  private static String text(Address address) {
    return address.getHost() + ":" + address.getPort();
  }

  private ManagedChannel connect() {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", nameServer.port()).usePlaintext().build();
    channels.add(channel);
    return channel;
  }

  /** Keeps the first command of a stream. */
  private record First(CompletableFuture<TelemetryCommand> command)
      implements StreamObserver<TelemetryCommand> {
    @Override
    public void onNext(TelemetryCommand next) {
      command.complete(next);
    }

    @Override
    public void onError(Throwable failure) {
      command.completeExceptionally(failure);
    }

    @Override
    public void onCompleted() {}
  }

  /** Sends reports on its own connection. */
  private final class ReplicaStream implements StreamObserver<ReportReply> {

    private final AtomicInteger replies = new AtomicInteger();
    final StreamObserver<ReplicaReport> requests = NameServerGrpc.newStub(connect()).report(this);

    /** Returns when the name server has answered the report. */
    void send(ReplicaReport.Builder report) {
      int before = replies.get();
      requests.onNext(report.build());
      await()
          .atMost(DEADLINE)
          .pollInterval(Duration.ofMillis(5))
          .until(() -> replies.get() > before);
    }

    @Override
    public void onNext(ReportReply reply) {
      replies.incrementAndGet();
    }

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {}
  }
}
