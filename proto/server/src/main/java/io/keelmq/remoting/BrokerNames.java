package io.keelmq.remoting;

import io.keelmq.common.ResourceNames;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The names under which Remoting clients know a cluster: two broker names, and the topics that
 * RocketMQ's programs expect. Clients store broker names with their offsets, so they never change.
 */
public final class BrokerNames {

  /** Has all queues, with their numbers as ids. */
  public static final String FIRST = "keelmq";

  /** Takes only sends, at another address. A producer retries only at another name. */
  public static final String SECOND = "keelmq-2";

  /** A producer uses the route of this topic for a topic that does not exist. */
  public static final String DEFAULT_TOPIC = "TBW102";

  public static final String TRACE_TOPIC = "RMQ_SYS_TRACE_TOPIC";

  /** Has the replies that a running import takes to their requesters at RocketMQ. */
  public static final String IMPORT_REPLIES = "keelmq-import-replies";

  /** Begins the name of one of RocketMQ's light queues. */
  public static final String LIGHT_QUEUES = "%LMQ%";

  /** RocketMQ's tools and its dashboard read messages as this group, and keep no offsets. */
  public static final String TOOLS_GROUP = "TOOLS_CONSUMER";

  private BrokerNames() {}

  /** The remark for a client that names a topic which does not exist. */
  public static String whyMissing(String topic) {
    return topic.startsWith(LIGHT_QUEUES)
        ? "%.300s is a light queue, and these are not supported: use a topic with tags"
            .formatted(topic)
        : "topic %.300s does not exist: create it with keelmq topic create".formatted(topic);
  }

  public static String replyTopic(String cluster) {
    return cluster + "_REPLY_TOPIC";
  }

  /** The consumer group of a retry topic; empty for any other name. */
  public static Optional<String> groupOfRetries(String topic) {
    return topic.startsWith(ResourceNames.RETRIES)
        ? Optional.of(topic.substring(ResourceNames.RETRIES.length()))
            .filter(ResourceNames::isConsumerGroup)
        : Optional.empty();
  }

  /**
   * Orders brokers for one caller by rendezvous hashing. All servers find the same order, and a
   * broker that comes or goes does not change the order of the others.
   *
   * @param brokers their client addresses
   */
  public static List<String> rank(InetAddress caller, Collection<String> brokers) {
    long seed = hash(0, caller.getAddress());
    return brokers.stream()
        .sorted(
            Comparator.<String>comparingLong(
                    broker -> hash(seed, broker.getBytes(StandardCharsets.UTF_8)))
                .thenComparing(Comparator.naturalOrder()))
        .toList();
  }

  /** Mixes after each byte, because addresses differ in few bits. */
  private static long hash(long seed, byte[] bytes) {
    long hash = seed;
    for (byte each : bytes) {
      hash = (hash + (each & 0xff) + 1) * 0x9E3779B97F4A7C15L;
      hash ^= hash >>> 29;
    }
    return hash;
  }
}
