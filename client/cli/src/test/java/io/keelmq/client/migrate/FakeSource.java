package io.keelmq.client.migrate;

import com.google.protobuf.ByteString;
import io.keelmq.client.migrate.pending.DelayedMessages;
import io.keelmq.client.migrate.pending.TimerLog;
import io.keelmq.client.migrate.rocketmq.Answer;
import io.keelmq.client.migrate.rocketmq.Rocketmq;
import io.keelmq.client.migrate.rocketmq.Sdk;
import io.keelmq.client.migrate.rocketmq.StoredMessage;
import io.keelmq.client.migrate.source.SourceQueue;
import io.keelmq.remoting.MessageQueue;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.remoting.RequestCode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/** Brokers of RocketMQ in memory. The address of each is its name. Thread-safe. */
final class FakeSource implements Sdk {
  static final int PAGE_MESSAGES = 5;
  static final long HOUR = 3_600_000;

  @FunctionalInterface
  interface Hook {
    void before(int code, Map<String, String> fields) throws IOException;
  }

  static final class Queue {
    final TreeMap<Long, StoredMessage> messages = new TreeMap<>();
    long first;
    long end;
  }

  final Set<String> down = ConcurrentHashMap.newKeySet();
  final Set<String> connected = ConcurrentHashMap.newKeySet();

  /** Each reply that has reached its requester at broker b, as its properties and its body. */
  final List<String> replies = new CopyOnWriteArrayList<>();

  final Set<String> staticTopics = ConcurrentHashMap.newKeySet();

  /** By name server: the brokers that it does not know. */
  final Map<String, Set<String>> nameServers = new TreeMap<>(Map.of("names", Set.of()));

  /** The name servers in the settings of each broker. */
  volatile String namesrvAddr = "names";

  volatile Hook hook = (code, fields) -> {};

  private final Map<SourceQueue, Queue> queues = new LinkedHashMap<>();
  private final Map<String, Map<SourceQueue, Long>> offsets = new TreeMap<>();
  private final Map<SourceQueue, Long> released = new HashMap<>();
  private final List<StoredMessage> log = new ArrayList<>();
  private long nowMillis = Instant.now().toEpochMilli();

  /** Creates the queue if it is missing. */
  synchronized Queue queue(SourceQueue name) {
    return queues.computeIfAbsent(name, same -> new Queue());
  }

  synchronized long now() {
    return nowMillis;
  }

  synchronized void pass(Duration time) {
    nowMillis += time.toMillis();
  }

  /**
   * Adds what a separate proxy sends for a consumer of the topic "orders".
   *
   * @param type REGISTER or UNREGISTER
   */
  void heartbeat(String broker, String type, String group, String clientId) {
    var json =
        new RemotingJson()
            .put("heartbeatType", type)
            .put("group", group)
            .put("clientId", clientId)
            .put("version", 1);
    if (type.equals("REGISTER")) {
      json.put("subscriptionDataSet", List.of(Map.of("topic", "orders")));
    }
    add(new SourceQueue(Rocketmq.HEARTBEATS, broker, 0), json.toString());
  }

  /** The text is its id and its body. The properties are names and values in turn. */
  StoredMessage add(SourceQueue to, String text, String... properties) {
    return add(to, text, () -> text.getBytes(StandardCharsets.UTF_8), properties);
  }

  synchronized StoredMessage add(
      SourceQueue to, String id, StoredMessage.Body body, String... properties) {
    return store(
        to,
        new StoredMessage("", 0, 0, 0, id, 7, 0, nowMillis, 0, 0, Map.of("UNIQ_KEY", id), body),
        0,
        properties);
  }

  /** Writes a message again, as a broker does for a retry, a release or a long timer. */
  synchronized StoredMessage store(
      SourceQueue to, StoredMessage from, int attempts, String... more) {
    var properties = new HashMap<>(from.properties());
    for (int at = 0; at < more.length; at += 2) {
      properties.put(more[at], more[at + 1]);
    }
    var message =
        new StoredMessage(
            to.topic(),
            to.number(),
            queue(to).end++,
            log.size(),
            from.id(),
            from.flag(),
            0,
            from.bornMillis(),
            ++nowMillis,
            attempts,
            properties,
            from.body());
    queue(to).messages.put(message.offset(), message);
    log.add(message);
    return message;
  }

