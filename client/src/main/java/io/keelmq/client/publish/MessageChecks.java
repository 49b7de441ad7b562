package io.keelmq.client.publish;

import static io.keelmq.common.MessageLimits.MAX_BODY_BYTES;
import static io.keelmq.common.MessageLimits.MAX_LITE_NAME_BYTES;
import static io.keelmq.common.MessageLimits.MAX_MESSAGE_ID_BYTES;
import static io.keelmq.common.MessageLimits.MAX_ORIGIN_BYTES;
import static io.keelmq.common.MessageLimits.MAX_PROPERTIES_BYTES;

import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.RequestRejected;
import io.keelmq.common.MessageLimits;
import io.keelmq.common.TimerProperties;
import io.keelmq.v1.Code;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * Checks the broker's limits before the producer accepts a message, so that an invalid message does
 * not fail its whole batch.
 */
final class MessageChecks {

  private MessageChecks() {}

  /** Checks everything except the topic. */
  static void check(OutgoingMessage message, boolean half) {
    if (half && (message.delay().isPresent() || message.deliverAt().isPresent())) {
      throw new RequestRejected(
          Code.INVALID_ARGUMENT,
          "a half message cannot have a delivery time: use delayAfterCommit");
    }
    if (!half && message.firstCheck().isPresent()) {
      throw new RequestRejected(
          Code.INVALID_ARGUMENT, "firstCheck applies only to half messages: use sendHalf");
    }
    int body = message.body().remaining();
    if (body > MAX_BODY_BYTES) {
      throw new RequestRejected(
          Code.MESSAGE_BODY_TOO_LARGE,
          "body of %,d bytes: expected at most %,d; split it, or send a reference"
              .formatted(body, MAX_BODY_BYTES));
    }
    if (utf8(message.messageId()) > MAX_MESSAGE_ID_BYTES) {
      throw new RequestRejected(
          Code.ILLEGAL_MESSAGE_ID,
          "message id of %d bytes: expected at most %d"
              .formatted(utf8(message.messageId()), MAX_MESSAGE_ID_BYTES));
    }
    if (utf8(message.messageGroup()) > MAX_LITE_NAME_BYTES) {
      throw new RequestRejected(
          Code.ILLEGAL_MESSAGE_GROUP,
          "message group of %d bytes: expected at most %d"
              .formatted(utf8(message.messageGroup()), MAX_LITE_NAME_BYTES));
    }
    int originBytes = utf8(message.traceContext()) + utf8(message.bornHost());
    if (originBytes > MAX_ORIGIN_BYTES) {
      throw new RequestRejected(
          Code.MESSAGE_PROPERTIES_TOO_LARGE,
          "born host and trace context of %,d bytes: expected at most %,d"
              .formatted(originBytes, MAX_ORIGIN_BYTES));
    }
    checkTag(message.tag());
    checkKeys(message);
    checkProperties(message);
  }

  static TimerProperties timer(OutgoingMessage message) {
    try {
      return TimerProperties.of(message.properties());
    } catch (TimerProperties.Invalid invalid) {
      throw new RequestRejected(invalid.code(), invalid.getMessage());
    }
  }

  private static void checkTag(String tag) {
    if (tag.isEmpty()) {
      return;
    }
    if (tag.isBlank() || tag.indexOf(MessageLimits.AFTER_VALUE) >= 0) {
      throw new RequestRejected(
          Code.ILLEGAL_MESSAGE_TAG,
          "tag \"" + tag + "\": expected a word without the character U+0002");
    }
  }

  private static void checkKeys(OutgoingMessage message) {

    for (String key : message.keys()) {
      if (key.isBlank()) {
        throw new RequestRejected(Code.ILLEGAL_MESSAGE_KEY, "a key is blank");
      }
    }
  }

  private static void checkProperties(OutgoingMessage message) {
    Map<String, String> properties = message.properties();

    long bytes = utf8(message.tag());
    for (String key : message.keys()) {
      bytes += utf8(key);
    }
    for (Map.Entry<String, String> property : properties.entrySet()) {
      if (property.getKey().isBlank()) {
        throw new RequestRejected(
            Code.ILLEGAL_MESSAGE_PROPERTY_KEY, "the name of a property is blank");
      }
      bytes += utf8(property.getKey()) + utf8(property.getValue());
    }
    if (bytes > MAX_PROPERTIES_BYTES) {
      throw new RequestRejected(
          Code.MESSAGE_PROPERTIES_TOO_LARGE,
          "keys, tag and properties of %,d bytes: expected at most %,d together"
              .formatted(bytes, MAX_PROPERTIES_BYTES));
    }
  }

  private static int utf8(String text) {
    return text.isEmpty() ? 0 : text.getBytes(StandardCharsets.UTF_8).length;
  }
}
