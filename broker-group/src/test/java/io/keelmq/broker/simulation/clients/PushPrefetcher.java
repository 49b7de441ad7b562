package io.keelmq.broker.simulation.clients;

import io.grpc.Channel;
import io.keelmq.broker.simulation.oracle.Sent;
import io.keelmq.broker.simulation.oracle.Subscription;
import io.keelmq.rocketmq.v2.AckMessageEntry;
import io.keelmq.rocketmq.v2.AckMessageRequest;
import io.keelmq.rocketmq.v2.ChangeInvisibleDurationRequest;
import io.keelmq.rocketmq.v2.MessageQueue;
import io.keelmq.rocketmq.v2.MessagingServiceGrpc;
import io.keelmq.rocketmq.v2.ReceiveMessageRequest;
import io.keelmq.rocketmq.v2.ReceiveMessageResponse;
import io.keelmq.rocketmq.v2.Resource;
import java.util.function.Consumer;

/**
 * Like a push consumer of RocketMQ's gRPC SDKs, whose cache is larger than any backlog of a run.
 */
final class PushPrefetcher implements Prefetcher {
  private static final int BATCH_MESSAGES = 512;
  private static final int WAIT_SECONDS = 5;

  private final Client client;
  private final String name;
  private final Resource group;
  private final Resource topic;
  private int polls;

  PushPrefetcher(Client client, String name, Subscription group) {
    this.client = client;
    this.name = name;
    this.group = Resource.newBuilder().setName(group.consumerGroup()).build();
    this.topic = Resource.newBuilder().setName(group.topic().name()).build();
  }

  @Override
  public void start(Consumer<Fetched> fetched) {
    openTelemetry();
    poll(fetched);
  }

  /** By the end of this stream, brokers notice the death of the process. */
  private void openTelemetry() {
    var _ =
        new Duplex<>(
            anyBroker(),
            MessagingServiceGrpc.getTelemetryMethod(),
            command -> {},
            error -> client.soon(this::openTelemetry));
  }

  /** After an error, the poll is repeated with its attempt id. */
  private void poll(Consumer<Fetched> fetched) {
    var request =
        ReceiveMessageRequest.newBuilder()
            .setGroup(group)
            .setMessageQueue(MessageQueue.newBuilder().setTopic(topic))
            .setAttemptId(name + "-" + polls)
            .setBatchSize(BATCH_MESSAGES)
            .setAutoRenew(true);
    request.getLongPollingTimeoutBuilder().setSeconds(WAIT_SECONDS);
    client.call(
        anyBroker(),
        MessagingServiceGrpc.getReceiveMessageMethod(),
        request.build(),
        frames -> {
          polls++;
          frames.stream()
              .filter(ReceiveMessageResponse::hasMessage)
              .map(this::read)
              .forEach(fetched);
          client.within(1, () -> poll(fetched));
        },
        error -> client.soon(() -> poll(fetched)));
  }

  private Fetched read(ReceiveMessageResponse frame) {
    Sent message = client.model().find(frame.getMessage().getBody());
    String handle = frame.getMessage().getSystemProperties().getReceiptHandle();
    return new Fetched(message, Long.MAX_VALUE, success -> answer(handle, success));
  }

  private void answer(String handle, boolean success) {
    Runnable again = () -> client.soon(() -> answer(handle, success));
    Consumer<io.keelmq.rocketmq.v2.Status> answered =
        status -> {
          if (status.getCode() != io.keelmq.rocketmq.v2.Code.OK
              && status.getCode() != io.keelmq.rocketmq.v2.Code.INVALID_RECEIPT_HANDLE) {
            again.run();
          }
        };
    if (success) {
      var ack =
          AckMessageRequest.newBuilder()
              .setGroup(group)
              .setTopic(topic)
              .addEntries(AckMessageEntry.newBuilder().setReceiptHandle(handle));
      client.call(
          anyBroker(),
          MessagingServiceGrpc.getAckMessageMethod(),
          ack.build(),
          responses -> answered.accept(responses.get(0).getStatus()),
          error -> again.run());
    } else {
      var nack =
          ChangeInvisibleDurationRequest.newBuilder()
              .setGroup(group)
              .setTopic(topic)
              .setReceiptHandle(handle);
      nack.getInvisibleDurationBuilder().setSeconds(1);
      client.call(
          anyBroker(),
          MessagingServiceGrpc.getChangeInvisibleDurationMethod(),
          nack.build(),
          responses -> answered.accept(responses.get(0).getStatus()),
          error -> again.run());
    }
  }

  private Channel anyBroker() {
    return Poller.anyBroker(client, name);
  }
}
