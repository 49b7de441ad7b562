package io.keelmq.nameserver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.keelmq.common.StatusDetails;
import io.keelmq.edge.guard.EdgeSecurity;
import io.keelmq.remoting.BrokerNames;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.remoting.RequestCode;
import io.keelmq.remoting.ResponseCode;
import io.keelmq.server.Metrics;
import io.keelmq.server.Settings;
import io.keelmq.server.SystemScheduler;
import io.keelmq.server.Timing;
import io.keelmq.testing.Progress;
import io.keelmq.testing.RemotingTestClient;
import io.keelmq.testing.RemotingTestClient.Received;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.Code;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.DescribeTopicRequest;
import io.keelmq.v1.GetRoutesRequest;
import io.keelmq.v1.ListConsumerGroupsRequest;
import io.keelmq.v1.ListConsumerGroupsResponse;
import io.keelmq.v1.NameServerGrpc;
import io.keelmq.v1.RemotingOffer;
import io.keelmq.v1.ReplicaReport;
import io.keelmq.v1.ReportReply;
import io.keelmq.v1.Topic;
import io.keelmq.v1.TopicDescription;
import io.keelmq.v1.TopicRoute;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * A real name server with the test's clock, and brokers that only report and answer two queries.
 */
class RemotingRoutesTest {

  /** Nothing connects to these: the routes that the tests ask for need no broker. */
  private static final List<String> TWO = List.of("127.0.0.1:8081", "127.0.0.1:8082");

  private final AtomicLong clockMillis = new AtomicLong();
  private final RemotingOffer.Builder offer = RemotingOffer.newBuilder().setCluster("c1");
  private final List<Server> brokers = new ArrayList<>();
  private NameServer nameServer;
  private ManagedChannel channel;
  private RemotingTestClient client;

  @AfterEach
  void stop() {
    if (nameServer == null) {
      return;
    }
    client.close();
    channel.shutdownNow();
    nameServer.close();
    brokers.forEach(Server::shutdownNow);
  }

  @Test
  void showsAllQueuesUnderOneNameAndTakesSendsUnderAnother() throws IOException {
    start("warm.up=0s");
    TopicRoute.Builder moved =
        Reports.spread("orders", 2, List.of("g0", "g1"), 0, 0, 1).toBuilder();
    moved.getSpreadBuilder().addHeads(0).addHeads(2);
    reportTwo(moved.build());
    List<String> own = BrokerNames.rank(InetAddress.getLoopbackAddress(), TWO);

    assertEquals(
        """
        {"brokerDatas":[\
        {"brokerAddrs":{0:"%s"},"brokerName":"keelmq","cluster":"c1"},\
        {"brokerAddrs":{0:"%s"},"brokerName":"keelmq-2","cluster":"c1"}],\
        "filterServerTable":{},"queueDatas":[\
        {"brokerName":"keelmq","perm":6,"readQueueNums":3,"topicSysFlag":0,"writeQueueNums":2},\
        {"brokerName":"keelmq-2","perm":2,"readQueueNums":0,"topicSysFlag":0,"writeQueueNums":2}]}\
        """
            .formatted(own.get(0), own.get(1)),
        route("orders").text());
    assertEquals(
        """
        {"brokerAddrTable":{"keelmq":\
        {"brokerAddrs":{0:"%s"},"brokerName":"keelmq","cluster":"c1"},"keelmq-2":\
        {"brokerAddrs":{0:"%s"},"brokerName":"keelmq-2","cluster":"c1"}},\
        "clusterAddrTable":{"c1":["keelmq","keelmq-2"]}}\
        """
            .formatted(own.get(0), own.get(1)),
        call(RequestCode.GET_CLUSTER, Map.of()).text());
  }

  @Test
  void givesTheLeaderSevenOfEightSendsOfJava() throws IOException {
    start("warm.up=0s");
    offer.setLeaderFirst(true).setCreatesTopics(true);
    reportTwo(Reports.topic("orders"));
    String list = "keelmq:4;".repeat(7) + "keelmq-2:4";

    assertEquals(TWO, addresses(route("orders")));
    assertEquals(list, json(route("orders")).text("orderTopicConf"));
    assertFalse(json(route("TBW102")).has("orderTopicConf"));

    report(Reports.leader("n2", 2).setClientAddress(TWO.get(1)).setRemoting(offer));

    assertEquals(List.of(TWO.get(1), TWO.get(0)), addresses(route("orders")));
    assertEquals(list, json(route("orders")).text("orderTopicConf"));
    client.asOldCpp();
    assertFalse(json(route("orders")).has("orderTopicConf"));
  }

  @Test
  void aStableAddressReplacesTheTwoNames() throws IOException {
    start("warm.up=0s");
    offer.setStableAddress("mq.test:80");
    reportTwo(Reports.topic("orders"));

    assertEquals(List.of("mq.test:80"), addresses(route("orders")));
  }

