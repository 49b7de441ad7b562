package io.keelmq.local.training;

import static io.keelmq.local.LocalCluster.START_DEADLINE;

import io.grpc.StatusException;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.Waiting;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.Topic;
import io.keelmq.v1.TopicType;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * Makes brokers run the code that a failover needs: an election, and the calls of all three
 * protocols at leaders and followers. Owned by one thread.
 */
public final class TrainingRun {

  /** A consumer group that exists after the run. */
  public static final String GROUP = "training";

  static final Duration CALL_TIMEOUT = Duration.ofSeconds(20);

  private static final String TOPIC = "training";
  private static final int BROKER_GROUPS = 2;
  private static final Duration RETRY_AFTER = Duration.ofMillis(500);

  private final KeelClient client;
  private int sessions;

  private TrainingRun(KeelClient client) {
    this.client = client;
  }

  /** Starts a new cluster of three brokers, and leaves two of them running. */
  public static void on(LocalCluster cluster) throws InterruptedException {
    cluster.start(BROKER_GROUPS, START_DEADLINE);
    try (var client = KeelClient.connect(cluster.endpoints())) {
      var run = new TrainingRun(client);
      var admin = client.admin().withTimeout(START_DEADLINE);
      var topic =
          Topic.newBuilder().setTopic(TOPIC).setType(TopicType.MIXED).setQueues(BROKER_GROUPS);
      admin.createTopic(topic.build(), List.of());
      run.useOwnClient();
      for (Node broker : cluster.brokers()) {
        run.useRocketmqClients(broker);
      }
      cluster.kill(cluster.leader());
      run.useOwnClient();
      // Moves the second group's queue.
      admin.alterTopic(
          TOPIC, OptionalInt.empty(), Optional.empty(), OptionalLong.empty(), List.of("g0"));
    }
  }

  private void useOwnClient() {
    try (var producer = client.producer().maxBlock(START_DEADLINE).open();
        var consumer = client.consumer().group(GROUP).topic(TOPIC).open()) {
      for (int queue = 0; queue < BROKER_GROUPS; queue++) {
        producer.sendSync(OutgoingMessage.builder(TOPIC).queue(queue).body("body").build());
      }
      consumer.receive(1, START_DEADLINE).forEach(message -> message.ack().join());
    }
  }

  /** Retries, as those clients do: a new cluster still moves its leaders. */
  private void useRocketmqClients(Node broker) throws InterruptedException {
    long endNanos = System.nanoTime() + START_DEADLINE.toNanos();
    while (true) {
      sessions++;
      try {
        SdkSession.run(broker, TOPIC, createLeaseGroup());
        RemotingSession.run(broker, TOPIC, "remoting-" + sessions);
        return;
      } catch (IOException | StatusException e) {
        if (System.nanoTime() - endNanos > 0) {
          throw new ClusterFailure(
              "the training run failed at %s: %s".formatted(broker.id(), e.getMessage()), e);
        }
        Waiting.pause(RETRY_AFTER);
      }
    }
  }

  /** Every second group is ordered. */
  private String createLeaseGroup() {
    var group =
        ConsumerGroup.newBuilder()
            .setConsumerGroup("sdk-" + sessions)
            .setKind(ConsumerGroupKind.LEASE)
            .setFifo(sessions % 2 == 0);
    return client
        .admin()
        .withTimeout(START_DEADLINE)
        .createConsumerGroup(group.build())
        .getConsumerGroup();
  }
}
