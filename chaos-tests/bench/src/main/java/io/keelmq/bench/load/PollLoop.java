package io.keelmq.bench.load;

import com.google.protobuf.Duration;
import io.grpc.stub.StreamObserver;
import io.keelmq.rocketmq.v2.AckMessageEntry;
import io.keelmq.rocketmq.v2.AckMessageRequest;
import io.keelmq.rocketmq.v2.AckMessageResponse;
import io.keelmq.rocketmq.v2.Code;
import io.keelmq.rocketmq.v2.Message;
import io.keelmq.rocketmq.v2.MessageQueue;
import io.keelmq.rocketmq.v2.MessagingServiceGrpc.MessagingServiceStub;
import io.keelmq.rocketmq.v2.ReceiveMessageRequest;
import io.keelmq.rocketmq.v2.ReceiveMessageResponse;
import io.keelmq.rocketmq.v2.Resource;
import io.keelmq.rocketmq.v2.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * One consumer that polls as RocketMQ's SDKs do, acknowledges the messages and polls again. It has
 * one call open at a time, and ends when its timer is shut down.
 */
public final class PollLoop {

  /** Receives the outcomes of the calls, on gRPC's threads. */
  public interface Outcomes {
    default void received(Message message) {}

    default void acknowledged(int messages) {}

    void refused(Status status);

    void failed(Throwable failure);
  }

  private static final int BATCH = 32;
  private static final int INVISIBLE_SECONDS = 30;
  private static final int POLL_SECONDS = 20;
  private static final int DEADLINE_SECONDS = POLL_SECONDS + 10;
  private static final long AFTER_FAILURE_MILLIS = 1_000;

  private final Supplier<MessagingServiceStub> stub;
  private final Resource group;
  private final MessageQueue queue;
  private final ScheduledExecutorService timer;
  private final Outcomes outcomes;

  public PollLoop(
      Supplier<MessagingServiceStub> stub,
      Resource group,
      MessageQueue queue,
      ScheduledExecutorService timer,
      Outcomes outcomes) {
    this.stub = stub;
    this.group = group;
    this.queue = queue;
    this.timer = timer;
    this.outcomes = outcomes;
  }

  public void poll() {
    if (!timer.isShutdown()) {
      stub.get()
          .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
          .receiveMessage(
              ReceiveMessageRequest.newBuilder()
                  .setGroup(group)
                  .setMessageQueue(queue)
                  .setBatchSize(BATCH)
                  .setInvisibleDuration(Duration.newBuilder().setSeconds(INVISIBLE_SECONDS))
                  .setLongPollingTimeout(Duration.newBuilder().setSeconds(POLL_SECONDS))
                  .build(),
              new Poll());
    }
  }

  private void pollLater() {
    if (!timer.isShutdown()) {
      var unused = timer.schedule(this::poll, AFTER_FAILURE_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void failed(Throwable failure) {
    if (!timer.isShutdown()) {
      outcomes.failed(failure);
      pollLater();
    }
  }

  private boolean isOk(Status status) {
    if (status.getCode() != Code.OK) {
      outcomes.refused(status);
    }
    return status.getCode() == Code.OK;
  }

  private void acknowledge(List<String> handles) {
    var request = AckMessageRequest.newBuilder().setGroup(group).setTopic(queue.getTopic());
    handles.forEach(
        handle -> request.addEntries(AckMessageEntry.newBuilder().setReceiptHandle(handle)));
    stub.get()
        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
        .ackMessage(request.build(), new Ack(handles.size()));
  }

  /** The responses of one poll, in the order of arrival. */
  private final class Poll implements StreamObserver<ReceiveMessageResponse> {
    private final List<String> handles = new ArrayList<>();
    private boolean refused;

    @Override
    public void onNext(ReceiveMessageResponse answer) {
      if (answer.hasMessage()) {
        outcomes.received(answer.getMessage());
        handles.add(answer.getMessage().getSystemProperties().getReceiptHandle());
      } else if (answer.hasStatus() && answer.getStatus().getCode() != Code.MESSAGE_NOT_FOUND) {
        refused |= !isOk(answer.getStatus());
      }
    }

    @Override
    public void onError(Throwable failure) {
      failed(failure);
    }

    @Override
    public void onCompleted() {
      if (!handles.isEmpty()) {
        acknowledge(handles);
      } else if (refused) {
        pollLater();
      } else {
        poll();
      }
    }
  }

  private final class Ack implements StreamObserver<AckMessageResponse> {
    private final int messages;

    Ack(int messages) {
      this.messages = messages;
    }

    @Override
    public void onNext(AckMessageResponse answer) {
      if (isOk(answer.getStatus())) {
        outcomes.acknowledged(messages);
      }
    }

    @Override
    public void onError(Throwable failure) {
      failed(failure);
    }

    @Override
    public void onCompleted() {
      poll();
    }
  }
}
