package io.keelmq.bench.stress;

import com.google.protobuf.Duration;
import io.grpc.ManagedChannel;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.keelmq.local.Node;
import io.keelmq.rocketmq.v2.AckMessageEntry;
import io.keelmq.rocketmq.v2.AckMessageRequest;
import io.keelmq.rocketmq.v2.AckMessageResponse;
import io.keelmq.rocketmq.v2.Code;
import io.keelmq.rocketmq.v2.MessageQueue;
import io.keelmq.rocketmq.v2.MessagingServiceGrpc;
import io.keelmq.rocketmq.v2.MessagingServiceGrpc.MessagingServiceStub;
import io.keelmq.rocketmq.v2.ReceiveMessageRequest;
import io.keelmq.rocketmq.v2.ReceiveMessageResponse;
import io.keelmq.rocketmq.v2.Resource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Consumers of one group that poll as RocketMQ's SDKs do, acknowledge the messages and poll again.
 * Each has its own connection; the connections are spread over the brokers.
 */
final class PollingConsumers implements Load {

  private static final String GROUP = "pollers";
  private static final int BATCH = 32;
  private static final int INVISIBLE_SECONDS = 30;
  private static final int POLL_SECONDS = 20;
  private static final int DEADLINE_SECONDS = POLL_SECONDS + 10;
  private static final long AFTER_FAILURE_MILLIS = 1_000;

  private final LoadContext stage;
  private final String topic;
  private final int consumers;
  private final List<ManagedChannel> channels = new ArrayList<>();
  private final ScheduledExecutorService timer = LoadContext.timer();
  private volatile boolean ending;

  /**
   * @param topic that another load fills
   */
  PollingConsumers(LoadContext stage, String topic, int consumers) {
    this.stage = stage;
    this.topic = topic;
    this.consumers = consumers;
  }

  @Override
  public void start() {
    List<Node> brokers =
        stage.cluster().brokers().stream().filter(stage.cluster()::isRunning).toList();
    for (int i = 0; i < consumers; i++) {
      ManagedChannel channel = LoadContext.connect(brokers.get(i % brokers.size()));
      channels.add(channel);
      var stub =
          MessagingServiceGrpc.newStub(channel)
              .withInterceptors(
                  MetadataUtils.newAttachHeadersInterceptor(UnaryCallers.headers("poller-" + i)));
      poll(stub);
    }
  }

  @Override
  public void close() {
    ending = true;
    timer.shutdownNow();
    channels.forEach(ManagedChannel::shutdownNow);
  }

  private void poll(MessagingServiceStub stub) {
    if (!ending) {
      stub.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
          .receiveMessage(
              ReceiveMessageRequest.newBuilder()
                  .setGroup(Resource.newBuilder().setName(GROUP))
                  .setMessageQueue(
                      MessageQueue.newBuilder().setTopic(Resource.newBuilder().setName(topic)))
                  .setBatchSize(BATCH)
                  .setInvisibleDuration(Duration.newBuilder().setSeconds(INVISIBLE_SECONDS))
                  .setLongPollingTimeout(Duration.newBuilder().setSeconds(POLL_SECONDS))
                  .build(),
              new Poll(stub));
    }
  }

  private void pollLater(MessagingServiceStub stub) {
    if (!ending) {
      timer.schedule(() -> poll(stub), AFTER_FAILURE_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void acknowledge(MessagingServiceStub stub, List<String> handles) {
    var request =
        AckMessageRequest.newBuilder()
            .setGroup(Resource.newBuilder().setName(GROUP))
            .setTopic(Resource.newBuilder().setName(topic));
    handles.forEach(
        handle -> request.addEntries(AckMessageEntry.newBuilder().setReceiptHandle(handle)));
    stub.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
        .ackMessage(request.build(), new Ack(stub, handles.size()));
  }

  /** The responses of one poll, in the order of arrival. */
  private final class Poll implements StreamObserver<ReceiveMessageResponse> {
    private final MessagingServiceStub stub;
    private final List<String> handles = new ArrayList<>();
    private boolean refused;

    Poll(MessagingServiceStub stub) {
      this.stub = stub;
    }

    @Override
    public void onNext(ReceiveMessageResponse answer) {
      if (answer.hasMessage()) {
        handles.add(answer.getMessage().getSystemProperties().getReceiptHandle());
      } else if (answer.hasStatus() && answer.getStatus().getCode() != Code.MESSAGE_NOT_FOUND) {
        refused |= !UnaryCallers.isOk(answer.getStatus(), stage.tally());
      }
    }

    @Override
    public void onError(Throwable failure) {
      if (!ending) {
        stage.tally().failed(failure);
        pollLater(stub);
      }
    }

    @Override
    public void onCompleted() {
      if (!handles.isEmpty()) {
        acknowledge(stub, handles);
      } else if (refused) {
        pollLater(stub);
      } else {
        poll(stub);
      }
    }
  }

  private final class Ack implements StreamObserver<AckMessageResponse> {
    private final MessagingServiceStub stub;
    private final int messages;

    Ack(MessagingServiceStub stub, int messages) {
      this.stub = stub;
      this.messages = messages;
    }

    @Override
    public void onNext(AckMessageResponse answer) {
      if (UnaryCallers.isOk(answer.getStatus(), stage.tally())) {
        stage.tally().count("messages polled and acknowledged", messages);
      }
    }

    @Override
    public void onError(Throwable failure) {
      if (!ending) {
        stage.tally().failed(failure);
        pollLater(stub);
      }
    }

    @Override
    public void onCompleted() {
      poll(stub);
    }
  }
}
