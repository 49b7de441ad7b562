package io.keelmq.bench.stress;

import io.keelmq.client.KeelClient;
import io.keelmq.local.LocalCluster;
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
