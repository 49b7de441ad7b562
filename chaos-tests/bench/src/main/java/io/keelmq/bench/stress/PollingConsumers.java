package io.keelmq.bench.stress;

import io.grpc.ManagedChannel;
import io.keelmq.bench.load.Connections;
import io.keelmq.bench.load.PollLoop;
import io.keelmq.local.Node;
import io.keelmq.local.wire.SdkCalls;
import io.keelmq.rocketmq.v2.MessageQueue;
import io.keelmq.rocketmq.v2.Resource;
import io.keelmq.rocketmq.v2.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Consumers of one group that poll as RocketMQ's SDKs do, acknowledge the messages and poll again.
 * Each has its own connection; the connections are spread over the brokers.
 */
final class PollingConsumers implements Load, PollLoop.Outcomes {

  private static final Resource GROUP = Resource.newBuilder().setName("pollers").build();

  private final LoadContext stage;
  private final String topic;
  private final int consumers;
  private final List<ManagedChannel> channels = new ArrayList<>();
  private final ScheduledExecutorService timer = LoadContext.timer();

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
    var queue = MessageQueue.newBuilder().setTopic(Resource.newBuilder().setName(topic)).build();
    for (int i = 0; i < consumers; i++) {
      ManagedChannel channel = Connections.to(brokers.get(i % brokers.size()));
      channels.add(channel);
      var stub = SdkCalls.stub(channel, "poller-" + i);
      new PollLoop(() -> stub, GROUP, queue, timer, this).poll();
    }
  }

  @Override
  public void close() {
    timer.shutdownNow();
    channels.forEach(ManagedChannel::shutdownNow);
  }

  @Override
  public void acknowledged(int messages) {
    stage.tally().count("messages polled and acknowledged", messages);
  }

  @Override
  public void refused(Status status) {
    var unused = GrpcSender.isOk(status, stage.tally());
  }

  @Override
  public void failed(Throwable failure) {
    stage.tally().failed(failure);
  }
}
