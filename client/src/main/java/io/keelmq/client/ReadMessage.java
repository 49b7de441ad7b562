package io.keelmq.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import io.keelmq.common.Gzip;
import io.keelmq.common.ResourceNames;
import io.keelmq.common.SharedBytes;
import io.keelmq.v1.DeadLetterReason;
import io.keelmq.v1.FoundMessage;
import io.keelmq.v1.Message;
import io.keelmq.v1.MessageSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A stored message. The fields of the record are decoded on first use, so a caller that needs only
 * the offset does not pay for decoding. Thread-safe: decoding twice gives the same result.
 */
public sealed class ReadMessage permits ConsumedMessage {

  private static final int BODY_TAG =
      Message.BODY_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

  static final String TOPIC_OF_COPY = "RETRY_TOPIC";

  private final String topic;
  private final int queue;
  private final long offset;
  private final long storeTimeMillis;
  private final ByteString record;

  /** Null if the topic is not a dead letter topic. */
  private final MessagePlace source;

  private final int failedAttempts;
  private final String lastError;
  private final DeadLetterReason reason;

  private volatile Message decoded;

  /**
   * Applications need the constructors only in their tests.
   *
   * @param storeTimeMillis since 1970
   * @param record a serialized {@link Message}
   */
  public ReadMessage(
      String topic, int queue, long offset, long storeTimeMillis, ByteString record) {
    this(topic, queue, offset, storeTimeMillis, record, null);
  }

  /**
   * A message of a dead letter topic.
   *
   * @param source where it was consumed
   */
  public ReadMessage(
      String topic,
      int queue,
      long offset,
      long storeTimeMillis,
      ByteString record,
      MessagePlace source) {
    this(topic, queue, offset, storeTimeMillis, record, source, 0, "");
  }

  /** A dead letter with its {@link #failedAttempts} and {@link #lastError}. */
  public ReadMessage(
      String topic,
      int queue,
      long offset,
      long storeTimeMillis,
      ByteString record,
      MessagePlace source,
      int failedAttempts,
      String lastError) {
    this(
        topic,
        queue,
        offset,
        storeTimeMillis,
        record,
        source,
        failedAttempts,
        lastError,
        DeadLetterReason.DEAD_LETTER_REASON_UNKNOWN);
  }

  /** The same with its {@link #deadLetterReason}. */
  public ReadMessage(
      String topic,
      int queue,
      long offset,
      long storeTimeMillis,
      ByteString record,
      MessagePlace source,
      int failedAttempts,
      String lastError,
      DeadLetterReason reason) {
    this.reason = reason;
    this.failedAttempts = failedAttempts;
    this.lastError = lastError;
    this.topic = topic;
    this.queue = queue;
    this.offset = offset;
    this.storeTimeMillis = storeTimeMillis;
    this.record = record;
    this.source = source;
  }

  /** The message of a search result. */
  public static ReadMessage of(FoundMessage found) {
    MessageSource from = found.getSource();
    return new ReadMessage(
        found.getTopic(),
        found.getQueue(),
        found.getOffset(),
        found.getStoredMillis(),
        found.getMessage().toByteString(),
        found.hasSource()
            ? new MessagePlace(from.getTopic(), from.getQueue(), from.getOffset())
            : null,
        Math.max(from.getAttempts(), from.getReconsumeTimes()),
        from.getLastError(),
        from.getReason());
  }

  /** Shares the decoded fields too. */
  ReadMessage(ReadMessage same) {
    this(
        same.topic,
        same.queue,
        same.offset,
        same.storeTimeMillis,
        same.record,
        same.source,
        same.failedAttempts,
        same.lastError,
        same.reason);
    decoded = same.decoded;
  }

  public String topic() {
    return topic;
  }

  public int queue() {
    return queue;
  }

  public long offset() {
    return offset;
  }

  /** The time at which the message was stored, the same on every replica. */
  public Instant storeTime() {
    return Instant.ofEpochMilli(storeTimeMillis);
  }

  /**
   * For a message read from a dead letter topic: the topic, queue and offset where it was consumed.
   * A copy that a Remoting consumer has sent there names only its topic, and the broker has not
   * checked that name.
   */
  public Optional<MessagePlace> source() {
    boolean isCopy =
        ResourceNames.hasCopies(topic)
            && (source == null || source.topic().startsWith(ResourceNames.RETRIES));
    String named = isCopy ? message().getPropertiesOrDefault(TOPIC_OF_COPY, "") : "";
    return named.isEmpty()
        ? Optional.ofNullable(source)
        : Optional.of(new MessagePlace(named, -1, -1));
  }