  /** The queue of the only delay level, which is 3 hours. */
  static SourceQueue level(String broker) {
    return new SourceQueue(DelayedMessages.LEVELS, broker, 0);
  }

  static SourceQueue timers(String broker) {
    return new SourceQueue(TimerLog.TOPIC, broker, 0);
  }

  StoredMessage delay(SourceQueue to, String text) {
    return add(
        level(to.broker()),
        text,
        "DELAY",
        "1",
        "REAL_TOPIC",
        to.topic(),
        "REAL_QID",
        "" + to.number());
  }

  StoredMessage timer(SourceQueue to, String text, long dueMillis) {
    return add(
        timers(to.broker()),
        text,
        "TIMER_DELIVER_MS",
        "" + dueMillis,
        "TIMER_OUT_MS",
        "" + (dueMillis - 1) / 1_000 * 1_000,
        "REAL_TOPIC",
        to.topic(),
        "REAL_QID",
        "" + to.number());
  }

  synchronized void release(SourceQueue to, StoredMessage waiting) {
    store(to, waiting, waiting.reconsumeTimes());
    released.put(new SourceQueue(waiting.topic(), to.broker(), 0), waiting.offset() + 1);
  }

  synchronized void commit(String group, SourceQueue queue, long offset) {
    offsets.computeIfAbsent(group, name -> new HashMap<>()).put(queue, offset);
  }

  synchronized void createGroup(String group) {
    offsets.putIfAbsent(group, new HashMap<>());
  }

  /** As a crash does. */
  synchronized void truncate(SourceQueue name, long end) {
    queue(name).messages.tailMap(end).clear();
    queue(name).end = end;
  }

  Rocketmq connect() {
    return new Rocketmq(this, List.copyOf(nameServers.keySet()));
  }

  @Override
  public Answer call(
      String address, int code, Map<String, String> fields, byte[] body, Duration timeout)
      throws IOException {
    hook.before(code, fields);
    if (down.contains(address)) {
      throw new IOException(address + " is down");
    }
    if (code == RequestCode.SEND_REPLY.number()) {
      boolean reached =
          address.equals("b")
              && replies.add(fields.get("properties") + new String(body, StandardCharsets.UTF_8));
      return new Answer(reached ? 0 : 1, "", Map.of(), ByteString.EMPTY);
    }
    return answer(address, code, fields);
  }

  @Override
  public synchronized List<StoredMessage> decode(ByteBuffer record) {
    return List.of(log.get(record.getInt(Integer.BYTES)));
  }

  @Override
  public Map<?, ?> readYaml(Path file) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void close() {}

