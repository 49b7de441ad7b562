package io.keelmq.client.migrate.rocketmq;

import com.google.protobuf.ByteString;
import io.keelmq.remoting.RemotingJson;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The consumers behind RocketMQ's separate proxies. No broker lists them, but the proxies send
 * every heartbeat to each other through a topic, which has one queue on each broker. Thread-safe:
 * the monitor guards all fields.
 */
final class ProxyHeartbeats {
  /** A proxy forgets a silent consumer after this time, by default. */
  private static final Duration LIFETIME = Duration.ofMinutes(2);

  private static final int PAGE_MESSAGES = 32;

  /** As in "[ 1,024 days, 3 hours, 0 minutes, 7 seconds ]". */
  private static final Pattern RUNTIME =
      Pattern.compile("\\[ (\\d.*) days, (\\d+) hours, (\\d+) minutes, (\\d+) seconds ]");

  private record Member(String group, String clientId) {}

  /**
   * @param sentMillis by the proxy's clock, which orders the heartbeats of different queues
   * @param broker the broker that has stored it, at {@code storeMillis} of its own clock
   */
  private record Heartbeat(
      Member member,
      boolean leaves,
      Consumers consumer,
      long sentMillis,
      String broker,
      long storeMillis) {
    static Heartbeat of(RemotingJson json, String broker, StoredMessage message) {
      return new Heartbeat(
          new Member(json.text("group"), json.text("clientId")),
          json.text("heartbeatType").equals("UNREGISTER"),
          Consumers.ofHeartbeat(json),
          message.bornMillis(),
          broker,
          message.storeMillis());
    }

    Heartbeat orLater(Heartbeat other) {
      return other.sentMillis >= sentMillis ? other : this;
    }
  }

  private final Rocketmq source;
  private final Map<Member, Heartbeat> latest = new HashMap<>();
  private final Map<String, Long> nextOffsets = new HashMap<>();

  ProxyHeartbeats(Rocketmq source) {
    this.source = source;
  }

  /**
   * Reads the new heartbeats, and returns the connected consumers by group.
   *
   * @param brokers those that have the topic
   */
  synchronized Map<String, Consumers> consumers(Collection<String> brokers) throws IOException {
    for (String broker : brokers) {
      read(broker);
    }
    var byGroup = new TreeMap<String, Consumers>();
    for (Heartbeat heartbeat : latest.values()) {
      if (!heartbeat.leaves() && brokers.contains(heartbeat.broker())) {
        byGroup.merge(heartbeat.member().group(), heartbeat.consumer(), Consumers::and);
      }
    }
    return byGroup;
  }

  private void read(String broker) throws IOException {
    long oldestMillis = timeOf(broker) - LIFETIME.toMillis();
    long oldest = source.offsetAt(broker, Rocketmq.HEARTBEATS, 0, oldestMillis);
    long end = source.endOffset(broker, Rocketmq.HEARTBEATS, 0);
    long known = nextOffsets.getOrDefault(broker, 0L);
    // A new master can have fewer messages than the old one had.
    long next = known > end ? oldest : Math.max(known, oldest);
    while (next < end) {
      Page page = source.pull(broker, Rocketmq.HEARTBEATS, 0, next, PAGE_MESSAGES, Duration.ZERO);
      for (StoredMessage message : page.messages()) {
        Heartbeat heartbeat =
            Answer.read(
                ByteString.copyFrom(message.body().unpack()),
                json -> Heartbeat.of(json, broker, message));
        latest.merge(heartbeat.member(), heartbeat, Heartbeat::orLater);
      }
      next = Math.max(next + 1, page.nextOffset());
    }
    nextOffsets.put(broker, next);
    latest
        .values()
        .removeIf(each -> each.broker().equals(broker) && each.storeMillis() < oldestMillis);
  }

  /** The broker's own clock. If this machine's were ahead, all heartbeats would seem expired. */
  private long timeOf(String broker) throws IOException {
    Map<String, String> figures = source.figures(broker);
    Matcher runtime = RUNTIME.matcher(figures.getOrDefault("runtime", ""));
    if (!runtime.matches() || !figures.containsKey("bootTimestamp")) {
      throw new IOException("RocketMQ's broker " + broker + " does not show how long it has run");
    }
    return Long.parseLong(figures.get("bootTimestamp"))
        + Duration.ofDays(Long.parseLong(runtime.group(1).replaceAll("\\D", "")))
            .plusHours(Long.parseLong(runtime.group(2)))
            .plusMinutes(Long.parseLong(runtime.group(3)))
            .plusSeconds(Long.parseLong(runtime.group(4)))
            .toMillis();
  }
}