  /** For a message read from a dead letter topic: its deliveries; 0 if they are not known. */
  public int failedAttempts() {
    return source == null && ResourceNames.hasCopies(topic)
        ? Math.max(failedAttempts, message().getReconsumeTimes())
        : failedAttempts;
  }

  /** For such a message: what its consumer reported about the last delivery; may be empty. */
  public String lastError() {
    return lastError;
  }

  /** For such a message: why it became a dead letter. */
  public DeadLetterReason deadLetterReason() {
    // Some Remoting consumers send a copy to the topic themselves, and so does the import.
    boolean isCopy =
        source == null && topic.startsWith(ResourceNames.DEAD_LETTERS) && failedAttempts() > 0;
    return isCopy ? DeadLetterReason.DEAD_LETTER_REASON_RETRIES_USED_UP : reason;
  }

  /** When the producer created the message; 1970 if the producer did not set it. */
  public Instant bornTime() {
    return Instant.ofEpochMilli(message().getBornTimeMillis());
  }

  public String messageId() {
    return message().getMessageId();
  }

  public List<String> keys() {
    return message().getKeysList();
  }

  /** Empty if there is none. */
  public String tag() {
    return message().getTag();
  }

  public Map<String, String> properties() {
    return message().getPropertiesMap();
  }

  /** Empty if there is none. */
  public String messageGroup() {
    return message().getMessageGroup();
  }

  /** The producer's trace context, such as a W3C traceparent. Empty if there is none. */
  public String traceContext() {
    return message().getTraceContext();
  }

  /** Whether the producer compressed the body, as RocketMQ's SDKs can. */
  public boolean isGzip() {
    return message().getGzip();
  }

  /** Returns a copy of the body as it is stored, also if it {@link #isGzip}. */
  public byte[] bodyBytes() {
    return bodyField().toByteArray();
  }

  /** Returns the stored body read-only, without a copy. */
  public ByteBuffer body() {
    return bodyField().asReadOnlyByteBuffer();
  }

  /**
   * Returns a copy of the body, unpacked if it {@link #isGzip}.
   *
   * @param maxBytes the limit of an unpacked body; a few bytes can unpack to gigabytes
   * @throws IOException if the body is damaged, or unpacks to more than the limit
   */
  public byte[] unpackedBody(int maxBytes) throws IOException {
    return (isGzip() ? Gzip.unpack(bodyField(), maxBytes) : bodyField()).toByteArray();
  }

  /**
   * Returns the body decoded as UTF-8; invalid bytes become the replacement character. A gzip body
   * is unpacked first. If that fails or gives more than 16 MiB, this decodes the stored bytes;
   * {@link #unpackedBody} reports the reason.
   */
  public String bodyText() {
    ByteString body = bodyField();
    try {
      return (Gzip.hasHeader(body) && isGzip() ? Gzip.unpack(body, Gzip.MAX_BYTES) : body)
          .toStringUtf8();
    } catch (IOException e) {
      return body.toStringUtf8();
    }
  }

  /** The size of the stored body, in bytes. */
  public int bodySize() {
    return bodyField().size();
  }

  /** Many consumers need only the body, so this skips the other fields instead of decoding them. */
  private ByteString bodyField() {
    if (decoded != null) {
      return decoded.getBody();
    }
    try {
      CodedInputStream in = record.newCodedInput();
      int tag = in.readTag();
      while (tag != 0 && tag != BODY_TAG && in.skipField(tag)) {
        tag = in.readTag();
      }
      boolean isLast =
          tag == BODY_TAG && in.readRawVarint32() == record.size() - in.getTotalBytesRead();
      return isLast ? record.substring(in.getTotalBytesRead()) : message().getBody();
    } catch (IOException e) {
      // The decoder reports the error.
      return message().getBody();
    }
  }

  /** The size of the stored record with all its fields, in bytes. */
  public int recordSize() {
    return record.size();
  }

  /** The message as the protocol's type. */
  public Message message() {
    Message message = decoded;
    if (message == null) {
      try {
        message = SharedBytes.parse(Message.parser(), record);
      } catch (InvalidProtocolBufferException e) {
        throw new IllegalStateException(
            "topic %s queue %d offset %d: the %d stored bytes are not a valid message; another program wrote them"
                .formatted(topic, queue, offset, record.size()),
            e);
      }
      decoded = message;
    }
    return message;
  }

  @Override
  public String toString() {
    return topic + "/" + queue + "@" + offset;
  }
}