  private synchronized Answer answer(String broker, int code, Map<String, String> fields) {
    var named =
        new SourceQueue(
            fields.getOrDefault("topic", ""),
            broker,
            Integer.parseInt(fields.getOrDefault("queueId", "0")));
    Queue queue = queues.getOrDefault(named, new Queue());
    String group = fields.getOrDefault("consumerGroup", "");
    return switch (code) {
      case 11 ->
          pull(
              queue,
              Long.parseLong(fields.get("queueOffset")),
              Integer.parseInt(fields.get("maxMsgNums")));
      case 14 -> offset(offsets.getOrDefault(group, Map.of()).getOrDefault(named, 0L));
      case 21 ->
          body(
              new RemotingJson()
                  .put("topicConfigTable", topics(broker))
                  .put(
                      "topicQueueMappingDetailMap",
                      staticTopics.stream()
                          .collect(Collectors.toMap(name -> name, name -> Map.of())))
                  .bytes());
      case 26 ->
          body(
              ByteString.copyFromUtf8(
                  "messageDelayLevel=3h\ntimerWheelEnable=true\nnamesrvAddr=" + namesrvAddr));
      case 28 ->
          table(
              "table",
              Map.of(
                  "commitLogMaxOffset",
                  "" + log.size(),
                  "dispatchBehindBytes",
                  "0",
                  "timerOffsetBehind",
                  "0",
                  "bootTimestamp",
                  "" + (nowMillis - 1_000 * 24 * HOUR - 3_723_000),
                  "runtime",
                  "[ 1,000 days, 1 hours, 2 minutes, 3 seconds ]"));
      case 29 ->
          offset(
              queue.messages.values().stream()
                  .filter(each -> each.storeMillis() >= Long.parseLong(fields.get("timestamp")))
                  .map(StoredMessage::offset)
                  .findFirst()
                  .orElse(queue.end));
      case 30 -> offset(queue.end);
      case 31 -> offset(queue.first);
      case 43 -> table("offsetTable", offsets(broker));
      case 45 -> table("offsetTable", Map.of("1", released.getOrDefault(level(broker), 0L)));
      case 60 -> {
        nowMillis += 1_500;
        yield body(ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(nowMillis).array()));
      }
      case 106 ->
          table(
              "brokerAddrTable",
              queues.keySet().stream()
                  .map(SourceQueue::broker)
                  .distinct()
                  .filter(name -> !down.contains(name) && !nameServers.get(broker).contains(name))
                  .collect(
                      Collectors.toMap(
                          name -> name,
                          name -> Map.of("cluster", "c", "brokerAddrs", Map.of("0", name)))));
      case 201 ->
          table(
              "subscriptionGroupTable",
              offsets.keySet().stream()
                  .collect(
                      Collectors.toMap(
                          name -> name,
                          name ->
                              Map.of(
                                  "consumeEnable",
                                  !name.equals("disabled"),
                                  "retryMaxTimes",
                                  16))));
      case 202 -> table("offsetTable", ranges(broker, named.topic()));
      case 203 ->
          body(
              new RemotingJson()
                  .put("subscriptionTable", Map.of("orders", Map.of("topic", "orders")))
                  .put("messageModel", group.equals("broadcast") ? "BROADCASTING" : "CLUSTERING")
                  .put(
                      "connectionSet",
                      connected.contains(group) ? List.of(Map.of("version", 1)) : List.of())
                  .bytes());
      default -> throw new AssertionError("an import does not need request " + code);
    };
  }

  private static Answer pull(Queue queue, long offset, int max) {
    var records = ByteBuffer.allocate(8 * PAGE_MESSAGES);
    queue.messages.tailMap(Math.max(offset, queue.first)).values().stream()
        .limit(Math.min(max, PAGE_MESSAGES))
        .forEach(message -> records.putInt(8).putInt((int) message.commitLogOffset()));
    return new Answer(
        records.position() > 0 ? 0 : 19,
        "",
        Map.of(
            "nextBeginOffset",
            "" + queue.end,
            "minOffset",
            "" + queue.first,
            "maxOffset",
            "" + queue.end),
        ByteString.copyFrom(records.flip()));
  }

  private Map<String, Object> topics(String broker) {
    var topics = new TreeMap<String, Object>();
    queues.keySet().stream()
        .filter(queue -> queue.broker().equals(broker))
        .collect(Collectors.groupingBy(SourceQueue::topic, Collectors.counting()))
        .forEach((topic, count) ->
            topics.put(
                topic,
                Map.of(
                    "readQueueNums",
                    count,
                    "writeQueueNums",
                    count,
                    "perm",
                    6,
                    "attributes",
                    Map.of("message.type", "NORMAL"))));
    return topics;
  }

  private Map<String, RemotingJson> offsets(String broker) {
    var table = new TreeMap<String, RemotingJson>();
    offsets.forEach((group, its) ->
        its.forEach((queue, offset) -> {
          if (queue.broker().equals(broker)) {
            table
                .computeIfAbsent(queue.topic() + "@" + group, key -> new RemotingJson())
                .put(queue.number(), offset);
          }
        }));
    return table;
  }

  private RemotingJson ranges(String broker, String topic) {
    var table = new RemotingJson();
    queues.forEach((name, queue) -> {
      if (name.broker().equals(broker) && name.topic().equals(topic)) {
        long last =
            queue.messages.isEmpty() ? 0 : queue.messages.lastEntry().getValue().storeMillis();
        table.put(
            new MessageQueue(topic, broker, name.number()),
            Map.of("minOffset", queue.first, "maxOffset", queue.end, "lastUpdateTimestamp", last));
      }
    });
    return table;
  }

  private static Answer offset(long offset) {
    return new Answer(0, "", Map.of("offset", "" + offset), ByteString.EMPTY);
  }

  private static Answer table(String name, Object table) {
    return body(new RemotingJson().put(name, table).bytes());
  }

  private static Answer body(ByteString body) {
    return new Answer(0, "", Map.of(), body);
  }
}
