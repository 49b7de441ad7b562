package io.keelmq.client.cli;

import com.google.protobuf.ByteString;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Receipt;
import io.keelmq.client.cli.base.Cluster;
import io.keelmq.route.TopicLayout;
import io.keelmq.v1.Message;
import io.keelmq.v1.TopicType;
import java.time.Duration;
import java.time.InstantSource;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Sends the messages whose trace context or gzip mark a producer would drop. Each travels alone,
 * after all earlier messages and to the queue that a producer chooses, so that the order stays. For
 * one thread.
 */
final class SingleSends {
  private final Cluster cluster;
  private final Cluster.Sink producer;
  private final Duration timeout;
  private final InstantSource clock;
  private final String clientId = UUID.randomUUID().toString();
  private long sent;

  /** Null until a message needs it. */
  private TopicLayout layout;

  SingleSends(Cluster cluster, Cluster.Sink producer, Duration timeout, InstantSource clock) {
    this.cluster = cluster;
    this.producer = producer;
    this.timeout = timeout;
    this.clock = clock;
  }

  /** Blocks until the result is known. */
  CompletableFuture<Receipt> send(OutgoingMessage message, String traceContext, boolean gzip) {
    // Each earlier message ends within the timeout, and Receipts reports those that fail.
    producer.flush(timeout.multipliedBy(2));
    Message whole =
        Message.newBuilder()
            .setMessageId(clientId + "-" + sent++)
            .setBornTimeMillis(clock.millis())
            .addAllKeys(message.keys())
            .setTag(message.tag())
            .setMessageGroup(message.messageGroup())
            .putAllProperties(message.properties())
            .setPriority(message.priority())
            .setTraceContext(traceContext)
            .setGzip(gzip)
            .setBody(ByteString.copyFrom(message.body()))
            .build();
    CompletableFuture<Receipt> receipt =
        cluster.openOnce(clientId).send(message.topic(), queue(message), whole);
    receipt.exceptionally(failure -> null).join();
    return receipt;
  }

  /** Empty: the broker chooses. */
  private OptionalInt queue(OutgoingMessage message) {
    String key =
        message.messageGroup().isEmpty()
            ? message.keys().stream().findFirst().orElse("")
            : message.messageGroup();
    if (message.queue().isPresent() || key.isEmpty()) {
      return message.queue();
    }
    if (layout == null) {
      layout = TopicLayout.of(cluster.topics().describe(message.topic()), "first");
    }
    return layout.type() == TopicType.PRIORITY ? OptionalInt.empty() : layout.queueFor(key);
  }
}
