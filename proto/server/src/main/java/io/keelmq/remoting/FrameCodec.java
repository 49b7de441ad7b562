package io.keelmq.remoting;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.keelmq.remoting.Frame.Encoding;
import io.keelmq.remoting.Frame.Kind;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;

/**
 * Frames as bytes. Malformed input throws a {@link RemotingException}. Stateless.
 *
 * <p>A frame is big-endian: the length of the rest in 4 bytes, the encoding of the header in 1, the
 * length of the header in 3, the header, and the body.
 */
public final class FrameCodec {

  public static final int PREFIX_BYTES = 8;

  /** The most that clients accept, with the prefix. */
  public static final int MAX_FRAME_BYTES = 16 << 20;

  /** Holds the properties of a message, also if JSON needs an escape for each of their bytes. */
  public static final int MAX_HEADER_BYTES = 256 << 10;

  public static final int MAX_FIELDS = 128;

  /** RocketMQ's number for 4.9.8. Clients use some features only with a server that is recent. */
  public static final int SERVER_VERSION = 409;

  private static final int RESPONSE_FLAG = 1;
  private static final int ONEWAY_FLAG = 2;

  /** What the first {@link #PREFIX_BYTES} of a frame announce. The limits are not checked yet. */
  public record Prefix(Encoding encoding, int headerBytes, int bodyBytes) {

    public static Prefix of(long bytes) {
      int length = (int) (bytes >> 32);
      int encoding = (int) (bytes >> 24) & 0xff;
      int headerBytes = (int) bytes & 0xff_ffff;
      if (encoding > 1) {
        throw malformed("expected the encoding 0 or 1, found " + encoding);
      }
      if (length < Integer.BYTES + headerBytes) {
        throw malformed("a frame of " + length + " bytes has no header of " + headerBytes);
      }
      return new Prefix(
          encoding == 0 ? Encoding.JSON : Encoding.BINARY,
          headerBytes,
          length - Integer.BYTES - headerBytes);
    }

    public long frameBytes() {
      return (long) PREFIX_BYTES + headerBytes + bodyBytes;
    }
  }

  private FrameCodec() {}

  public static ByteString encode(Frame frame) {
    return UnsafeByteOperations.unsafeWrap(encodeHead(frame)).concat(frame.body());
  }

  /** Everything before the body. */
  public static byte[] encodeHead(Frame frame) {
    boolean json = frame.encoding() == Encoding.JSON;
    byte[] header = json ? JsonHeader.encode(frame) : BinaryHeader.encode(frame);
    return ByteBuffer.allocate(PREFIX_BYTES + header.length)
        .putInt(Integer.BYTES + header.length + frame.body().size())
        .putInt((json ? 0 : 1 << 24) | header.length)
        .put(header)
        .array();
  }

  /** Decodes exactly one frame. */
  public static Frame decode(ByteString bytes) {
    if (bytes.size() < PREFIX_BYTES) {
      throw malformed("expected at least " + PREFIX_BYTES + " bytes, found " + bytes.size());
    }
    Prefix prefix = Prefix.of(bytes.substring(0, PREFIX_BYTES).asReadOnlyByteBuffer().getLong());
    if (prefix.frameBytes() != bytes.size()) {
      throw malformed("expected " + prefix.frameBytes() + " bytes, found " + bytes.size());
    }
    int bodyFrom = PREFIX_BYTES + prefix.headerBytes();
    return decode(
        prefix.encoding(),
        bytes.substring(PREFIX_BYTES, bodyFrom).toByteArray(),
        bytes.substring(bodyFrom));
  }

  public static Frame decode(Encoding encoding, byte[] header, ByteString body) {
    return encoding == Encoding.JSON
        ? JsonHeader.decode(header, body)
        : BinaryHeader.decode(header, body);
  }

  /**
   * Finds the kind and the number of a frame that cannot be decoded, so that it can be refused.
   *
   * @param header all of it, or its beginning and its end
   * @return a frame without other content; empty if the number is not there
   */
  public static Optional<Frame> identify(Encoding encoding, byte[] header) {
    return encoding == Encoding.JSON ? JsonHeader.identify(header) : BinaryHeader.identify(header);
  }

  static Frame bare(Encoding encoding, int flag, int number) {
    return new Frame(encoding, kind(flag), 0, "", 0, number, "", Map.of(), ByteString.EMPTY);
  }

  static int flag(Kind kind) {
    return switch (kind) {
      case REQUEST -> 0;
      case ONEWAY -> ONEWAY_FLAG;
      case RESPONSE -> RESPONSE_FLAG;
    };
  }

  static Kind kind(int flag) {
    if ((flag & RESPONSE_FLAG) != 0) {
      return Kind.RESPONSE;
    }
    return (flag & ONEWAY_FLAG) != 0 ? Kind.ONEWAY : Kind.REQUEST;
  }

  static RemotingException malformed(String why) {
    return new RemotingException(ResponseCode.SYSTEM_ERROR, "malformed frame: " + why);
  }
}
