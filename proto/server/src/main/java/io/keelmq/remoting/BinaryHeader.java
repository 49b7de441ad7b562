package io.keelmq.remoting;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.keelmq.remoting.Frame.Encoding;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The header in the encoding that RocketMQ names after itself. Stateless.
 *
 * <p>With their sizes in bytes: code 2, language 1, version 2, number 4, flag 4, remark 4 + n, and
 * fields 4 + n. Each field has a name of 2 + n and a value of 4 + n. Texts are UTF-8.
 */
final class BinaryHeader {

  private static final int NUMBER_AT = 5;
  private static final int FLAG_AT = 9;
  private static final int REMARK_AT = 13;

  private static final String OTHER = "OTHER";

  /** By their numbers. */
  private static final List<String> LANGUAGES =
      List.of(
          "JAVA", "CPP", "DOTNET", "PYTHON", "DELPHI", "ERLANG", "RUBY", OTHER, "HTTP", "GO", "PHP",
          "OMS", "RUST", "NODE_JS");

  private BinaryHeader() {}

  static byte[] encode(Frame frame) {
    var texts = new ArrayList<byte[]>(2 * frame.fields().size());
    int fieldBytes = 0;
    for (Map.Entry<String, String> field : frame.fields().entrySet()) {
      byte[] name = field.getKey().getBytes(UTF_8);
      byte[] value = field.getValue().getBytes(UTF_8);
      texts.add(name);
      texts.add(value);
      fieldBytes += Short.BYTES + name.length + Integer.BYTES + value.length;
    }
    byte[] remark = frame.remark().getBytes(UTF_8);
    int language = LANGUAGES.indexOf(frame.language());
    ByteBuffer out =
        ByteBuffer.allocate(REMARK_AT + 2 * Integer.BYTES + remark.length + fieldBytes)
            .putShort((short) frame.code())
            .put((byte) (language < 0 ? LANGUAGES.indexOf(OTHER) : language))
            .putShort((short) frame.version())
            .putInt(frame.number())
            .putInt(FrameCodec.flag(frame.kind()))
            .putInt(remark.length)
            .put(remark)
            .putInt(fieldBytes);
    for (int i = 0; i < texts.size(); i += 2) {
      out.putShort((short) texts.get(i).length).put(texts.get(i));
      out.putInt(texts.get(i + 1).length).put(texts.get(i + 1));
    }
    return out.array();
  }

  static Frame decode(byte[] header, ByteString body) {
    ByteBuffer in = ByteBuffer.wrap(header);
    try {
      int code = in.getShort();
      int language = in.get() & 0xff;
      int version = in.getShort();
      int number = in.getInt();
      int flag = in.getInt();
      String remark = text(in, in.getInt());
      return new Frame(
          Encoding.BINARY,
          FrameCodec.kind(flag),
          code,
          language < LANGUAGES.size() ? LANGUAGES.get(language) : OTHER,
          version,
          number,
          remark,
          fields(in),
          body);
    } catch (BufferUnderflowException e) {
      throw FrameCodec.malformed("the header ends early, after " + header.length + " bytes");
    }
  }

  static Optional<Frame> identify(byte[] header) {
    if (header.length < REMARK_AT) {
      return Optional.empty();
    }
    ByteBuffer in = ByteBuffer.wrap(header);
    return Optional.of(FrameCodec.bare(Encoding.BINARY, in.getInt(FLAG_AT), in.getInt(NUMBER_AT)));
  }

  private static Map<String, String> fields(ByteBuffer in) {
    int bytes = checked(in, in.getInt());
    in.limit(in.position() + bytes);
    var fields = new Fields();
    while (in.hasRemaining()) {
      fields.add(text(in, in.getShort()), text(in, in.getInt()));
    }
    return fields;
  }

  private static String text(ByteBuffer in, int bytes) {
    int from = in.arrayOffset() + in.position();
    String text = RecentTexts.decode(in.array(), from, from + checked(in, bytes));
    in.position(in.position() + bytes);
    return text;
  }

  private static int checked(ByteBuffer in, int bytes) {
    if (bytes < 0 || bytes > in.remaining()) {
      throw FrameCodec.malformed(
          "expected a length of at most " + in.remaining() + " in the header, found " + bytes);
    }
    return bytes;
  }
}
