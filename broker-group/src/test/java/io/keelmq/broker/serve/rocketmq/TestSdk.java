package io.keelmq.broker.serve.rocketmq;

import com.google.protobuf.ByteString;
import com.google.protobuf.Duration;
import com.google.protobuf.Timestamp;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.keelmq.broker.serve.api.testing.ServingCluster;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.common.Observers;
import io.keelmq.rocketmq.v2.AckMessageEntry;
import io.keelmq.rocketmq.v2.AckMessageRequest;
import io.keelmq.rocketmq.v2.AckMessageResponse;
import io.keelmq.rocketmq.v2.ChangeInvisibleDurationRequest;
import io.keelmq.rocketmq.v2.ChangeInvisibleDurationResponse;
import io.keelmq.rocketmq.v2.Code;
import io.keelmq.rocketmq.v2.Message;
import io.keelmq.rocketmq.v2.MessageQueue;
import io.keelmq.rocketmq.v2.MessagingServiceGrpc;
import io.keelmq.rocketmq.v2.ReceiveMessageRequest;
import io.keelmq.rocketmq.v2.ReceiveMessageResponse;
import io.keelmq.rocketmq.v2.Resource;
import io.keelmq.rocketmq.v2.SendMessageRequest;
import io.keelmq.rocketmq.v2.SendMessageResponse;
import io.keelmq.rocketmq.v2.SystemProperties;
import io.keelmq.v1.log.RecordMembers;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A client of one replica that sends the same calls as an SDK. */
final class TestSdk {

  private final ServingCluster cluster;
  private final int node;
  private final Metadata headers = new Metadata();

  TestSdk(ServingCluster cluster, int node, String clientId) {
    this.cluster = cluster;
    this.node = node;
    if (!clientId.isEmpty()) {
      put("x-mq-client-id", clientId);
    }
    put("x-mq-language", "JAVA");
    put("x-mq-client-version", "5.2.0");
  }

  /** Records the replicas' addresses in the state machine, as {@code cluster init} does. */
  static void recordMembers(ServingCluster cluster, int nodes) {
    var founders = new ArrayList<RecordMembers.Founder>();
    for (int node = 0; node < nodes; node++) {
      founders.add(
          TestCommands.founder(
              "n" + node,
              "127.0.0.1:" + (1 + node),
              "127.0.0.1:" + cluster.port(node),
              Limits.LEAST_INCARNATION + node));
    }
    cluster.group.apply(TestCommands.recordMembers(founders));
  }

  TestSdk put(String name, String value) {
    Metadata.Key<String> key = Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    headers.discardAll(key);
    headers.put(key, value);
    return this;
  }

  MessagingServiceGrpc.MessagingServiceBlockingStub calls() {
    return calls(30_000);
  }

  MessagingServiceGrpc.MessagingServiceBlockingStub calls(long deadlineMillis) {
    return MessagingServiceGrpc.newBlockingStub(
            ClientInterceptors.intercept(
                cluster.channel(node), MetadataUtils.newAttachHeadersInterceptor(headers)))
        .withDeadline(cluster.deadline(deadlineMillis));
  }

  MessagingServiceGrpc.MessagingServiceStub asyncCalls() {
    return asyncCalls(cluster.channel(node));
  }

