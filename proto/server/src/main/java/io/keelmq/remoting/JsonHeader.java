package io.keelmq.remoting;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.keelmq.remoting.Frame.Encoding;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The header as JSON, which Java's client uses by default. Stateless. */
final class JsonHeader {

  private static final Pattern NUMBER = Pattern.compile("\"opaque\": ?(-?\\d{1,10})\\D");
  private static final Pattern FLAG = Pattern.compile("\"flag\": ?(\\d)\\D");

  private JsonHeader() {}

  static byte[] encode(Frame frame) {
    var out = new StringBuilder(256).append("{\"code\":").append(frame.code());
    RemotingJson.write(out.append(",\"extFields\":"), frame.fields());
    out.append(",\"flag\":").append(FrameCodec.flag(frame.kind()));
    RemotingJson.write(out.append(",\"language\":"), frame.language());
    out.append(",\"opaque\":").append(frame.number());
    if (!frame.remark().isEmpty()) {
      RemotingJson.write(out.append(",\"remark\":"), frame.remark());
    }
    out.append(",\"serializeTypeCurrentRPC\":\"JSON\",\"version\":").append(frame.version());
    return out.append('}').toString().getBytes(UTF_8);
  }

  /** Builds no tree, because every send passes here. */
  static Frame decode(byte[] header, ByteString body) {
    int code = 0;
    int flag = 0;
    int number = 0;
    int version = 0;
    String language = "";
    String remark = "";
    var fields = new Fields();
    var reader = new JsonReader(header);
    for (boolean more = reader.open('{', '}'); more; more = reader.next('}')) {
      switch (reader.name()) {
        case "code" -> code = reader.smallNumber();
        case "flag" -> flag = reader.smallNumber();
        case "opaque" -> number = reader.smallNumber();
        case "version" -> version = reader.smallNumber();
        case "language" -> language = text(reader).orElse("");
        case "remark" -> remark = text(reader).orElse("");
        case "extFields" -> readFields(reader, fields);
        default -> reader.value();
      }
    }
    reader.end();
    return new Frame(
        Encoding.JSON,
        FrameCodec.kind(flag),
        code,
        language,
        version,
        number,
        remark,
        fields,
        body);
  }

  static Optional<Frame> identify(byte[] header) {
    var text = new String(header, ISO_8859_1);
    Matcher number = NUMBER.matcher(text);
    if (!number.find()) {
      return Optional.empty();
    }
    Matcher flag = FLAG.matcher(text);
    return Optional.of(
        FrameCodec.bare(
            Encoding.JSON,
            flag.find() ? Integer.parseInt(flag.group(1)) : 0,
            (int) Long.parseLong(number.group(1))));
  }

  private static void readFields(JsonReader reader, Fields fields) {
    if (!reader.isAt('{')) {
      if (reader.value().isPresent()) {
        throw FrameCodec.malformed("expected an object as extFields");
      }
      return;
    }
    for (boolean more = reader.open('{', '}'); more; more = reader.next('}')) {
      String name = reader.name();
      if (reader.isAt('"')) {
        fields.add(name, reader.text());
      } else {
        text(reader).ifPresent(value -> fields.add(name, value));
      }
    }
  }

  /** The client for C++ writes numbers without quotes. */
  private static Optional<String> text(JsonReader reader) {
    if (reader.isAt('{') || reader.isAt('[')) {
      throw FrameCodec.malformed("expected a text, found an object or a list");
    }
    return reader.value().map(Object::toString);
  }
}
