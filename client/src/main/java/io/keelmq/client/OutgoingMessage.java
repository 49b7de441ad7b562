package io.keelmq.client;

import com.google.protobuf.ByteString;
import io.keelmq.common.TimerProperties;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A message to send. Immutable, except for the body's array: it is not copied, and must not change
 * until {@link Producer#send} returns.
 */
public final class OutgoingMessage {

  private static final int NO_QUEUE = -1;

  private final String topic;
  private final ByteBuffer body;
  private final List<String> keys;
  private final String tag;
  private final Map<String, String> properties;
  private final String messageGroup;
  private final String messageId;
  private final String traceContext;
  private final boolean gzip;
  private final int flag;
  private final String bornHost;
  private final long dueTimeMillis;
  private final long bornTimeMillis;
  private final int queue;
  private final int priority;
  private final long deliverAtMillis;
  private final long delayMillis;
  private final long firstCheckMillis;

  private OutgoingMessage(Builder from) {
    topic = from.topic;
    body = from.body;
    keys = from.keys == null ? List.of() : List.copyOf(from.keys);
    tag = from.tag;
    properties =
        from.properties == null
            ? Map.of()
            : Collections.unmodifiableMap(new LinkedHashMap<>(from.properties));
    messageGroup = from.messageGroup;
    messageId = from.messageId;
    traceContext = from.traceContext;
    gzip = from.gzip;
    flag = from.flag;
    bornHost = from.bornHost;
    dueTimeMillis = from.dueTimeMillis;
    bornTimeMillis = from.bornTimeMillis;
    queue = from.queue;
    priority = from.priority;
    deliverAtMillis = from.deliverAtMillis;
    delayMillis = from.delayMillis;
    firstCheckMillis = from.firstCheckMillis;
  }

  /** Creates a message without keys or properties. */
  public static OutgoingMessage of(String topic, byte[] body) {
    return builder(topic).body(body).build();
  }

  /** Creates a message with the text as its body, in UTF-8. */
  public static OutgoingMessage of(String topic, String body) {
    return builder(topic).body(body).build();
  }

  public static Builder builder(String topic) {
    return new Builder(topic);
  }

  /** Returns a builder with the fields of this message. It shares the body. */
  public Builder toBuilder() {
    var copy = new Builder(topic).keys(keys);
    properties.forEach(copy::property);
    copy.body = body;
    copy.tag = tag;
    copy.messageGroup = messageGroup;
    copy.messageId = messageId;
    copy.traceContext = traceContext;
    copy.gzip = gzip;
    copy.flag = flag;
    copy.bornHost = bornHost;
    copy.dueTimeMillis = dueTimeMillis;
    copy.bornTimeMillis = bornTimeMillis;
    copy.queue = queue;
    copy.priority = priority;
    copy.deliverAtMillis = deliverAtMillis;
    copy.delayMillis = delayMillis;
    copy.firstCheckMillis = firstCheckMillis;
    return copy;
  }

  public String topic() {
    return topic;
  }

  /** Read-only; shares the caller's array. */
  public ByteBuffer body() {
    return body.asReadOnlyBuffer();
  }

  public List<String> keys() {
    return keys;
  }

  /** Empty if there is none. */
  public String tag() {
    return tag;
  }

  public Map<String, String> properties() {
    return properties;
  }

  /** Empty if there is none. */
  public String messageGroup() {
    return messageGroup;
  }

  /** Empty if the producer generates it. */
  public String messageId() {
    return messageId;
  }

  /** Empty if there is none. */
  public String traceContext() {
    return traceContext;
  }

  /** Whether the body is marked as compressed. */
  public boolean isGzip() {
    return gzip;
  }

  /** See {@link Builder#flag}. */
  public int flag() {
    return flag;
  }

  /** Empty if there is none. */
  public String bornHost() {
    return bornHost;
  }

  /** See {@link Builder#dueTime}. */
  public Optional<Instant> dueTime() {
    return dueTimeMillis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(dueTimeMillis));
  }

  public OptionalInt queue() {
    return queue == NO_QUEUE ? OptionalInt.empty() : OptionalInt.of(queue);
  }

  /** From 0; a higher priority is delivered first. */
  public int priority() {
    return priority;
  }

  /** Empty: the time of sending. */
  public Optional<Instant> bornTime() {
    return bornTimeMillis == 0
        ? Optional.empty()
        : Optional.of(Instant.ofEpochMilli(bornTimeMillis));
  }

  /** See {@link Builder#deliverAt}. */
  public Optional<Instant> deliverAt() {
    return deliverAtMillis == 0
        ? Optional.empty()
        : Optional.of(Instant.ofEpochMilli(deliverAtMillis));
  }

  /** See {@link Builder#delay}. */
  public Optional<Duration> delay() {
    return delayMillis == 0 ? Optional.empty() : Optional.of(Duration.ofMillis(delayMillis));
  }

  /** See {@link Builder#firstCheck}. */
  public Optional<Duration> firstCheck() {
    return firstCheckMillis == 0
        ? Optional.empty()
        : Optional.of(Duration.ofMillis(firstCheckMillis));
  }

  /** Builds a message. Not thread-safe. */
  public static final class Builder {
    private final String topic;
    private ByteBuffer body = ByteBuffer.allocate(0);
    private List<String> keys;
    private String tag = "";
    private Map<String, String> properties;
    private String messageGroup = "";
    private String messageId = "";
    private String traceContext = "";
    private boolean gzip;
    private int flag;
    private String bornHost = "";
    private long dueTimeMillis;
    private long bornTimeMillis;
    private int queue = NO_QUEUE;
    private int priority;
    private long deliverAtMillis;
    private long delayMillis;
    private long firstCheckMillis;

    private Builder(String topic) {
      this.topic = Objects.requireNonNull(topic, "topic");
    }

    public Builder body(byte[] bytes) {
      body = ByteBuffer.wrap(bytes);
      return this;
    }

    /** The bytes from its position to its limit, which do not change. */
    public Builder body(ByteBuffer bytes) {
      body = bytes.slice();
      return this;
    }

    public Builder body(ByteString bytes) {
      body = bytes.asReadOnlyByteBuffer();
      return this;
    }

    /** The text in UTF-8. */
    public Builder body(String text) {
      return body(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Adds a key, at most 16. The first key chooses the queue if no other rule does. */
    public Builder key(String key) {
      if (keys == null) {
        keys = new ArrayList<>(2);
      }
      keys.add(Objects.requireNonNull(key, "key"));
      return this;
    }

    public Builder keys(List<String> more) {
      more.forEach(this::key);
      return this;
    }

    public Builder tag(String tag) {
      this.tag = Objects.requireNonNull(tag, "tag");
      return this;
    }

    public Builder property(String name, String value) {
      if (properties == null) {
        properties = new LinkedHashMap<>();
      }
      properties.put(Objects.requireNonNull(name, "name"), Objects.requireNonNull(value, "value"));
      return this;
    }

    /**
     * Messages of one message group keep their order in one queue. At most 64 bytes. In a topic of
     * type LITE, it is the name of the lite topic.
     */
    public Builder messageGroup(String messageGroup) {
      this.messageGroup = Objects.requireNonNull(messageGroup, "messageGroup");
      return this;
    }

    /** At most 128 bytes; unique among the producer's messages. Default: generated. */
    public Builder messageId(String messageId) {
      this.messageId = Objects.requireNonNull(messageId, "messageId");
      return this;
    }

    /**
     * Marks a body that is compressed with gzip, so that consumers can unpack it. It compresses
     * nothing.
     */
    public Builder gzip(boolean gzip) {
      this.gzip = gzip;
      return this;
    }

    /** For {@link ReadMessage#traceContext}, such as a W3C traceparent. At most 1,024 bytes. */
    public Builder traceContext(String traceContext) {
      this.traceContext = Objects.requireNonNull(traceContext, "traceContext");
      return this;
    }

    /** A number of the application, which Remoting consumers read with {@code getFlag}. */
    public Builder flag(int flag) {
      this.flag = flag;
      return this;
    }

    /**
     * For a copy: the name or IPv4 address of the first producer. It counts towards the bytes of
     * the trace context.
     */
    public Builder bornHost(String bornHost) {
      this.bornHost = Objects.requireNonNull(bornHost, "bornHost");
      return this;
    }

    /**
     * For a copy: the delivery time that RocketMQ's consumers see. Only {@link #deliverAt} delays
     * the message.
     */
    public Builder dueTime(Instant time) {
      dueTimeMillis = time.toEpochMilli();
      return this;
    }

    /** When the message was created; default: the time of sending. */
    public Builder bornTime(Instant time) {
      bornTimeMillis = time.toEpochMilli();
      return this;
    }

    /**
     * Sends the message to this queue, from 0. A queue that has moved to another broker group is
     * closed under its old number: then the message fails with {@code QUEUE_MOVED}.
     */
    public Builder queue(int queue) {
      if (queue < 0) {
        throw new IllegalArgumentException("queue " + queue + ": queues count from 0");
      }
      this.queue = queue;
      return this;
    }

    /**
     * The priority on a topic of type PRIORITY: from 0; a higher priority is delivered first. It
     * chooses the queue unless {@link #queue} is set.
     */
    public Builder priority(int priority) {
      if (priority < 0) {
        throw new IllegalArgumentException("priority " + priority + ": priorities count from 0");
      }
      this.priority = priority;
      return this;
    }

    /**
     * Delays delivery until this time, at most 40 days ahead, on topics of type DELAY. A time in
     * the past means at once. The clocks of a majority of the brokers count.
     */
    public Builder deliverAt(Instant time) {
      long millis = time.toEpochMilli();
      if (millis <= 0) {
        throw new IllegalArgumentException("deliverAt " + time + ": expected a time after 1970");
      }
      deliverAtMillis = millis;
      delayMillis = 0;
      return this;
    }

    /**
     * Delays delivery by this long after sending, by the sender's clock; see {@link #deliverAt}.
     */
    public Builder delay(Duration delay) {
      delayMillis = Options.positive("delay", delay).toMillis();
      deliverAtMillis = 0;
      return this;
    }

    /**
     * For {@link Producer#sendHalf}: the time until the first transaction check, up to a day after
     * the message was stored; default 6 s.
     */
    public Builder firstCheck(Duration afterwards) {
      firstCheckMillis = Options.positive("firstCheck", afterwards).toMillis();
      return this;
    }

    /**
     * Replaces the delayed message that has this key in the topic, in one step. A half message does
     * so at its commit. Without a delay, the message is due at once. At most 255 bytes.
     */
    public Builder timerKey(String key) {
      return property(TimerProperties.KEY, key);
    }

    /**
     * Makes the message remove the delayed one that has this key in the topic. It is not delivered
     * itself. Its {@link Receipt#heldId} names the removed message, and is empty if none was
     * pending. A half message cancels at its commit, and its receipt has its own id.
     */
    public Builder cancelTimer(String key) {
      return timerKey(key).property(TimerProperties.CANCEL, "true");
    }

    /** For {@link Producer#sendHalf}: the time from the commit to the delivery, up to 40 days. */
    public Builder delayAfterCommit(Duration delay) {
      long millis = Options.positive("delayAfterCommit", delay).toMillis();
      return property(TimerProperties.DELAY, Long.toString(millis));
    }

    public OutgoingMessage build() {
      return new OutgoingMessage(this);
    }
  }
}
