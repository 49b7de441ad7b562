package io.keelmq.client.publish;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.v1.Message;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;

/** Serializes messages, each after its length, as they are sent, stored and read. Stateless. */
final class Records {

  private static final byte ID =
      Message.MESSAGE_ID_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
  private static final byte BORN_TIME =
      Message.BORN_TIME_MILLIS_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT;
  private static final byte BODY =
      Message.BODY_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

  private Records() {}

  /** Writes the same bytes as the generated code, without a dozen objects for each message. */
  static byte[] encode(OutgoingMessage from, String id, long bornTimeMillis) {
    ByteBuffer body = from.body();
    int bodyBytes = body.remaining();
    byte[] head =
        isPlain(from) && bornTimeMillis != 0
            ? plainHead(id, bornTimeMillis)
            : head(from, id, bornTimeMillis);
    int size = head.length + (bodyBytes == 0 ? 0 : 1 + sizeOf(bodyBytes) + bodyBytes);
    byte[] record = new byte[sizeOf(size) + size];
    int at = putVarint(record, 0, size);
    System.arraycopy(head, 0, record, at, head.length);
    if (bodyBytes > 0) {
      record[at + head.length] = BODY;
      body.get(record, putVarint(record, at + head.length + 1, bodyBytes), bodyBytes);
    }
    return record;
  }

  private static boolean isPlain(OutgoingMessage message) {
    return message.tag().isEmpty()
        && message.messageGroup().isEmpty()
        && message.traceContext().isEmpty()
        && !message.isGzip()
        && message.flag() == 0
        && message.bornHost().isEmpty()
        && message.dueTime().isEmpty()
        && message.priority() == 0
        && message.keys().isEmpty()
        && message.properties().isEmpty();
  }

  private static byte[] plainHead(String id, long bornTimeMillis) {
    byte[] text = id.getBytes(StandardCharsets.UTF_8);
    byte[] head = new byte[1 + sizeOf(text.length) + text.length + 1 + sizeOf(bornTimeMillis)];
    head[0] = ID;
    int at = putVarint(head, 1, text.length);
    System.arraycopy(text, 0, head, at, text.length);
    head[at + text.length] = BORN_TIME;
    putVarint(head, at + text.length + 1, bornTimeMillis);
    return head;
  }

  /** All fields but the body, which has the highest number. */
  private static byte[] head(OutgoingMessage from, String id, long bornTimeMillis) {
    Message.Builder head =
        Message.newBuilder()
            .setMessageId(id)
            .setTag(from.tag())
            .setBornTimeMillis(bornTimeMillis)
            .setMessageGroup(from.messageGroup())
            .setTraceContext(from.traceContext())
            .setGzip(from.isGzip())
            .setFlag(from.flag())
            .setBornHost(from.bornHost())
            .setDueMillis(from.dueTime().map(Instant::toEpochMilli).orElse(0L))
            .setPriority(from.priority());
    if (!from.keys().isEmpty()) {
      head.addAllKeys(from.keys());
    }
    if (!from.properties().isEmpty()) {
      head.putAllProperties(from.properties());
    }
    return head.build().toByteArray();
  }

  static int sizeOf(long value) {
    return CodedOutputStream.computeUInt64SizeNoTag(value);
  }

  /** Returns the position after the number. */
  static int putVarint(byte[] target, int from, long value) {
    int at = from;
    long rest = value;
    while ((rest & ~0x7fL) != 0) {
      target[at++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    target[at] = (byte) rest;
    return at + 1;
  }
}
