package io.keelmq.bench.stress;

import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.keelmq.client.KeelClient;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.v1.Topic;
import io.keelmq.v1.TopicType;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;

/**
 * The objects that the loads of one case share. Immutable.
 *
 * @param backlog the number of messages for a reader that begins at the earliest offset
 * @param delivery how long producers wait for a receipt
 */
record LoadContext(
    LocalCluster cluster,
    KeelClient client,
    Tally tally,
    BrokerMonitor watch,
    long backlog,
    Duration delivery) {

  /** How long a caller waits before it retries after a refusal. */
  static final Duration AFTER_REFUSAL = Duration.ofMillis(100);

  private static final int MAX_INBOUND_BYTES = 16 << 20;

  /**
   * The receive window of a connection whose owner does not read; small, because there are many.
   */
  private static final int WINDOW_BYTES = 64 << 10;

  /**
   * @param retainedBytes of each queue; 0 for no limit
   */
  void createTopic(String topic, int queues, long retainedBytes) {
    client
        .admin()
        .createTopic(
            Topic.newBuilder()
                .setTopic(topic)
                .setType(TopicType.NORMAL)
                .setQueues(queues)
                .setRetentionBytes(retainedBytes)
                .build());
  }

  /** Opens a separate connection, like a separate client process. */
  static ManagedChannel connect(Node node) {
    return NettyChannelBuilder.forAddress(Node.HOST, node.clientPort())
        .usePlaintext()
        .directExecutor()
        .flowControlWindow(WINDOW_BYTES)
        .maxInboundMessageSize(MAX_INBOUND_BYTES)
        .disableRetry()
        .build();
  }

  /** For delayed retries; drops tasks after its shutdown. */
  static ScheduledExecutorService timer() {
    return new ScheduledThreadPoolExecutor(1, new ThreadPoolExecutor.DiscardPolicy());
  }

  static void join(Thread thread, Duration most) {
    try {
      thread.join(most.toMillis());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
