package io.keelmq.broker.serve.rpc;

import static io.keelmq.common.MessageLimits.AFTER_NAME;
import static io.keelmq.common.MessageLimits.AFTER_VALUE;
import static io.keelmq.common.MessageLimits.MAX_BODY_BYTES;
import static io.keelmq.common.MessageLimits.MAX_LITE_NAME_BYTES;
import static io.keelmq.common.MessageLimits.MAX_MESSAGE_ID_BYTES;
import static io.keelmq.common.MessageLimits.MAX_ORIGIN_BYTES;
import static io.keelmq.common.MessageLimits.MAX_PROPERTIES_BYTES;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.keelmq.common.Sizes;
import io.keelmq.v1.Code;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * Validates delimited {@link io.keelmq.v1.Message}s without creating objects and without reading
 * the bodies: it runs on the event loop for every published message.
 *
 * <p>Accepts what a protobuf parser accepts, except the group wire types, which current code
 * generators do not write. Owned by one thread.
 */
public final class RecordScan {

  private static final int VARINT = 0;
  private static final int FIXED64 = 1;
  private static final int LENGTH = 2;
  private static final int FIXED32 = 5;

  /** Ends a scan and describes what is wrong with a message. Never leaves this class. */
  private static final class Wrong extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private final Code code;

