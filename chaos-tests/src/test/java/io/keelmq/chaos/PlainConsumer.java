package io.keelmq.chaos;

import com.google.protobuf.Duration;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.keelmq.local.Node;
import io.keelmq.rocketmq.v2.AckMessageEntry;
import io.keelmq.rocketmq.v2.AckMessageRequest;
import io.keelmq.rocketmq.v2.Message;
import io.keelmq.rocketmq.v2.MessageQueue;
import io.keelmq.rocketmq.v2.MessagingServiceGrpc;
import io.keelmq.rocketmq.v2.ReceiveMessageRequest;
import io.keelmq.rocketmq.v2.Resource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A consumer that polls like RocketMQ's SDKs, with a client id that the test chooses. For one
 * thread.
 */
final class PlainConsumer implements AutoCloseable {

  private static final int INVISIBLE_SECONDS = 10;
  private static final int POLL_SECONDS = 2;
  private static final int DEADLINE_SECONDS = 30;

  private final ManagedChannel channel;
  private final MessagingServiceGrpc.MessagingServiceBlockingStub calls;
  private final Resource group;
  private final Resource topic;

  PlainConsumer(Node broker, String clientId, String group, String topic) {
    this.group = Resource.newBuilder().setName(group).build();
    this.topic = Resource.newBuilder().setName(topic).build();
    var headers = new Metadata();
    headers.put(Metadata.Key.of("x-mq-client-id", Metadata.ASCII_STRING_MARSHALLER), clientId);
    channel =
        Grpc.newChannelBuilder(broker.client().toString(), InsecureChannelCredentials.create())
            .build();
    calls =
        MessagingServiceGrpc.newBlockingStub(channel)
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  /** Polls once. Empty also if the poll was refused, because SDKs then simply poll again. */
  List<Message> receive(int max) {
    var messages = new ArrayList<Message>();
    calls()
        .receiveMessage(
            ReceiveMessageRequest.newBuilder()
                .setGroup(group)
                .setMessageQueue(MessageQueue.newBuilder().setTopic(topic))
                .setBatchSize(max)
                .setInvisibleDuration(Duration.newBuilder().setSeconds(INVISIBLE_SECONDS))
                .setLongPollingTimeout(Duration.newBuilder().setSeconds(POLL_SECONDS))
                .build())
        .forEachRemaining(answer -> {
          if (answer.hasMessage()) {
            messages.add(answer.getMessage());
          }
        });
    return messages;
  }

  void ack(Message message) {
    calls()
        .ackMessage(
            AckMessageRequest.newBuilder()
                .setGroup(group)
                .setTopic(topic)
                .addEntries(
                    AckMessageEntry.newBuilder()
                        .setReceiptHandle(message.getSystemProperties().getReceiptHandle()))
                .build());
  }

  private MessagingServiceGrpc.MessagingServiceBlockingStub calls() {
    return calls.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
  }

  /** Closes the connection without releasing messages, as the death of the process would. */
  @Override
  public void close() {
    channel.shutdownNow();
  }
}