  @Test
  void hasRoutesForRetriesRepliesAndTheCluster() throws IOException {
    start("warm.up=0s");
    offer.setBrokerGroups(3);
    reportTwo();

    assertEquals(List.of(3L, 0L), readQueues(route("%RETRY%" + "g".repeat(255))));
    assertEquals(2, addresses(route("c1")).size());
    assertEquals(2, addresses(route("c1_REPLY_TOPIC")).size());
    assertEquals(ResponseCode.NO_TOPIC.number(), route("TBW102").code());
    assertEquals(ResponseCode.NO_TOPIC.number(), route("not a name").code());
  }

  @Test
  void hasTheDefaultTopicIfSendsCreateTopics() throws IOException {
    start("warm.up=0s");
    offer.setCreatesTopics(true);
    reportTwo();

    assertEquals(List.of(8L, 8L), readQueues(route("TBW102")));
    assertEquals(2, addresses(route("RMQ_SYS_TRACE_TOPIC")).size());
  }

  @Test
  void asksABrokerForNewTopicsAndForConsumerGroups() throws IOException {
    start("warm.up=0s");
    report(leader(startBroker(), Reports.topic("orders")));

    // The name server waits only briefly for the broker.
    Progress.untilEquals(0, () -> route("fresh").code());
    assertEquals(ResponseCode.NO_TOPIC.number(), route("missing").code());
    Progress.until(
        () -> call(RequestCode.LIST_TOPICS, Map.of()).text(),
        "{\"topicList\":[\"%RETRY%billing\",\"orders\"]}"::equals);
    assertEquals(
        List.of(),
        json(call(RequestCode.LIST_CLUSTER_TOPICS, Map.of("cluster", "other"))).texts("topicList"));
  }

  @Test
  void listsOnlyWhatTheCallerMaySee() {
    Set<String> allowed = Set.of("Topic:orders", "Group:billing");

    assertEquals(
        Set.of("orders", "%RETRY%billing"),
        RemotingRoutes.visible(
            List.of("orders", "wages", "%RETRY%audit"),
            List.of("audit", "billing"),
            need -> allowed.contains(need.resource())));
  }

  @Test
  void resolvesHostNamesIfTheSettingSaysSo() throws IOException {
    start("warm.up=0s", "sdk.resolve.names=always");
    report(leader("localhost:8081", Reports.topic("orders")));

    Progress.until(() -> addresses(route("orders")), List.of("127.0.0.1:8081")::equals);
  }

  /** The old C++ client would send failed messages back on a second connection. */
  @Test
  void resolvesTheStableAddressIfTheSettingSaysSo() throws IOException {
    start("warm.up=0s", "sdk.resolve.names=always");
    offer.setStableAddress("localhost:80");
    reportTwo(Reports.topic("orders"));

    Progress.until(() -> addresses(route("orders")), List.of("127.0.0.1:80")::equals);
    assertEquals(List.of("127.0.0.1:80"), addresses(route("%RETRY%billing")));
  }

  @Test
  void saysWhyIfNoBrokerServesTheProtocol() throws IOException {
    start("warm.up=0s");
    report(leader(TWO.get(0), Reports.topic("orders")).clearRemoting());

    Received answer = route("orders");

    assertEquals(ResponseCode.NOT_AVAILABLE.number(), answer.code());
    assertTrue(answer.remark().contains("upgrade the brokers"), answer.remark());
  }

  @Test
  void whileWarmingUpWaitsForAllVoters() throws IOException {
    start();
    report(
        leader(TWO.get(0), Reports.topic("orders"))
            .addVoters(Reports.voter("n1", TWO.get(0)))
            .addVoters(Reports.voter("n2", TWO.get(1))));
    int waiting = askForRouteAndSync();

    report(follower());

    assertEquals(2, addresses(client.response(waiting)).size());
  }

  @Test
  void givesJavaErrorsIfNoBrokerReportsInTimeAndThenClosesTheConnection() throws IOException {
    start();
    int waiting = askForRouteAndSync();

    clockMillis.addAndGet(Timing.DEFAULT.leaderWait().toMillis());

    assertEquals(ResponseCode.NOT_AVAILABLE.number(), client.response(waiting).code());
    assertEquals("this name server has no contact with brokers", route("%RETRY%g").remark());
    assertClosedSoon();
  }

  @Test
  void closesTheConnectionOfOtherLanguagesIfNoBrokerReportsInTime() throws IOException {
    start();
    client.asOldCpp();
    int waiting = askForRouteAndSync();

    clockMillis.addAndGet(Timing.DEFAULT.leaderWait().toMillis());

    assertThrows(UncheckedIOException.class, () -> client.response(waiting));
  }

  @Test
  void givesJavaTheLastRouteAfterLosingAllBrokersAndThenClosesTheConnection() throws IOException {
    start("warm.up=0s");
    offer.setLeaderFirst(true);
    reportTwo(Reports.topic("orders"));
    String before = route("orders").text();

    loseBrokers();

    assertEquals(before, route("orders").text());
    assertEquals(TWO, addresses(route("%RETRY%billing")));
    assertClosedSoon();
  }

  private void assertClosedSoon() {
    int neverSent = Integer.MAX_VALUE;
    var ended = assertThrows(UncheckedIOException.class, () -> client.response(neverSent));
    assertEquals(SocketException.class, ended.getCause().getClass());
  }

