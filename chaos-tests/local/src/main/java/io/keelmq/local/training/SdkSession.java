package io.keelmq.local.training;

import com.google.protobuf.ByteString;
import com.google.protobuf.Duration;
import com.google.protobuf.Timestamp;
import io.grpc.ManagedChannel;
import io.grpc.StatusException;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.grpc.stub.MetadataUtils;
import io.keelmq.local.Node;
import io.keelmq.local.wire.SdkCalls;
import io.keelmq.rocketmq.v2.AckMessageEntry;
import io.keelmq.rocketmq.v2.AckMessageRequest;
import io.keelmq.rocketmq.v2.ClientType;
import io.keelmq.rocketmq.v2.Code;
import io.keelmq.rocketmq.v2.EndTransactionRequest;
import io.keelmq.rocketmq.v2.FilterExpression;
import io.keelmq.rocketmq.v2.FilterType;
import io.keelmq.rocketmq.v2.HeartbeatRequest;
import io.keelmq.rocketmq.v2.Message;
import io.keelmq.rocketmq.v2.MessageQueue;
import io.keelmq.rocketmq.v2.MessageType;
import io.keelmq.rocketmq.v2.MessagingServiceGrpc;
import io.keelmq.rocketmq.v2.MessagingServiceGrpc.MessagingServiceBlockingV2Stub;
import io.keelmq.rocketmq.v2.Publishing;
import io.keelmq.rocketmq.v2.QueryAssignmentRequest;
import io.keelmq.rocketmq.v2.QueryRouteRequest;
import io.keelmq.rocketmq.v2.RecallMessageRequest;
import io.keelmq.rocketmq.v2.ReceiveMessageRequest;
import io.keelmq.rocketmq.v2.Resource;
import io.keelmq.rocketmq.v2.SendMessageRequest;
import io.keelmq.rocketmq.v2.SendResultEntry;
import io.keelmq.rocketmq.v2.Settings;
import io.keelmq.rocketmq.v2.Status;
import io.keelmq.rocketmq.v2.Subscription;
import io.keelmq.rocketmq.v2.SubscriptionEntry;
import io.keelmq.rocketmq.v2.SystemProperties;
import io.keelmq.rocketmq.v2.TelemetryCommand;
import io.keelmq.rocketmq.v2.TransactionResolution;
import java.io.IOException;
import java.time.InstantSource;
import java.util.UUID;

/** The usual calls of a producer and a push consumer of RocketMQ's gRPC SDKs, once each. */
record SdkSession(ManagedChannel channel, Resource topic, Resource group) {

  private static final int DELAY_SECONDS = 600;
  private static final FilterExpression ALL_TAGS =
      FilterExpression.newBuilder().setType(FilterType.TAG).setExpression("*").build();

  static void run(Node broker, String topic, String group)
      throws IOException, StatusException, InterruptedException {
    // As SDKs do by default. The broker has just signed its own certificate.
    var tls = GrpcSslContexts.forClient().trustManager(InsecureTrustManagerFactory.INSTANCE);
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(broker.host(), broker.clientPort())
            .sslContext(tls.build())
            .intercept(MetadataUtils.newAttachHeadersInterceptor(SdkCalls.headers(group)))
            .build();
    try {
      var session = new SdkSession(channel, named(topic), named(group));
      session.produce();
      session.consume();
    } finally {
      channel.shutdownNow();
    }
  }

  private void produce() throws IOException, StatusException, InterruptedException {
    check(stub().queryRoute(QueryRouteRequest.newBuilder().setTopic(topic).build()).getStatus());
    join(
        Settings.newBuilder()
            .setClientType(ClientType.PRODUCER)
            .setPublishing(Publishing.newBuilder().addTopics(topic)));
    send(SystemProperties.newBuilder().setTag("tag").addKeys("key"));
    send(SystemProperties.newBuilder().setMessageGroup(group.getName()));

    long nowSeconds = InstantSource.system().instant().getEpochSecond();
    var due = Timestamp.newBuilder().setSeconds(nowSeconds + DELAY_SECONDS);
    String handle = send(SystemProperties.newBuilder().setDeliveryTimestamp(due)).getRecallHandle();
    var recall = RecallMessageRequest.newBuilder().setTopic(topic).setRecallHandle(handle);
    check(stub().recallMessage(recall.build()).getStatus());

    SendResultEntry half =
        send(SystemProperties.newBuilder().setMessageType(MessageType.TRANSACTION));
    var commit =
        EndTransactionRequest.newBuilder()
            .setTopic(topic)
            .setMessageId(half.getMessageId())
            .setTransactionId(half.getTransactionId())
            .setResolution(TransactionResolution.COMMIT);
    check(stub().endTransaction(commit.build()).getStatus());
  }

