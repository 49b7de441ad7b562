package io.keelmq.operate;

import static io.keelmq.operate.Operator.DEADLINE;
import static io.keelmq.operate.Operator.assertHas;
import static io.keelmq.operate.Operator.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.keelmq.client.KeelClient;
import io.keelmq.client.RequestRejected;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.rocketmq.v2.AdminGrpc;
import io.keelmq.rocketmq.v2.AdminSendMessageRequest;
import io.keelmq.rocketmq.v2.ChangeLogLevelRequest;
import io.keelmq.rocketmq.v2.Code;
import io.keelmq.rocketmq.v2.DeleteSubscriptionRequest;
import io.keelmq.rocketmq.v2.DescribeGroupAccumulationRequest;
import io.keelmq.rocketmq.v2.DescribeGroupAccumulationResponse;
import io.keelmq.rocketmq.v2.DescribeSubscriptionRequest;
import io.keelmq.rocketmq.v2.DescribeTopicStatusRequest;
import io.keelmq.rocketmq.v2.FilterExpression;
import io.keelmq.rocketmq.v2.FilterType;
import io.keelmq.rocketmq.v2.GetConsumerRunningInfoRequest;
import io.keelmq.rocketmq.v2.GetProxyRuntimeStatsRequest;
import io.keelmq.rocketmq.v2.GetTopicRouteRequest;
import io.keelmq.rocketmq.v2.ListConsumerConnectionRequest;
import io.keelmq.rocketmq.v2.ListMessageRequest;
import io.keelmq.rocketmq.v2.ListSubscriptionRequest;
import io.keelmq.rocketmq.v2.MessageQueue;
import io.keelmq.rocketmq.v2.MessageType;
import io.keelmq.rocketmq.v2.MessagingServiceGrpc;
import io.keelmq.rocketmq.v2.PrintThreadStackTraceRequest;
import io.keelmq.rocketmq.v2.QueryTimeSpanRequest;
import io.keelmq.rocketmq.v2.ReceiveMessageRequest;
import io.keelmq.rocketmq.v2.ResetGroupOffsetRequest;
import io.keelmq.rocketmq.v2.Resource;
import io.keelmq.rocketmq.v2.Status;
import io.keelmq.rocketmq.v2.TelemetryCommand;
import io.keelmq.rocketmq.v2.VerifyMessageRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Calls every RPC of RocketMQ's admin service at a follower. The SDK is connected to another one.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("cluster")
class AdminApiTest {

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  private static final Resource TOPIC = named("orders");

  private final List<ManagedChannel> channels = new ArrayList<>();
  private TestCluster cluster;
  private KeelClient client;
  private AdminGrpc.AdminBlockingStub admin;
  private String messageId;
  private StreamObserver<TelemetryCommand> telemetry;

  @BeforeAll
  void start() {
    // Only the leader knows the members of consumer groups.
    cluster = CLUSTERS.create(TestClusters.PATIENT).start();
    client = KeelClient.builder().endpoints(cluster.endpoints()).callTimeout(DEADLINE).build();
    client.admin().createTopic("orders", 1);
    admin = AdminGrpc.newBlockingStub(follower(0));
    eventually(() ->
        assertEquals(
            MessageType.NORMAL,
            admin
                .describeTopicStatus(
                    DescribeTopicStatusRequest.newBuilder().setTopic(TOPIC).build())
                .getTopicMessageType()));
    for (int i = 0; i < 3; i++) {
      messageId =
          admin
              .adminSendMessage(
                  AdminSendMessageRequest.newBuilder()
                      .setTopic(TOPIC)
                      .setKey("k")
                      .setTag("paid")
                      .setBody(ByteString.copyFromUtf8("m" + i))
                      .build())
              .getMessageId();
    }
  }