  @Test
  void givesOtherLanguagesNoRouteAfterLosingAllBrokers() throws IOException {
    start("warm.up=0s");
    reportTwo(Reports.topic("orders"));
    loseBrokers();
    client.asOldCpp();
    int waiting = askForRouteAndSync();

    clockMillis.addAndGet(Timing.DEFAULT.leaderWait().toMillis());

    assertThrows(UncheckedIOException.class, () -> client.response(waiting));
  }

  private void loseBrokers() {
    channel.shutdownNow();
    channel = connect();
    var routes = NameServerGrpc.newBlockingStub(channel);
    Progress.untilEquals(
        0,
        () ->
            routes
                .getRoutes(GetRoutesRequest.getDefaultInstance())
                .getGroups(0)
                .getReplicasCount());
  }

  private void start(String... more) throws IOException {
    var settings = new ArrayList<>(List.of("listen=127.0.0.1:0", "ops.listen=127.0.0.1:0"));
    settings.addAll(List.of(more));
    var options = NameServerOptions.from(Settings.parse(NameServerOptions.KEYS, settings));
    nameServer =
        new NameServer(
            options,
            EdgeSecurity.none(),
            new SystemScheduler(InstantSource.system(), () -> clockMillis.get() * 1_000_000),
            Timing.DEFAULT,
            new Metrics());
    nameServer.start();
    channel = connect();
    client = RemotingTestClient.connect(nameServer.port());
  }

  private ManagedChannel connect() {
    return NettyChannelBuilder.forAddress("127.0.0.1", nameServer.port()).usePlaintext().build();
  }

  /** Returns when the name server has begun the request, which it does in their order. */
  private int askForRouteAndSync() {
    int number =
        client.send(RequestCode.GET_ROUTE.number(), Map.of("topic", "orders"), new byte[0]);
    assertEquals(0, call(RequestCode.DELETE_ROUTE, Map.of("topic", "other")).code());
    assertEquals(0, call(RequestCode.DELETE_KEY, Map.of("key", "other")).code());
    return number;
  }

  private void reportTwo(TopicRoute... topics) {
    report(leader(TWO.get(0), topics));
    report(follower());
  }

  private ReplicaReport.Builder leader(String address, TopicRoute... topics) {
    return Reports.leader("n1", 1)
        .setClientAddress(address)
        .setRemoting(offer)
        .setTopicsVersion(1)
        .setHasTopics(true)
        .addAllTopics(List.of(topics));
  }

  private ReplicaReport.Builder follower() {
    return Reports.follower("n2", 1, "n1").setClientAddress(TWO.get(1)).setRemoting(offer);
  }

  /** Returns when the name server has the report. Its stream stays open. */
  private void report(ReplicaReport.Builder report) {
    var heard = new CompletableFuture<ReportReply>();
    NameServerGrpc.newStub(channel)
        .report(
            new StreamObserver<>() {
              @Override
              public void onNext(ReportReply reply) {
                heard.complete(reply);
              }

              @Override
              public void onError(Throwable failure) {
                heard.completeExceptionally(failure);
              }

              @Override
              public void onCompleted() {}
            })
        .onNext(report.build());
    heard.join();
  }

  private String startBroker() throws IOException {
    Server broker =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new Catalogue())
            .build()
            .start();
    brokers.add(broker);
    return "127.0.0.1:" + broker.getPort();
  }

  private Received route(String topic) {
    return call(RequestCode.GET_ROUTE, Map.of("topic", topic));
  }

  private Received call(RequestCode code, Map<String, String> fields) {
    return client.call(code.number(), fields);
  }

  private static RemotingJson json(Received answer) {
    assertEquals(0, answer.code(), answer.remark());
    return RemotingJson.parse(ByteString.copyFrom(answer.body()));
  }

  private static List<String> addresses(Received route) {
    return json(route).objects("brokerDatas").stream()
        .map(broker -> broker.object("brokerAddrs").text(0))
        .toList();
  }

  private static List<Long> readQueues(Received route) {
    return json(route).objects("queueDatas").stream()
        .map(queues -> queues.number("readQueueNums"))
        .toList();
  }

  /** Has the topic {@code fresh} and the consumer group {@code billing}. */
  private static final class Catalogue extends AdminGrpc.AdminImplBase {
    @Override
    public void describeTopic(DescribeTopicRequest request, StreamObserver<TopicDescription> out) {
      if (!request.getTopic().equals("fresh")) {
        out.onError(StatusDetails.toException(Code.TOPIC_NOT_FOUND, request.getTopic()));
        return;
      }
      out.onNext(
          TopicDescription.newBuilder()
              .setTopic(Topic.newBuilder().setTopic("fresh").setQueues(5))
              .build());
      out.onCompleted();
    }

    @Override
    public void listConsumerGroups(
        ListConsumerGroupsRequest request, StreamObserver<ListConsumerGroupsResponse> out) {
      out.onNext(
          ListConsumerGroupsResponse.newBuilder()
              .addConsumerGroups(ConsumerGroup.newBuilder().setConsumerGroup("billing"))
              .build());
      out.onCompleted();
    }
  }
}