  private void consume() throws IOException, StatusException, InterruptedException {
    var entry = SubscriptionEntry.newBuilder().setTopic(topic).setExpression(ALL_TAGS);
    join(
        Settings.newBuilder()
            .setClientType(ClientType.PUSH_CONSUMER)
            .setSubscription(Subscription.newBuilder().setGroup(group).addSubscriptions(entry)));
    var query = QueryAssignmentRequest.newBuilder().setTopic(topic).setGroup(group);
    var assigned = stub().queryAssignment(query.build());
    check(assigned.getStatus());
    // Each entry stands for all queues.
    receive(assigned.getAssignments(0).getMessageQueue());
  }

  /** Opens a telemetry stream, which ends with the channel, and sends a heartbeat. */
  private void join(Settings.Builder settings)
      throws IOException, StatusException, InterruptedException {
    var stream = stub().telemetry();
    stream.write(TelemetryCommand.newBuilder().setSettings(settings).build());
    stream.read();
    var heartbeat =
        HeartbeatRequest.newBuilder().setClientType(settings.getClientType()).setGroup(group);
    check(stub().heartbeat(heartbeat.build()).getStatus());
  }

  private SendResultEntry send(SystemProperties.Builder system)
      throws IOException, StatusException {
    var message =
        Message.newBuilder()
            .setTopic(topic)
            .setSystemProperties(system.setMessageId(UUID.randomUUID().toString()))
            .putUserProperties("name", "value")
            .setBody(ByteString.copyFromUtf8("body"));
    var response = stub().sendMessage(SendMessageRequest.newBuilder().addMessages(message).build());
    check(response.getStatus());
    return response.getEntries(0);
  }

  private void receive(MessageQueue queue)
      throws IOException, StatusException, InterruptedException {
    var poll =
        ReceiveMessageRequest.newBuilder()
            .setGroup(group)
            .setMessageQueue(queue)
            .setFilterExpression(ALL_TAGS)
            .setBatchSize(2)
            .setAutoRenew(true)
            .setAttemptId(UUID.randomUUID().toString())
            .setLongPollingTimeout(
                Duration.newBuilder().setSeconds(TrainingRun.CALL_TIMEOUT.toSeconds() / 2));
    var parts = stub().receiveMessage(poll.build());
    for (var part = parts.read(); part != null; part = parts.read()) {
      if (part.hasStatus()) {
        check(part.getStatus());
      } else if (part.hasMessage()) {
        acknowledge(part.getMessage().getSystemProperties());
      }
    }
  }

  private void acknowledge(SystemProperties message) throws IOException, StatusException {
    var entry =
        AckMessageEntry.newBuilder()
            .setMessageId(message.getMessageId())
            .setReceiptHandle(message.getReceiptHandle());
    var request = AckMessageRequest.newBuilder().setTopic(topic).setGroup(group).addEntries(entry);
    check(stub().ackMessage(request.build()).getStatus());
  }

  private MessagingServiceBlockingV2Stub stub() {
    return MessagingServiceGrpc.newBlockingV2Stub(channel)
        .withDeadlineAfter(TrainingRun.CALL_TIMEOUT);
  }

  private static Resource named(String name) {
    return Resource.newBuilder().setName(name).build();
  }

  private static void check(Status status) throws IOException {
    if (status.getCode() != Code.OK) {
      throw new IOException(status.getCode() + ": " + status.getMessage());
    }
  }
}
