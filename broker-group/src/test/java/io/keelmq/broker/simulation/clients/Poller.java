package io.keelmq.broker.simulation.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.keelmq.broker.serve.polls.ReceiptHandle;
import io.keelmq.broker.simulation.oracle.Place;
import io.keelmq.broker.simulation.oracle.Received;
import io.keelmq.broker.simulation.oracle.Sent;
import io.keelmq.broker.simulation.oracle.Subscription;
import io.keelmq.rocketmq.v2.AckMessageEntry;
import io.keelmq.rocketmq.v2.AckMessageRequest;
import io.keelmq.rocketmq.v2.MessageQueue;
import io.keelmq.rocketmq.v2.MessagingServiceGrpc;
import io.keelmq.rocketmq.v2.ReceiveMessageRequest;
import io.keelmq.rocketmq.v2.ReceiveMessageResponse;
import io.keelmq.rocketmq.v2.Resource;
import io.keelmq.rocketmq.v2.SystemProperties;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;

/**
 * A simple consumer of RocketMQ's SDKs. It polls any broker, and knows nothing of broker groups.
 */
public final class Poller implements Member {

  private static final int INVISIBLE_SECONDS = 10;
  private static final int WAIT_SECONDS = 5;

  /** Codes after which an SDK just goes on. */
  private static final Set<String> HARMLESS =
      Set.of(
          "OK",
          "MESSAGE_NOT_FOUND",
          "INVALID_RECEIPT_HANDLE",
          "TOO_MANY_REQUESTS",
          "HA_NOT_AVAILABLE",
          "PROXY_TIMEOUT");

  private final Client client;
  private final String name;
  private final Subscription group;
  private boolean joined;
  private boolean polling;
  private int polls;

  public Poller(Client client, String name, Subscription group) {
    this.client = client;
    this.name = name;
    this.group = group;
  }

  @Override
  public void join() {
    joined = true;
    client.model().requested(group);
    if (!polling) {
      poll();
    }
  }

  @Override
  public void leave() {
    joined = false;
  }

  private void poll() {
    polling = joined;
    if (!joined) {
      return;
    }
    var request =
        ReceiveMessageRequest.newBuilder()
            .setGroup(resource(group.consumerGroup()))
            .setMessageQueue(MessageQueue.newBuilder().setTopic(resource(group.topic().name())))
            .setAttemptId(name + "-" + ++polls)
            .setBatchSize(client.world().between(1, 10));
    request.getInvisibleDurationBuilder().setSeconds(INVISIBLE_SECONDS);
    request.getLongPollingTimeoutBuilder().setSeconds(WAIT_SECONDS);
    client.call(
        anyBroker(),
        MessagingServiceGrpc.getReceiveMessageMethod(),
        request.build(),
        frames -> {
          answered(frames);
          client.soon(this::poll);
        },
        error -> {
          client.check(name, error);
          client.soon(this::poll);
        });
  }

  private void answered(List<ReceiveMessageResponse> frames) {
    var delivered = new LinkedHashMap<Sent, SystemProperties>();
    var places = new LinkedHashMap<Sent, Place>();
    for (ReceiveMessageResponse frame : frames) {
      if (frame.hasStatus()) {
        check(frame.getStatus());
      } else if (frame.hasMessage()) {
        SystemProperties system = frame.getMessage().getSystemProperties();
        Sent message = client.model().find(system.getMessageId(), frame.getMessage().getBody());
        delivered.put(message, system);
        places.put(message, place(message, system));
      }
    }
    int attempt =
        delivered.values().stream().mapToInt(SystemProperties::getDeliveryAttempt).min().orElse(1);
    client.model().received(new Received(group, name + "-" + polls, attempt, places));
    for (Sent message : Work.process(client.model(), group, delivered.keySet())) {
      acknowledge(message, delivered.get(message));
    }
  }

  /**
   * In a lite topic, SDKs get the offset within the name. Only the handle has that of the queue.
   */
  private static Place place(Sent message, SystemProperties system) {
    if (!system.hasLiteTopic()) {
      return new Place(system.getQueueId(), system.getQueueOffset());
    }
    assertEquals(message.messageGroup(), system.getLiteTopic());
    assertEquals(message.earlier().count(), system.getQueueOffset(), message::toString);
    return new Place(
        system.getQueueId(), ReceiptHandle.parse(system.getReceiptHandle()).orElseThrow().offset());
  }

  /** If this fails, the message comes again. */
  private void acknowledge(Sent message, SystemProperties delivery) {
    var request =
        AckMessageRequest.newBuilder()
            .setGroup(resource(group.consumerGroup()))
            .setTopic(resource(group.topic().name()))
            .addEntries(
                AckMessageEntry.newBuilder()
                    .setMessageId(message.id())
                    .setReceiptHandle(delivery.getReceiptHandle()));
    client.call(
        anyBroker(),
        MessagingServiceGrpc.getAckMessageMethod(),
        request.build(),
        responses -> {
          io.keelmq.rocketmq.v2.Status status = responses.get(0).getStatus();
          check(status);
          if (status.getCode() == io.keelmq.rocketmq.v2.Code.OK) {
            client.model().settled(group, message, delivery.getDeliveryAttempt());
          }
        },
        error -> client.check(name, error));
  }

  private void check(io.keelmq.rocketmq.v2.Status status) {
    if (!HARMLESS.contains(status.getCode().name())) {
      client.model().failed(name, status.getCode() + ": " + status.getMessage());
    }
  }

  private Channel anyBroker() {
    return anyBroker(client, name);
  }

  /** A channel for the calls of an SDK with this client id. */
  static Channel anyBroker(Client client, String name) {
    var headers = new Metadata();
    headers.put(Metadata.Key.of("x-mq-client-id", Metadata.ASCII_STRING_MARSHALLER), name);
    return ClientInterceptors.intercept(
        client.anyBroker(), MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static Resource resource(String name) {
    return Resource.newBuilder().setName(name).build();
  }
}
