package io.keelmq.client.migrate;

import io.keelmq.client.OutgoingMessage;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.TopicType;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.consumer.DefaultMQPullConsumer;
import org.apache.rocketmq.client.consumer.PullResult;
import org.apache.rocketmq.client.consumer.PullStatus;
import org.apache.rocketmq.client.impl.MQClientAPIImpl;
import org.apache.rocketmq.common.MixAll;
import org.apache.rocketmq.common.compression.CompressorFactory;
import org.apache.rocketmq.common.message.MessageConst;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.common.sysflag.MessageSysFlag;
import org.apache.rocketmq.common.topic.TopicValidator;
import org.apache.rocketmq.remoting.RPCHook;
import org.apache.rocketmq.remoting.protocol.route.BrokerData;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/**
 * RocketMQ 5, through its Remoting SDK. Its gRPC SDK can neither list topics nor read without
 * consuming. {@link RocketmqLibrary} loads this class.
 */
// The successor of the pull consumer cannot read from an offset without fetching ahead.
@SuppressWarnings("deprecation")
public final class RocketmqSource implements ImportSource {
  static final long TIMEOUT_MILLIS = 30_000;

  private static final int PAGE_MESSAGES = 256;
  private static final int MAX_ATTEMPTS = 1_000;
  private static final Pattern OWN_GROUP =
      Pattern.compile(
          "CID_(ONS|RMQ_SYS_|DefaultHeartBeat).*|(TOOLS|FILTERSRV|SCHEDULE)_CONSUMER|SELF_TEST_C_GROUP");

  private final DefaultMQAdminExt admin;
  private final DefaultMQPullConsumer reader;

  /** The address of each broker's master, by its name. */
  private final Map<String, String> masters = new TreeMap<>();

  private final Set<String> clusters = new HashSet<>();

  private RocketmqSource(String nameServers, RPCHook signer) {
    admin = new DefaultMQAdminExt(signer, TIMEOUT_MILLIS);
    reader = new DefaultMQPullConsumer(MixAll.TOOLS_CONSUMER_GROUP, signer);
    admin.setNamesrvAddr(nameServers);
    reader.setNamesrvAddr(nameServers);
    admin.setMqClientApiTimeout((int) TIMEOUT_MILLIS);
    reader.setMqClientApiTimeout((int) TIMEOUT_MILLIS);
    // The SDK silently drops a message that it cannot decompress, and the rest of its page.
    reader.setDecodeDecompressBody(false);
  }

  /**
   * @param accessKey empty if RocketMQ has no users
   */
  public static ImportSource connect(String nameServers, String accessKey, String secret)
      throws IOException {
    var source =
        new RocketmqSource(
            nameServers,
            accessKey.isEmpty()
                ? null
                : new AclClientRPCHook(new SessionCredentials(accessKey, secret)));
    try {
      source.start();
      return source;
    } catch (IOException e) {
      source.close();
      throw e;
    }
  }

  private void start() throws IOException {
    for (BrokerData broker :
        call(
            () -> {
              admin.start();
              reader.start();
              return admin.examineBrokerClusterInfo().getBrokerAddrTable().values();
            })) {
      String master = broker.getBrokerAddrs().get(MixAll.MASTER_ID);
      if (master == null) {
        throw new IOException("RocketMQ's broker " + broker.getBrokerName() + " has no master");
      }
      masters.put(broker.getBrokerName(), master);
      clusters.add(broker.getCluster());
    }
  }

  @Override
  public Map<String, TopicType> topics() throws IOException {
    var topics = new TreeMap<String, TopicType>();
    for (String master : masters.values()) {
      call(() -> admin.getAllTopicConfig(master, TIMEOUT_MILLIS))
          .getTopicConfigTable()
          .forEach(
              (name, config) -> {
                if (!isOwn(name)) {
                  topics.put(name, type(config.getAttributes().getOrDefault("message.type", "")));
                }
              });
    }
    return topics;
  }

  private boolean isOwn(String topic) {
    return TopicValidator.isSystemTopic(topic)
        || topic.matches("%(RETRY|DLQ)%.*|DefaultHeartBeatSyncerTopic")
        || masters.containsKey(topic)
        || clusters.contains(topic.replaceFirst("_REPLY_TOPIC$", ""));
  }

  /** Clients of version 4 send all types to a topic without one. */
  private static TopicType type(String name) {
    return Set.of("NORMAL", "FIFO", "DELAY", "TRANSACTION").contains(name)
        ? TopicType.valueOf(name)
        : TopicType.MIXED;
  }

  @Override
  public List<Queue> queues(String topic) throws IOException {
    var queues = new ArrayList<Queue>();
    for (MessageQueue queue :
        new TreeSet<>(call(() -> reader.fetchSubscribeMessageQueues(topic)))) {
      queues.add(
          call(
              () ->
                  new Queue(
                      topic,
                      queue.getBrokerName(),
                      queue.getQueueId(),
                      Math.max(0, reader.minOffset(queue)),
                      reader.maxOffset(queue))));
    }
    return queues;
  }