  @AfterAll
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    client.close();
  }

  private Channel follower(int number) {
    var headers = new Metadata();
    Map.of("x-mq-client-id", "host@1", "x-mq-language", "GOLANG", "x-mq-client-version", "5.1.2")
        .forEach((name, value) ->
            headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value));
    ManagedChannel channel =
        NettyChannelBuilder.forTarget(cluster.followers().get(number).client().toString())
            .usePlaintext()
            .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
            .build();
    channels.add(channel);
    return channel;
  }

  private static Resource named(String name) {
    return Resource.newBuilder().setName(name).build();
  }

  @Test
  void findsMessagesByIdAndInPages() {
    var byKey = ListMessageRequest.newBuilder().setTopic(TOPIC).setMessageKey("k").setPageSize(2);
    String scroll = admin.queryMessage(byKey.build()).getScrollId();

    for (var last :
        List.of(
            byKey.clone().setScrollId(scroll),
            byKey.clone().setPageNum(2),
            byKey.clone().setMessageId(messageId))) {
      assertEquals(
          List.of("m2"),
          admin.queryMessage(last.build()).getMessagesList().stream()
              .map(each -> each.getBody().toStringUtf8())
              .toList());
    }
    assertEquals(
        Code.BAD_REQUEST, admin.queryMessage(byKey.setScrollId("?").build()).getStatus().getCode());
  }

  @Test
  void describesAConsumerOfAnotherBroker() {
    Resource group = named("billing");
    var minutes = com.google.protobuf.Duration.newBuilder().setSeconds(600);
    MessagingServiceGrpc.newBlockingStub(follower(1))
        .withDeadlineAfter(60, TimeUnit.SECONDS)
        .receiveMessage(
            ReceiveMessageRequest.newBuilder()
                .setGroup(group)
                .setMessageQueue(MessageQueue.newBuilder().setTopic(TOPIC))
                .setFilterExpression(
                    FilterExpression.newBuilder().setType(FilterType.TAG).setExpression("paid"))
                .setBatchSize(1)
                .setInvisibleDuration(minutes)
                .build())
        .forEachRemaining(answer ->
            assertTrue(
                !answer.hasStatus() || answer.getStatus().getCode() == Code.OK, answer::toString));

    assertHas(
        admin
            .listConsumerConnection(
                ListConsumerConnectionRequest.newBuilder().setGroup(group).build())
            .toString(),
        "GOLANG",
        "5.1.2",
        "127.0.0.1",
        "hostname: \"host\"");
    assertHas(
        admin
            .describeSubscription(DescribeSubscriptionRequest.newBuilder().setGroup(group).build())
            .toString(),
        "host@1",
        "paid",
        "online: true");
    eventually(() ->
        assertHas(
            admin
                .listSubscription(ListSubscriptionRequest.newBuilder().setTopic(TOPIC).build())
                .toString(),
            "billing"));
    assertHas(
        admin
            .getConsumerRunningInfo(
                GetConsumerRunningInfoRequest.newBuilder()
                    .setGroup(group)
                    .setClientId("host@1")
                    .build())
            .toString(),
        "paid");
    eventually(() ->
        assertHas(accumulation(group).toString(), "inflight_messages: 1", "ready_messages: 2"));
    assertEquals(Code.PRECONDITION_FAILED, delete(group));
  }

  @Test
  void resetsAndDeletesASubscription() {
    Resource group = named("audit");
    client.admin().commitOffsets("audit", "orders", 0, Map.of(0, 3L));

    admin.resetGroupOffset(
        ResetGroupOffsetRequest.newBuilder()
            .setGroup(group)
            .setTopic(TOPIC)
            .setResetTimestamp(Timestamp.newBuilder().setSeconds(1))
            .build());

    eventually(() -> assertEquals(3, accumulation(group).getAccumulation().getAccumulation()));
    var span =
        admin
            .queryTimeSpan(QueryTimeSpanRequest.newBuilder().setGroup(group).build())
            .getQueueTimeSpanList(0);
    assertTrue(span.getMinTimestamp() > 0 && span.getMinTimestamp() == span.getConsumeTimestamp());
    assertEquals(List.of(Code.OK, Code.NOT_FOUND), List.of(delete(group), delete(group)));
  }

  @Test
  void keepsANamespaceWithItsTopic() {
    client.admin().createTopic("bills", 1);
    eventually(() -> assertEquals(Code.OK, send(inNamespace("bills"))));

    assertHas(
        assertThrows(RequestRejected.class, () -> client.admin().createTopic("ns%bills", 1))
            .getMessage(),
        "keelmq topic release bills --namespace ns");

    client.admin().releaseNamespace("bills", "ns");
    client.admin().createTopic("ns%bills", 1);
    client.admin().deleteTopic("ns%bills");
    eventually(() -> assertEquals(Code.TOPIC_NOT_FOUND, send(inNamespace("bills"))));
  }

  @Test
  void resetsTheGroupThatTheClientsOfANamespaceUseAtATopic() {
    client.admin().createTopic("mails", 1);
    client.admin().createTopic("ns%letters", 1);
    eventually(() -> assertEquals(Code.OK, send(named("mails"))));
    client.admin().commitOffsets("post", "mails", 0, Map.of(0, 1L));
    client.admin().commitOffsets("ns%post", "ns%letters", 0, Map.of(0, 0L));

    admin.resetGroupOffset(
        ResetGroupOffsetRequest.newBuilder()
            .setGroup(inNamespace("post"))
            .setTopic(inNamespace("mails"))
            .setResetTimestamp(Timestamp.newBuilder().setSeconds(1))
            .build());

    assertEquals(0, client.admin().describeConsumerGroup("post").getQueues(0).getCommittedOffset());
  }

  private static Resource inNamespace(String name) {
    return named(name).toBuilder().setResourceNamespace("ns").build();
  }

  private Code send(Resource topic) {
    var request = AdminSendMessageRequest.newBuilder().setTopic(topic);
    return admin
        .adminSendMessage(request.setBody(ByteString.copyFromUtf8("m")).build())
        .getStatus()
        .getCode();
  }

  private DescribeGroupAccumulationResponse accumulation(Resource group) {
    return admin.describeGroupAccumulation(
        DescribeGroupAccumulationRequest.newBuilder().setGroup(group).build());
  }

  private Code delete(Resource group) {
    return admin
        .deleteSubscription(
            DeleteSubscriptionRequest.newBuilder().setGroup(group).setTopic(TOPIC).build())
        .getStatus()
        .getCode();
  }

  @Test
  void passesCommandsToTheBrokerOfTheClient() {
    var trace = PrintThreadStackTraceRequest.newBuilder().setClientId("host@1").build();
    assertEquals(Code.NOT_FOUND, admin.printThreadStackTrace(trace).getStatus().getCode());
    telemetry =
        MessagingServiceGrpc.newStub(follower(1))
            .telemetry(
                new StreamObserver<>() {
                  @Override
                  public void onNext(TelemetryCommand command) {
                    var reply =
                        TelemetryCommand.newBuilder()
                            .setStatus(
                                Status.newBuilder()
                                    .setCode(Code.OK)
                                    .setMessageBytes(
                                        command.getVerifyMessageCommand().getMessage().getBody()));
                    if (command.hasVerifyMessageCommand()) {
                      reply
                          .getVerifyMessageResultBuilder()
                          .setNonce(command.getVerifyMessageCommand().getNonce());
                    } else {
                      reply
                          .getThreadStackTraceBuilder()
                          .setNonce(command.getPrintThreadStackTraceCommand().getNonce())
                          .setThreadStackTrace("at main");
                    }
                    telemetry.onNext(reply.build());
                  }

                  @Override
                  public void onError(Throwable failure) {}

                  @Override
                  public void onCompleted() {}
                });

    eventually(
        () -> assertEquals("at main", admin.printThreadStackTrace(trace).getThreadStackTrace()));
    assertEquals(
        "m2",
        admin
            .verifyMessage(
                VerifyMessageRequest.newBuilder()
                    .setClientId("host@1")
                    .setTopic(TOPIC)
                    .setMessageId(messageId)
                    .build())
            .getStatus()
            .getMessage());
  }

  @Test
  void describesRoutesAndTheBroker() {
    eventually(() ->
        assertHas(
            admin
                .getTopicRoute(GetTopicRouteRequest.newBuilder().setTopic(TOPIC).build())
                .getTopicRouteData(),
            "\"0\":\"" + cluster.leader().client(),
            "\"writeQueueNums\":1"));
    assertTrue(
        admin
            .getProxyRuntimeStats(GetProxyRuntimeStatsRequest.getDefaultInstance())
            .getProxyName()
            .matches("n[123]"));
    assertHas(changeLogLevel(ChangeLogLevelRequest.Level.WARN), "level WARN");
    // The level holds for this whole JVM, and later tests read INFO lines.
    assertHas(changeLogLevel(ChangeLogLevelRequest.Level.INFO), "level INFO");
    assertEquals(
        Code.TOPIC_NOT_FOUND,
        admin
            .describeTopicStatus(
                DescribeTopicStatusRequest.newBuilder().setTopic(named("none")).build())
            .getStatus()
            .getCode());
  }

  private String changeLogLevel(ChangeLogLevelRequest.Level level) {
    return admin
        .changeLogLevel(ChangeLogLevelRequest.newBuilder().setLevel(level).build())
        .getRemark();
  }
}
