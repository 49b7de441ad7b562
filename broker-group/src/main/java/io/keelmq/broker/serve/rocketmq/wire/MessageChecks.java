package io.keelmq.broker.serve.rocketmq.wire;

import static io.keelmq.broker.serve.rocketmq.wire.Statuses.failedCheck;
import static io.keelmq.common.MessageLimits.MAX_BODY_BYTES;
import static io.keelmq.common.MessageLimits.MAX_MESSAGE_GROUP_BYTES;
import static io.keelmq.common.MessageLimits.MAX_ORIGIN_BYTES;

import com.google.protobuf.Duration;
import com.google.protobuf.Timestamp;
import io.keelmq.broker.serve.rpc.RequestChecks;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.Names;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.common.Durations;
import io.keelmq.common.MessageLimits;
import io.keelmq.common.Sizes;
import io.keelmq.common.TimerProperties;
import io.keelmq.rocketmq.RouteShaper;
import io.keelmq.rocketmq.v2.Code;
import io.keelmq.rocketmq.v2.Message;
import io.keelmq.rocketmq.v2.MessageType;
import io.keelmq.rocketmq.v2.Status;
import io.keelmq.rocketmq.v2.SystemProperties;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Checks the limits of a sent message, and refuses it with the codes of RocketMQ's proxy.
 * Stateless.
 */
public final class MessageChecks {

  // The limits of RocketMQ's proxy, which are lower than those of its brokers and of ours.
  static final int MAX_PROPERTIES = 128;
  static final int MAX_PROPERTIES_BYTES = 16_384;

  static final long MAX_RECOVERY_SECONDS = 3_600;

  private static final Optional<Status> FINE = Optional.empty();

  private MessageChecks() {}

  public static Optional<Status> check(Message message, long nowMillis, long maxDelayMillis) {
    SystemProperties system = message.getSystemProperties();
    return messageId(system)
        .or(() -> body(message))
        .or(() -> tag(system))
        .or(() -> keys(system))
        .or(() -> properties(message))
        .or(() -> messageGroup(system))
        .or(() -> liteTopic(system))
        .or(() -> delivery(system, nowMillis, maxDelayMillis))
        .or(() -> timer(message, maxDelayMillis))
        .or(() -> recovery(system))
        .or(() -> priority(system));
  }

  private static Optional<Status> messageId(SystemProperties system) {
    int bytes = bytes(system.getMessageId());
    return system.getMessageId().isBlank() || bytes > Limits.MAX_MESSAGE_ID
        ? failedCheck(
            Code.ILLEGAL_MESSAGE_ID,
            "message_id has "
                + bytes
                + " bytes: expected 1 to "
                + Limits.MAX_MESSAGE_ID
                + ", not blank")
        : FINE;
  }

  private static Optional<Status> body(Message message) {
    int bytes = message.getBody().size();
    if (bytes == 0) {
      return failedCheck(Code.MESSAGE_BODY_EMPTY, "the body is empty: expected a byte or more");
    }
    return bytes > MAX_BODY_BYTES
        ? failedCheck(
            Code.MESSAGE_BODY_TOO_LARGE,
            "the body has "
                + Sizes.beyond(bytes, MAX_BODY_BYTES)
                + ": at most "
                + Sizes.text(MAX_BODY_BYTES))
        : FINE;
  }

  private static Optional<Status> tag(SystemProperties system) {
    String tag = system.getTag();
    if (tag.isEmpty()) {
      // Go's and Rust's SDKs send an empty tag for a message without one.
      return FINE;
    }
    return tag.isBlank() || tag.indexOf('|') >= 0 || hasControl(tag)
        ? failedCheck(
            Code.ILLEGAL_MESSAGE_TAG, "the tag is blank, or has a '|' or control character")
        : FINE;
  }