    Wrong(Code code, String message) {
      super(message, null, false, false);
      this.code = code;
    }
  }

  private final byte[] bytes;
  private final int end;
  private int at;
  private int messages;

  // These three belong to the current message.
  private int propertiesBytes;
  private int messageIdBytes;
  private int metadataBytes;

  private RecordScan(byte[] bytes, int from, int end) {
    this.bytes = bytes;
    this.at = from;
    this.end = end;
  }

  /**
   * Validates the records of a run.
   *
   * @param count the number of messages that the run claims to have
   * @return the first error
   */
  static Optional<RpcError> check(ByteString records, int count) {
    RecordScan scan = Array.of(records);
    try {
      scan.records(count);
      return Optional.empty();
    } catch (Wrong wrong) {
      return Optional.of(
          new RpcError(
              wrong.code, "message " + scan.messages + " of the run: " + wrong.getMessage()));
    }
  }

  /** Validates one serialized message, which must have an id. */
  static Optional<RpcError> checkMessage(byte[] message) {
    var scan = new RecordScan(message, 0, message.length);
    try {
      scan.message(message.length);
      if (scan.messageIdBytes == 0) {
        throw new Wrong(Code.ILLEGAL_MESSAGE_ID, "expected a message_id, found none");
      }
      return Optional.empty();
    } catch (Wrong wrong) {
      return Optional.of(new RpcError(wrong.code, wrong.getMessage()));
    }
  }

  private void records(int count) {
    while (at < end) {
      if (messages == count) {
        throw new Wrong(
            Code.MESSAGE_CORRUPTED,
            "expected " + count + " messages, found " + (end - at) + " more bytes after them");
      }
      message(length(end));
      messages++;
    }
    if (messages != count) {
      throw new Wrong(Code.MESSAGE_CORRUPTED, "expected " + count + " messages, found " + messages);
    }
  }

  private void message(int length) {
    int end = at + length;

    propertiesBytes = 0;
    messageIdBytes = 0;
    metadataBytes = 0;
    while (at < end) {
      int tag = tag(end);
      switch (tag) {
        case 1 << 3 | LENGTH -> messageId(length(end));
        case 2 << 3 | LENGTH -> key(length(end));
        case 3 << 3 | LENGTH -> tagWord(length(end));
        case 4 << 3 | LENGTH -> property(length(end));
        case 6 << 3 | LENGTH -> messageGroup(length(end));
        case 7 << 3 | VARINT -> priority(end);
        case 8 << 3 | LENGTH -> countMetadata(length(end), "born_host");
        case 9 << 3 | LENGTH -> countMetadata(length(end), "trace_context");
        case 14 << 3 | LENGTH -> countMetadata(length(end), "producer_group");
        case 15 << 3 | LENGTH -> body(length(end));
        default -> skip(tag, end);
      }
    }
    if (propertiesBytes > MAX_PROPERTIES_BYTES) {
      throw new Wrong(
          Code.MESSAGE_PROPERTIES_TOO_LARGE,
          "tag, keys and properties take "
              + propertiesBytes
              + " bytes, at most "
              + MAX_PROPERTIES_BYTES
              + " are allowed");
    }
  }

  private void messageId(int length) {
    messageIdBytes = length;
    if (length > MAX_MESSAGE_ID_BYTES) {
      throw new Wrong(
          Code.ILLEGAL_MESSAGE_ID,
          "message_id has " + length + " bytes, at most " + MAX_MESSAGE_ID_BYTES + " are allowed");
    }
    text(length, "message_id");
    at += length;
  }

  private void key(int length) {
    propertiesBytes += length;
    word(text(length, "key"), length, Code.ILLEGAL_MESSAGE_KEY, "key");
    at += length;
  }

  private void tagWord(int length) {
    propertiesBytes += length;
    boolean ascii = text(length, "tag");
    if (length > 0) {
      word(ascii, length, Code.ILLEGAL_MESSAGE_TAG, "tag");
    }
    at += length;
  }

  private void messageGroup(int length) {
    if (length > MAX_LITE_NAME_BYTES) {
      throw new Wrong(
          Code.ILLEGAL_MESSAGE_GROUP,
          "message_group has "
              + length
              + " bytes, at most "
              + MAX_LITE_NAME_BYTES
              + " are allowed");
    }
    boolean ascii = text(length, "message_group");
    if (length > 0) {
      word(ascii, length, Code.ILLEGAL_MESSAGE_GROUP, "message_group");
      if (hasControls(ascii, length)) {
        throw new Wrong(
            Code.ILLEGAL_MESSAGE_GROUP, "the message_group contains a control character");
      }
    }
    at += length;
  }

  private void priority(int end) {
    // A parser reads 32 bits of it and drops the rest.
    int priority = (int) varint(end);
    if (priority < 0) {
      throw new Wrong(
          Code.INVALID_ARGUMENT, "priority " + priority + " is negative: expected 0 or more");
    }
  }

  private void countMetadata(int length, String name) {
    metadataBytes += length;
    if (metadataBytes > MAX_ORIGIN_BYTES) {
      throw new Wrong(
          Code.MESSAGE_PROPERTIES_TOO_LARGE,
          "born_host and trace_context take "
              + metadataBytes
              + " bytes, at most "
              + MAX_ORIGIN_BYTES
              + " are allowed");
    }
    text(length, name);
    at += length;
  }

  private void property(int length) {

    int end = at + length;
    boolean named = false;
    while (at < end) {
      int tag = tag(end);
      if (tag == (1 << 3 | LENGTH)) {
        int key = length(end);
        named = key > 0;
        propertiesBytes += key;
        propertyText(key);
        without(AFTER_NAME, key, Code.ILLEGAL_MESSAGE_PROPERTY_KEY, "name of a property");
        at += key;
      } else if (tag == (2 << 3 | LENGTH)) {
        int value = length(end);
        propertiesBytes += value;
        propertyText(value);
        at += value;
      } else {
        skip(tag, end);
      }
    }
    if (!named) {
      throw new Wrong(Code.ILLEGAL_MESSAGE_PROPERTY_KEY, "a property has an empty name");
    }
  }

  private void propertyText(int length) {
    text(length, "property");
    without(AFTER_VALUE, length, Code.ILLEGAL_MESSAGE_PROPERTY_KEY, "property");
  }

  private void body(int length) {
    if (length > MAX_BODY_BYTES) {
      throw new Wrong(
          Code.MESSAGE_BODY_TOO_LARGE,
          "the body has "
              + Sizes.beyond(length, MAX_BODY_BYTES)
              + ": at most "
              + Sizes.text(MAX_BODY_BYTES));
    }
    at += length;
  }

  /** Requires a text that is not blank and that Remoting clients can read. */
  private void word(boolean ascii, int length, Code code, String name) {
    without(AFTER_VALUE, length, code, name);
    boolean blank = true;
    if (ascii) {
      for (int i = at; blank && i < at + length; i++) {
        blank = Character.isWhitespace(bytes[i]);
      }
    } else {
      blank = string(length).isBlank();
    }
    if (blank) {
      throw new Wrong(code, "the " + name + " is blank");
    }
  }

  private void without(char separator, int length, Code code, String name) {
    boolean found = false;
    for (int i = at; i < at + length; i++) {
      found |= bytes[i] == separator;
    }
    if (found) {
      throw new Wrong(
          code,
          "the %s contains U+%04X, which Remoting clients read as a separator"
              .formatted(name, (int) separator));
    }
  }

  // No branches in the loop, which runs over the message group of every message.
  @SuppressWarnings("ShortCircuitBoolean")
  private boolean hasControls(boolean ascii, int length) {
    if (!ascii) {
      return string(length).chars().anyMatch(Character::isISOControl);
    }
    boolean found = false;
    for (int i = at; i < at + length; i++) {
      byte b = bytes[i];
      found |= b < 0x20 | b == 0x7f;
    }
    return found;
  }

  /** Returns whether the next bytes are all ASCII. Rejects what is not UTF-8. */
  private boolean text(int length, String name) {
    byte any = 0;
    for (int i = at; i < at + length; i++) {
      any |= bytes[i];
    }
    if (any >= 0) {
      return true;
    }
    if (!next(length).isValidUtf8()) {
      throw new Wrong(Code.MESSAGE_CORRUPTED, "the " + name + " is not UTF-8");
    }
    return false;
  }

  private String string(int length) {
    return next(length).toString(StandardCharsets.UTF_8);
  }

  private ByteString next(int length) {
    return UnsafeByteOperations.unsafeWrap(bytes, at, length);
  }

  private void skip(int tag, int end) {
    switch (tag & 7) {
      case VARINT -> varint(end);
      case FIXED64 -> forward(8, end);
      case FIXED32 -> forward(4, end);
      // length() also moves the position past the length field, so it must be evaluated on its own.
      case LENGTH -> {
        int length = length(end);
        at += length;
      }
      default ->
          throw new Wrong(
              Code.MESSAGE_CORRUPTED, "byte " + at + ": wire type " + (tag & 7) + " is not known");
    }
  }

  private void forward(int count, int end) {
    if (count > end - at) {
      throw cutOff();
    }
    at += count;
  }

  private int tag(int end) {
    long tag = varint(end);
    // A parser reads a tag as 32 bits and drops the rest.
    int tag32 = (int) tag;
    if (tag32 >>> 3 == 0) {
      throw new Wrong(Code.MESSAGE_CORRUPTED, "byte " + at + ": field number 0");
    }
    return tag32;
  }

  /** Reads a length that must lie within {@code end}. */
  private int length(int end) {
    long length = varint(end);
    if (length < 0 || length > end - at) {
      throw cutOff();
    }
    return (int) length;
  }

  private long varint(int end) {
    if (at < end) {
      byte first = bytes[at];
      if (first >= 0) {
        at++;
        return first;
      }
    }
    long value = 0;
    for (int shift = 0; shift < 70; shift += 7) {
      if (at >= end) {
        throw cutOff();
      }
      byte b = bytes[at++];
      value |= (long) (b & 0x7f) << shift;
      if (b >= 0) {
        return value;
      }
    }
    throw new Wrong(Code.MESSAGE_CORRUPTED, "byte " + at + ": a number of more than 10 bytes");
  }

  private Wrong cutOff() {
    return new Wrong(
        Code.MESSAGE_CORRUPTED, "byte " + at + ": the message ends in the middle of a field");
  }

  /**
   * Finds the array inside a ByteString. Reading byte by byte through the ByteString, or through a
   * read-only buffer, costs several times as much.
   */
  private static final class Array extends ByteOutput {
    private Optional<RecordScan> scan = Optional.empty();
    private boolean inPieces;

    static RecordScan of(ByteString records) {
      var array = new Array();
      try {
        UnsafeByteOperations.unsafeWriteTo(records, array);
      } catch (IOException e) {
        throw new IllegalStateException("an output in memory failed", e);
      }
      if (array.inPieces || array.scan.isEmpty()) {
        byte[] copy = records.toByteArray();
        return new RecordScan(copy, 0, copy.length);
      }
      return array.scan.get();
    }

    @Override
    public void writeLazy(byte[] value, int offset, int length) {
      inPieces |= scan.isPresent();
      scan = Optional.of(new RecordScan(value, offset, offset + length));
    }

    @Override
    public void writeLazy(ByteBuffer value) {
      inPieces = true;
    }

    @Override
    public void write(byte value) {
      inPieces = true;
    }

    @Override
    public void write(byte[] value, int offset, int length) {
      inPieces = true;
    }

    @Override
    public void write(ByteBuffer value) {
      inPieces = true;
    }
  }
}
