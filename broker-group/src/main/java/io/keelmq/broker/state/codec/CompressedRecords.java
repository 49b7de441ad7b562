package io.keelmq.broker.state.codec;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.keelmq.v1.CompressedBody;
import io.keelmq.v1.Message;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Records whose bodies are stored as their producers compressed them. Stateless.
 *
 * <pre>
 * record = 0 · method (varint) · 0 · bytes of the plain body (varint) · Message with the compressed body
 * </pre>
 *
 * <p>Protobuf has no field 0. So no client can send such a record, no parser takes it for a
 * message, and one run can have both kinds. Code that steps over fields sees two numbers.
 */
public final class CompressedRecords {

  private static final int MARK = 0;
  private static final int BODY_TAG =
      Message.BODY_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

  private CompressedRecords() {}

  /**
   * The record to store, without its length.
   *
   * @param message serialized by this broker, with its plain body
   * @param body accepted by {@link CompressedBodies#canRestore}
   * @return {@code message} itself unless the compressed record is smaller
   */
  public static byte[] smallest(byte[] message, CompressedBody body) {
    try {
      Parts plain = Parts.of(ByteBuffer.wrap(message));
      int bytes =
          2
              + CodedOutputStream.computeUInt32SizeNoTag(body.getMethodValue())
              + CodedOutputStream.computeUInt32SizeNoTag(plain.body().remaining())
              + plain.bytesWith(body.getData().size());
      // A broker of a later version may forward a method that this one does not know.
      if (bytes >= message.length || body.getMethod() == CompressedBody.Method.UNRECOGNIZED) {
        return message;
      }
      var out = ByteBuffer.allocate(bytes);
      putVarint(out.put((byte) MARK), body.getMethodValue());
      putVarint(out.put((byte) MARK), plain.body().remaining());
      putVarint(out.put(plain.before()), body.getData().size());
      body.getData().copyTo(out);
      return out.put(plain.after()).array();
    } catch (IOException e) {
      throw new IllegalArgumentException("expected a serialized message", e);
    }
  }

  /**
   * Restores the records of a run, byte for byte as if they were stored plain.
   *
   * @param stored records from byte 0 on, each after its length
   * @param plainBytes the size of the result
   */
  public static ByteBuffer inflate(ByteBuffer stored, int plainBytes) {
    var out = ByteBuffer.allocate(plainBytes);
    CodedInputStream in = CodedInputStream.newInstance(stored);
    try {
      while (!in.isAtEnd()) {
        ByteBuffer record = nextSlice(in, stored);
        if (record.hasRemaining() && record.get(0) == MARK) {
          inflateRecord(record, out);
        } else {
          putVarint(out, record.remaining());
          out.put(record);
        }
      }
    } catch (IOException e) {
      throw new IllegalStateException("a stored body cannot be inflated: " + e.getMessage(), e);
    }
    if (out.hasRemaining()) {
      throw new IllegalStateException(
          "a run inflates to " + out.position() + " bytes, expected " + plainBytes);
    }
    return out.flip();
  }

  private static void inflateRecord(ByteBuffer record, ByteBuffer out) throws IOException {
    CodedInputStream in = CodedInputStream.newInstance(record);
    var method = CompressedBody.Method.forNumber(markedNumber(in));
    int bodyBytes = markedNumber(in);
    Parts stored = Parts.of(rest(in, record));
    putVarint(out, stored.bytesWith(bodyBytes));
    putVarint(out.put(stored.before()), bodyBytes);
    CompressedBodies.inflate(method, stored.body(), out.slice(out.position(), bodyBytes));
    out.position(out.position() + bodyBytes).put(stored.after());
  }

  private static int markedNumber(CodedInputStream in) throws IOException {
    in.skipRawBytes(1);
    return in.readRawVarint32();
  }

  /**
   * A serialized message around the length of its body.
   *
   * @param before ends with the tag of the body. An empty body has none
   */
  private record Parts(ByteBuffer before, ByteBuffer body, ByteBuffer after) {

    static Parts of(ByteBuffer message) throws IOException {
      CodedInputStream in = CodedInputStream.newInstance(message);
      while (!in.isAtEnd()) {
        int tag = in.readTag();
        if (tag == BODY_TAG) {
          return new Parts(
              message.slice(0, in.getTotalBytesRead()), nextSlice(in, message), rest(in, message));
        }
        in.skipField(tag);
      }
      return new Parts(message, rest(in, message), rest(in, message));
    }

    int bytesWith(int bodyBytes) {
      return before.limit()
          + CodedOutputStream.computeUInt32SizeNoTag(bodyBytes)
          + bodyBytes
          + after.limit();
    }
  }

  private static ByteBuffer nextSlice(CodedInputStream in, ByteBuffer source) throws IOException {
    int length = in.readRawVarint32();
    in.skipRawBytes(length);
    return source.slice(in.getTotalBytesRead() - length, length);
  }

  private static ByteBuffer rest(CodedInputStream in, ByteBuffer source) {
    return source.slice(in.getTotalBytesRead(), source.limit() - in.getTotalBytesRead());
  }

  private static void putVarint(ByteBuffer out, int value) throws IOException {
    CodedOutputStream coded = CodedOutputStream.newInstance(out);
    coded.writeUInt32NoTag(value);
    coded.flush();
  }
}