  private static Optional<Status> keys(SystemProperties system) {
    for (String key : keysOf(system)) {
      if (key.isBlank() || hasControl(key)) {
        return failedCheck(Code.ILLEGAL_MESSAGE_KEY, "a key is blank or has a control character");
      }
    }
    return FINE;
  }

  /** Without the empty keys that Go's and Rust's SDKs send if there is no key. */
  public static List<String> keysOf(SystemProperties system) {
    List<String> keys = system.getKeysList();
    return keys.contains("") ? keys.stream().filter(key -> !key.isEmpty()).toList() : keys;
  }

  private static Optional<Status> properties(Message message) {
    SystemProperties system = message.getSystemProperties();
    if (message.getUserPropertiesCount() > MAX_PROPERTIES) {
      return failedCheck(
          Code.MESSAGE_PROPERTIES_TOO_LARGE,
          message.getUserPropertiesCount()
              + " user properties, at most "
              + MAX_PROPERTIES
              + " are allowed");
    }
    long bytes = bytes(system.getTag());
    for (String key : system.getKeysList()) {
      bytes += bytes(key);
    }
    for (Map.Entry<String, String> property : message.getUserPropertiesMap().entrySet()) {
      String key = property.getKey();
      bytes += bytes(key) + bytes(property.getValue());
      if (key.isEmpty()
          || ReservedNames.isReserved(key)
          || hasControl(key)
          || hasControl(property.getValue())) {
        return failedCheck(
            Code.ILLEGAL_MESSAGE_PROPERTY_KEY,
            "property \""
                + RequestChecks.shown(key)
                + "\" is empty, reserved, or has a control character in name or value");
      }
    }
    if (bytes > MAX_PROPERTIES_BYTES) {
      return failedCheck(
          Code.MESSAGE_PROPERTIES_TOO_LARGE,
          "properties, tag and keys take "
              + bytes
              + " bytes, at most "
              + MAX_PROPERTIES_BYTES
              + " are allowed");
    }
    int metadataBytes = bytes(system.getBornHost()) + bytes(system.getTraceContext());
    return metadataBytes > MAX_ORIGIN_BYTES
        ? failedCheck(
            Code.MESSAGE_PROPERTIES_TOO_LARGE,
            "born_host and trace_context take "
                + metadataBytes
                + " bytes, at most "
                + MAX_ORIGIN_BYTES
                + " are allowed")
        : FINE;
  }

  private static Optional<Status> messageGroup(SystemProperties system) {
    if (!system.hasMessageGroup()) {
      return FINE;
    }
    String group = system.getMessageGroup();
    int bytes = bytes(group);
    return group.isBlank() || bytes > MAX_MESSAGE_GROUP_BYTES || hasControl(group)
        ? failedCheck(
            Code.ILLEGAL_MESSAGE_GROUP,
            "message_group has "
                + bytes
                + " bytes: expected 1 to "
                + MAX_MESSAGE_GROUP_BYTES
                + ", not blank, without control characters")
        : FINE;
  }

  private static Optional<Status> liteTopic(SystemProperties system) {
    if (!system.hasLiteTopic()) {
      return FINE;
    }
    if (!Names.isLiteName(system.getLiteTopic())) {
      return failedCheck(
          Code.ILLEGAL_LITE_TOPIC,
          "lite topic \"%s\": expected 1 to %d letters, digits, - and _"
              .formatted(
                  RequestChecks.shown(system.getLiteTopic()), MessageLimits.MAX_LITE_NAME_BYTES));
    }
    return system.hasMessageGroup()
            || system.hasDeliveryTimestamp()
            || system.hasPriority()
            || system.getMessageType() == MessageType.TRANSACTION
        ? failedCheck(
            Code.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE,
            "a message with a lite topic cannot have a message group, delay, priority or transaction")
        : FINE;
  }

