package io.keelmq.remoting;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * An object in the JSON dialect of RocketMQ's bodies, in which a key may also be a number or a
 * queue: <code>{0:"a"}</code>. For one thread.
 *
 * <p>A value is a {@code String}, {@code Number}, {@code Boolean}, {@code RemotingJson} or {@link
 * MessageQueue}, or a {@code Collection} or {@code Map} of values. A member whose value is {@code
 * null} counts as absent. Reading a missing or malformed member throws a {@link RemotingException}.
 */
public final class RemotingJson {

  private final Map<Object, Object> members = new LinkedHashMap<>();

  /**
   * @throws RemotingException if the bytes are not one object, or exceed the reader's bounds
   */
  public static RemotingJson parse(ByteString bytes) {
    return parse(bytes, JsonReader.MAX_VALUES);
  }

  /** The same with another bound on the number of values. */
  public static RemotingJson parse(ByteString bytes, int maxValues) {
    var reader = new JsonReader(bytes.toByteArray(), maxValues);
    RemotingJson json = reader.object();
    reader.end();
    return json;
  }

  /** Members are written in the order of these calls. */
  public RemotingJson put(String name, Object value) {
    members.put(name, value);
    return this;
  }

  public RemotingJson put(long key, Object value) {
    members.put(key, value);
    return this;
  }

  public RemotingJson put(MessageQueue key, Object value) {
    members.put(key, value);
    return this;
  }

  /** The keys that are texts, in their order. */
  public List<String> names() {
    return keys(String.class);
  }

  /** The keys that are queues, in their order. */
  public List<MessageQueue> queues() {
    return keys(MessageQueue.class);
  }

  /** A copy in which numbers that are keys are texts. Writers differ in whether they quote them. */
  public RemotingJson withTextKeys() {
    var copy = new RemotingJson();
    members.forEach((key, value) -> copy.put(key.toString(), value));
    return copy;
  }

  public boolean has(String name) {
    return members.containsKey(name);
  }

  public Optional<String> findText(String name) {
    return has(name) ? Optional.of(text(name)) : Optional.empty();
  }

  /** For a member that some clients write as a text, and others as a number. */
  public Optional<String> findScalar(String name) {
    return members.get(name) instanceof Number number
        ? Optional.of(number.toString())
        : findText(name);
  }

  public String text(String name) {
    return member(name, String.class, "a text");
  }

  public String text(long key) {
    return member(key, String.class, "a text");
  }

  public long number(String name) {
    return wholeNumber(name);
  }

  public long number(MessageQueue key) {
    return wholeNumber(key);
  }

  public long number(String name, long absent) {
    return has(name) ? number(name) : absent;
  }

  public int smallNumber(String name) {
    long number = number(name);
    if (number != (int) number) {
      throw expected(name, "a number of 32 bits");
    }
    return (int) number;
  }

  public double decimal(String name) {
    return member(name, Number.class, "a number").doubleValue();
  }

  /** False if the member is absent. */
  public boolean isTrue(String name) {
    return has(name) && member(name, Boolean.class, "true or false");
  }

  public RemotingJson object(String name) {
    return member(name, RemotingJson.class, "an object");
  }

  public RemotingJson object(MessageQueue key) {
    return member(key, RemotingJson.class, "an object");
  }

  /** Empty if the member is absent. */
  public List<RemotingJson> objects(String name) {
    return list(name, RemotingJson.class, "a list of objects");
  }

  /** Empty if the member is absent. */
  public List<String> texts(String name) {
    return list(name, String.class, "a list of texts");
  }

  /** Empty if the member is absent. */
  public List<Long> numbers(String name) {
    return list(name, Long.class, "a list of whole numbers");
  }

  /** The text in UTF-8, for a body. */
  public ByteString bytes() {
    return ByteString.copyFromUtf8(toString());
  }

  /** Without spaces, because Go's client splits some of these texts by hand. */
  @Override
  public String toString() {
    var text = new StringBuilder();
    write(text, members);
    return text.toString();
  }

  private <T> List<T> keys(Class<T> type) {
    return members.keySet().stream().filter(type::isInstance).map(type::cast).toList();
  }

  private long wholeNumber(Object key) {
    Object value = members.get(key);
    if (value instanceof Long || value instanceof Integer) {
      return ((Number) value).longValue();
    }
    throw expected(key, "a whole number");
  }

  private <T> T member(Object key, Class<T> type, String what) {
    return cast(key, members.get(key), type, what);
  }

  private <T> List<T> list(String name, Class<T> type, String what) {
    var values = new ArrayList<T>();
    if (has(name)) {
      for (Object value : member(name, Collection.class, what)) {
        values.add(cast(name, value, type, what));
      }
    }
    return values;
  }

  private static <T> T cast(Object key, Object value, Class<T> type, String what) {
    if (!type.isInstance(value)) {
      throw expected(key, what);
    }
    return type.cast(value);
  }

  private static RemotingException expected(Object key, String what) {
    return new RemotingException(
        ResponseCode.SYSTEM_ERROR, "%.64s in the body: expected %s".formatted(key, what));
  }

  static void write(StringBuilder out, Object value) {
    switch (value) {
      case String text -> quote(out, text);
      // JSON has neither NaN nor infinity, and clients expect a number.
      case Number number ->
          out.append(Double.isFinite(number.doubleValue()) ? number.toString() : "0");
      case Boolean truth -> out.append(truth);
      case RemotingJson json -> write(out, json.members);
      case MessageQueue queue -> write(out, queue.json());
      case Map<?, ?> map -> writeMembers(out, map);
      case Collection<?> values -> writeList(out, values);
      case null, default -> throw new IllegalArgumentException("not a value of JSON: " + value);
    }
  }

  private static void writeMembers(StringBuilder out, Map<?, ?> map) {
    out.append('{');
    String separator = "";
    for (Map.Entry<?, ?> member : map.entrySet()) {
      write(out.append(separator), member.getKey());
      write(out.append(':'), member.getValue());
      separator = ",";
    }
    out.append('}');
  }

  private static void writeList(StringBuilder out, Collection<?> values) {
    out.append('[');
    String separator = "";
    for (Object value : values) {
      write(out.append(separator), value);
      separator = ",";
    }
    out.append(']');
  }

  private static void quote(StringBuilder out, String text) {
    out.append('"');
    int written = 0;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c < ' ') {
        out.append(text, written, i).append("\\u").append(HexFormat.of().toHexDigits(c));
        written = i + 1;
      } else if (c == '"' || c == '\\') {
        out.append(text, written, i).append('\\');
        written = i;
      }
    }
    // Only a whole string is appended in one copy.
    out.append(text.substring(written)).append('"');
  }
}
