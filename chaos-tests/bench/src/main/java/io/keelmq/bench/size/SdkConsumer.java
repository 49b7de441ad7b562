package io.keelmq.bench.size;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.keelmq.bench.load.Connections;
import io.keelmq.bench.load.PollLoop;
import io.keelmq.local.wire.SdkCalls;
import io.keelmq.rocketmq.v2.ClientType;
import io.keelmq.rocketmq.v2.Code;
import io.keelmq.rocketmq.v2.FilterExpression;
import io.keelmq.rocketmq.v2.FilterType;
import io.keelmq.rocketmq.v2.HeartbeatRequest;
import io.keelmq.rocketmq.v2.Message;
import io.keelmq.rocketmq.v2.MessageQueue;
import io.keelmq.rocketmq.v2.MessagingServiceGrpc.MessagingServiceStub;
import io.keelmq.rocketmq.v2.QueryAssignmentRequest;
import io.keelmq.rocketmq.v2.Resource;
import io.keelmq.rocketmq.v2.Settings;
import io.keelmq.rocketmq.v2.Status;
import io.keelmq.rocketmq.v2.Subscription;
import io.keelmq.rocketmq.v2.SubscriptionEntry;
import io.keelmq.rocketmq.v2.TelemetryCommand;
import java.time.Duration;
import java.util.function.Function;

/**
 * The calls that the push consumer of RocketMQ's Java SDK makes to its broker, at its intervals.
 * Its lock guards the connection.
 */
final class SdkConsumer implements PlainConsumer, PollLoop.Outcomes {

  private static final int ASSIGNMENT_SECONDS = 5;
  private static final int HEARTBEAT_SECONDS = 10;
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  /** The id in an assignment that stands for all queues of a broker group. */
  private static final int ALL_QUEUES = -1;

  private final Setup setup;
  private final Resource group;
  private final Resource topic;
  private ManagedChannel channel;
  private MessagingServiceStub stub;
  private int connections;

  SdkConsumer(Setup setup) {
    this.setup = setup;
    this.group = Resource.newBuilder().setName(setup.group()).build();
    this.topic = Resource.newBuilder().setName(setup.topic()).build();
  }

  @Override
  public void start() {
    var queue = MessageQueue.newBuilder().setTopic(topic).setId(ALL_QUEUES).build();
    new PollLoop(this::stub, group, queue, setup.loop(), this).poll();
    var assignment = QueryAssignmentRequest.newBuilder().setGroup(group).setTopic(topic).build();
    setup.every(
        ASSIGNMENT_SECONDS,
        () ->
            stub()
                .withDeadlineAfter(TIMEOUT)
                .queryAssignment(assignment, new Answers<>(answer -> answer.getStatus())));
    var heartbeat =
        HeartbeatRequest.newBuilder()
            .setGroup(group)
            .setClientType(ClientType.PUSH_CONSUMER)
            .build();
    setup.every(
        HEARTBEAT_SECONDS,
        () ->
            stub()
                .withDeadlineAfter(TIMEOUT)
                .heartbeat(heartbeat, new Answers<>(answer -> answer.getStatus())));
  }

  @Override
  public void received(Message message) {
    setup.bodies().accept(message.getBody().asReadOnlyByteBuffer());
  }

  @Override
  public void refused(Status status) {
    setup.failures().accept(status.getCode() + " " + status.getMessage());
  }

  @Override
  public void failed(Throwable failure) {
    setup.failures().accept(failure.toString());
  }

  @Override
  public synchronized void close() {
    if (channel != null) {
      channel.shutdownNow();
    }
  }

  private synchronized MessagingServiceStub stub() {
    if (channel == null || channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      close();
      channel = Connections.to(setup.brokers().get(connections++ % setup.brokers().size()));
      stub = SdkCalls.stub(channel, setup.group());
      var all = FilterExpression.newBuilder().setType(FilterType.TAG).setExpression("*");
      var subscription =
          Subscription.newBuilder()
              .setGroup(group)
              .addSubscriptions(SubscriptionEntry.newBuilder().setTopic(topic).setExpression(all));
      var settings =
          Settings.newBuilder()
              .setClientType(ClientType.PUSH_CONSUMER)
              .setSubscription(subscription);
      stub.telemetry(new Answers<>(TelemetryCommand::getStatus))
          .onNext(TelemetryCommand.newBuilder().setSettings(settings).build());
    }
    return stub;
  }

  /** Reports failures, and drops everything else. */
  private final class Answers<T> implements StreamObserver<T> {
    private final Function<T, Status> statusOf;

    Answers(Function<T, Status> statusOf) {
      this.statusOf = statusOf;
    }

    @Override
    public void onNext(T answer) {
      Status status = statusOf.apply(answer);
      if (status.getCodeValue() > Code.OK_VALUE) {
        refused(status);
      }
    }

    @Override
    public void onError(Throwable failure) {
      failed(failure);
    }

    @Override
    public void onCompleted() {}
  }
}