  private static Optional<Status> delivery(
      SystemProperties system, long nowMillis, long maxDelayMillis) {
    if (!system.hasDeliveryTimestamp()) {
      return FINE;
    }
    Timestamp at = system.getDeliveryTimestamp();
    // Compares seconds first, because extreme times overflow in milliseconds.
    long aheadSeconds = at.getSeconds() - nowMillis / 1_000;
    boolean absurd = at.getSeconds() < 0 || at.getNanos() < 0 || at.getNanos() > 999_999_999;
    return absurd
            || aheadSeconds > maxDelayMillis / 1_000 + 1
            || Times.millis(at) - nowMillis > maxDelayMillis
        ? tooLate(Times.millis(at) - nowMillis, maxDelayMillis)
        : FINE;
  }

  private static Optional<Status> timer(Message message, long maxDelayMillis) {
    try {
      long delayMillis = TimerProperties.of(message.getUserPropertiesMap()).delayMillis();
      return delayMillis > maxDelayMillis ? tooLate(delayMillis, maxDelayMillis) : FINE;
    } catch (TimerProperties.Invalid invalid) {
      return failedCheck(
          invalid.code() == io.keelmq.v1.Code.ILLEGAL_DELIVERY_TIME
              ? Code.ILLEGAL_DELIVERY_TIME
              : Code.ILLEGAL_MESSAGE_PROPERTY_KEY,
          invalid.getMessage());
    }
  }

  private static Optional<Status> tooLate(long millis, long mostMillis) {
    var most = java.time.Duration.ofMillis(mostMillis);
    return failedCheck(
        Code.ILLEGAL_DELIVERY_TIME,
        "delivery in %s: at most %s, unless the brokers' setting delay.max is raised"
            .formatted(
                Durations.beyond(java.time.Duration.ofMillis(millis), most),
                Durations.exact(most)));
  }

  private static Optional<Status> recovery(SystemProperties system) {
    if (!system.hasOrphanedTransactionRecoveryDuration()) {
      return FINE;
    }
    Duration after = system.getOrphanedTransactionRecoveryDuration();
    return Times.isSound(after)
            && (after.getSeconds() < MAX_RECOVERY_SECONDS
                || (after.getSeconds() == MAX_RECOVERY_SECONDS && after.getNanos() == 0))
        ? FINE
        : failedCheck(
            Code.BAD_REQUEST,
            "orphaned_transaction_recovery_duration of "
                + Durations.exact(java.time.Duration.ofMillis(Times.millis(after)))
                + ": expected 0 to "
                + MAX_RECOVERY_SECONDS
                + " s");
  }

  private static Optional<Status> priority(SystemProperties system) {
    return system.getPriority() < 0
        ? failedCheck(Code.BAD_REQUEST, "priority " + system.getPriority() + ": expected 0 or more")
        : FINE;
  }

  /**
   * The type of a message according to its properties. Its own type field counts only for half
   * messages.
   */
  public static MessageType type(SystemProperties system) {
    if (system.getMessageType() == MessageType.TRANSACTION) {
      return MessageType.TRANSACTION;
    } else if (system.hasLiteTopic()) {
      return MessageType.LITE;
    } else if (system.hasDeliveryTimestamp()) {
      return MessageType.DELAY;
    } else if (system.hasMessageGroup()) {
      return MessageType.FIFO;
    }
    return system.hasPriority() ? MessageType.PRIORITY : MessageType.NORMAL;
  }

  /** The message types that a topic accepts. */
  public static List<MessageType> types(TopicType type) {
    return switch (type) {
      case NORMAL -> List.of(MessageType.NORMAL);
      case FIFO -> List.of(MessageType.FIFO);
      case DELAY -> List.of(MessageType.DELAY);
      case TRANSACTION -> List.of(MessageType.TRANSACTION);
      case PRIORITY -> List.of(MessageType.PRIORITY);
      case LITE -> List.of(MessageType.LITE);
      case MIXED -> RouteShaper.MIXED;
    };
  }

  private static int bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length;
  }

  private static boolean hasControl(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (Character.isISOControl(text.charAt(i))) {
        return true;
      }
    }
    return false;
  }
}