  @Override
  public Page read(Queue queue, long offset) throws IOException {
    PullResult pulled =
        call(() -> reader.pull(theirs(queue), "*", offset, PAGE_MESSAGES, TIMEOUT_MILLIS));
    if (pulled.getPullStatus() != PullStatus.FOUND) {
      return new Page(List.of(), pulled.getNextBeginOffset());
    }
    // The SDK silently ends a page before a message that it cannot decode. So the next page begins
    // after the last message, whatever the broker says, and an empty page begins with such a one.
    List<Stored> messages =
        pulled.getMsgFoundList().stream()
            .filter(found -> found.getQueueOffset() >= offset)
            .map(found -> new Stored(found.getQueueOffset(), () -> unpack(found)))
            .toList();
    if (messages.isEmpty()) {
      Packed damaged =
          () -> {
            throw new IOException("RocketMQ's SDK cannot decode it");
          };
      return new Page(List.of(new Stored(offset, damaged)), offset + 1);
    }
    return new Page(messages, messages.get(messages.size() - 1).offset() + 1);
  }

  private static OutgoingMessage.Builder unpack(MessageExt from) throws IOException {
    byte[] body = Objects.requireNonNullElse(from.getBody(), new byte[0]);
    int flags = from.getSysFlag();
    OutgoingMessage.Builder copy =
        OutgoingMessage.builder(from.getTopic())
            .messageId(from.getMsgId())
            .bornTime(Instant.ofEpochMilli(from.getBornTimestamp()))
            .body(
                MessageSysFlag.check(flags, MessageSysFlag.COMPRESSED_FLAG)
                    ? call(
                        () ->
                            CompressorFactory.getCompressor(
                                    MessageSysFlag.getCompressionType(flags))
                                .decompress(body))
                    : body);
    from.getProperties()
        .forEach(
            (name, value) -> {
              switch (name) {
                case MessageConst.PROPERTY_TAGS -> copy.tag(value);
                case MessageConst.PROPERTY_KEYS ->
                    copy.keys(
                        Stream.of(value.split(" ", -1)).filter(key -> !key.isEmpty()).toList());
                case MessageConst.PROPERTY_SHARDING_KEY -> copy.messageGroup(value);
                default -> {
                  if (!MessageConst.STRING_HASH_SET.contains(name)) {
                    copy.property(name, value);
                  }
                }
              }
            });
    return copy;
  }

  @Override
  public List<ConsumerGroup> groups() throws IOException {
    var groups = new TreeMap<String, ConsumerGroup>();
    for (String master : masters.values()) {
      call(() -> admin.getAllSubscriptionGroup(master, TIMEOUT_MILLIS))
          .getSubscriptionGroupTable()
          .forEach(
              (name, config) ->
                  groups.put(
                      name,
                      ConsumerGroup.newBuilder()
                          .setConsumerGroup(name)
                          .setKind(ConsumerGroupKind.LEASE)
                          .setFifo(config.isConsumeMessageOrderly())
                          .setMaxAttempts(
                              (int) Math.min(MAX_ATTEMPTS, config.getRetryMaxTimes() + 1L))
                          .build()));
    }
    groups.keySet().removeIf(OWN_GROUP.asMatchPredicate());
    return List.copyOf(groups.values());
  }

  @Override
  public Map<String, Map<String, Long>> offsets(String topic) throws IOException {
    var offsets = new TreeMap<String, Map<String, Long>>();
    for (String group : groupsOf(topic)) {
      var byQueue = new HashMap<String, Long>();
      for (String master : masters.values()) {
        call(() -> brokers().getConsumeStats(master, group, topic, TIMEOUT_MILLIS))
            .getOffsetTable()
            .forEach(
                (queue, progress) ->
                    byQueue.put(
                        Queue.name(queue.getBrokerName(), queue.getQueueId()),
                        progress.getConsumerOffset()));
      }
      offsets.put(group, byQueue);
    }
    return offsets;
  }

  /** A broker knows only the groups that have consumed from it, so each master is asked. */
  private Set<String> groupsOf(String topic) throws IOException {
    var groups = new TreeSet<String>();
    for (String master : masters.values()) {
      groups.addAll(
          call(() -> brokers().queryTopicConsumeByWho(master, topic, TIMEOUT_MILLIS))
              .getGroupList());
    }
    groups.removeIf(OWN_GROUP.asMatchPredicate());
    return groups;
  }

  @Override
  public List<Omission> outsideQueues(Omission.Kind kind, Collection<String> topics)
      throws IOException {
    var consumers = new TreeMap<String, Set<String>>();
    for (String topic : topics) {
      consumers.put(
          topic,
          kind == Omission.Kind.RETRIES || kind == Omission.Kind.DEAD_LETTERS
              ? groupsOf(topic)
              : Set.of());
    }
    var found = new ArrayList<Omission>();
    for (var master : masters.entrySet()) {
      var backlog = new RocketmqBacklog(brokers(), reader, master.getKey(), master.getValue());
      found.addAll(call(() -> backlog.count(kind, consumers)));
    }
    return found;
  }

  /** The calls that go to a broker of the caller's choice. */
  private MQClientAPIImpl brokers() {
    return reader
        .getDefaultMQPullConsumerImpl()
        .getRebalanceImpl()
        .getmQClientFactory()
        .getMQClientAPIImpl();
  }

  private static MessageQueue theirs(Queue queue) {
    return new MessageQueue(queue.topic(), queue.broker(), queue.number());
  }

  /** The SDK's exceptions have no common type. */
  private static <T> T call(Callable<T> call) throws IOException {
    try {
      return call.call();
    } catch (Exception e) {
      throw new IOException("RocketMQ: " + e.getMessage(), e);
    }
  }

  @Override
  public void close() {
    reader.shutdown();
    admin.shutdown();
  }
}