  MessagingServiceGrpc.MessagingServiceStub asyncCalls(Channel channel) {
    return MessagingServiceGrpc.newStub(
        ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers)));
  }

  /**
   * @param name preceded by its namespace and a slash, if it has one
   */
  static Resource resource(String name) {
    int slash = name.indexOf('/');
    return Resource.newBuilder()
        .setResourceNamespace(name.substring(0, Math.max(0, slash)))
        .setName(name.substring(slash + 1))
        .build();
  }

  static Message message(String topic, String id, Consumer<SystemProperties.Builder> more) {
    var system = SystemProperties.newBuilder().setMessageId(id);
    more.accept(system);
    return Message.newBuilder()
        .setTopic(resource(topic))
        .setSystemProperties(system)
        .setBody(ByteString.copyFromUtf8("body of " + id))
        .build();
  }

  SendMessageResponse send(Message... messages) {
    return calls()
        .sendMessage(SendMessageRequest.newBuilder().addAllMessages(List.of(messages)).build());
  }

  SendMessageResponse send(String topic, String id) {
    return send(message(topic, id, system -> {}));
  }

  static ReceiveMessageRequest.Builder receive(String group, String topic) {
    return ReceiveMessageRequest.newBuilder()
        .setGroup(resource(group))
        .setMessageQueue(MessageQueue.newBuilder().setTopic(resource(topic)))
        .setBatchSize(32)
        .setInvisibleDuration(Duration.newBuilder().setSeconds(30))
        .setLongPollingTimeout(Duration.newBuilder().setSeconds(20));
  }

  /** The result of a poll. */
  record Received(Code code, List<Message> messages, boolean hasTime) {

    List<String> ids() {
      return messages.stream().map(one -> one.getSystemProperties().getMessageId()).toList();
    }

    String handle() {
      return messages.get(0).getSystemProperties().getReceiptHandle();
    }
  }

  Received receive(ReceiveMessageRequest.Builder request) {
    return receive(request, 30_000);
  }

  Received receive(ReceiveMessageRequest.Builder request, long deadlineMillis) {
    return read(calls(deadlineMillis).receiveMessage(request.build()));
  }

  /** Starts a poll that stays open while the test goes on. */
  CompletableFuture<Received> poll(ReceiveMessageRequest.Builder request) {
    var frames = new ArrayList<ReceiveMessageResponse>();
    var result = new CompletableFuture<Received>();
    asyncCalls()
        .withDeadline(cluster.deadline(30_000))
        .receiveMessage(
            request.build(),
            Observers.of(
                frames::add,
                result::completeExceptionally,
                () -> result.complete(read(frames.iterator()))));
    return result;
  }

  static Received read(Iterator<ReceiveMessageResponse> frames) {
    Code code = Code.CODE_UNSPECIFIED;
    var messages = new ArrayList<Message>();
    boolean hasTime = false;
    while (frames.hasNext()) {
      ReceiveMessageResponse frame = frames.next();
      switch (frame.getContentCase()) {
        case STATUS -> code = frame.getStatus().getCode();
        case MESSAGE -> messages.add(frame.getMessage());
        case DELIVERY_TIMESTAMP -> hasTime = true;
        case CONTENT_NOT_SET -> throw new IllegalStateException("an empty frame");
      }
    }
    return new Received(code, messages, hasTime);
  }

  AckMessageResponse ack(String group, String topic, String... handles) {
    return calls().ackMessage(ackRequest(group, topic, handles));
  }

  static AckMessageRequest ackRequest(String group, String topic, String... handles) {
    var request =
        AckMessageRequest.newBuilder().setGroup(resource(group)).setTopic(resource(topic));
    for (String handle : handles) {
      request.addEntries(AckMessageEntry.newBuilder().setReceiptHandle(handle));
    }
    return request.build();
  }

  ChangeInvisibleDurationResponse change(String group, String topic, String handle, long millis) {
    return calls()
        .changeInvisibleDuration(
            ChangeInvisibleDurationRequest.newBuilder()
                .setGroup(resource(group))
                .setTopic(resource(topic))
                .setReceiptHandle(handle)
                .setInvisibleDuration(
                    Duration.newBuilder()
                        .setSeconds(millis / 1_000)
                        .setNanos((int) (millis % 1_000) * 1_000_000))
                .build());
  }

  static Timestamp at(long millis) {
    return Timestamp.newBuilder()
        .setSeconds(Math.floorDiv(millis, 1_000L))
        .setNanos((int) Math.floorMod(millis, 1_000L) * 1_000_000)
        .build();
  }
}
