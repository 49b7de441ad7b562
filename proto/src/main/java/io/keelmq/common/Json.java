package io.keelmq.common;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import java.math.BigDecimal;
import java.util.Collection;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Builds one JSON object, its fields in the order of the calls. For one thread.
 *
 * <p>Gson escapes the characters that JSON requires. The other {@link Controls} are escaped too,
 * because people read JSON in terminals.
 */
public final class Json {
  private final JsonObject fields = new JsonObject();

  public Json put(String name, String value) {
    return add(name, new JsonPrimitive(value));
  }

  /** An absent text becomes null. */
  public Json put(String name, Optional<String> value) {
    return value.isPresent() ? put(name, value.get()) : putNull(name);
  }

  public Json put(String name, long value) {
    return add(name, new JsonPrimitive(value));
  }

  /** A number with one to three decimals. NaN and infinity become null. */
  public Json put(String name, double value) {
    if (!Double.isFinite(value)) {
      return putNull(name);
    }
    var rounded = BigDecimal.valueOf(Math.rint(value * 1_000) / 1_000);
    return add(name, new JsonPrimitive(rounded.setScale(Math.max(1, rounded.scale()))));
  }

  public Json put(String name, boolean value) {
    return add(name, new JsonPrimitive(value));
  }

  public Json putNull(String... names) {
    for (String name : names) {
      add(name, JsonNull.INSTANCE);
    }
    return this;
  }

  public Json put(String name, Json object) {
    return add(name, object.fields.deepCopy());
  }

  public Json putObjects(String name, Collection<Json> objects) {
    return putObjects(name, objects, object -> object);
  }

  /** A list with one object for each item. */
  public <T> Json putObjects(String name, Collection<T> items, Function<T, Json> toJson) {
    return addList(name, items, item -> toJson.apply(item).fields.deepCopy());
  }

  public Json putTexts(String name, Collection<String> values) {
    return addList(name, values, JsonPrimitive::new);
  }

  public Json putTexts(String name, Map<String, String> values) {
    var object = new Json();
    values.forEach(object::put);
    return add(name, object.fields);
  }

  /** Finite numbers, as they are. */
  public Json putNumbers(String name, Collection<? extends Number> values) {
    return addList(name, values, JsonPrimitive::new);
  }

  /** The object so far. */
  @Override
  public String toString() {
    String json = fields.toString();
    var text = new StringBuilder(json.length());
    for (int i = 0; i < json.length(); ) {
      int c = json.codePointAt(i);
      i += Character.charCount(c);
      if (Controls.isControl(c)) {
        for (char unit : Character.toChars(c)) {
          text.append("\\u").append(HexFormat.of().toHexDigits(unit));
        }
      } else {
        text.appendCodePoint(c);
      }
    }
    return text.toString();
  }

  private <T> Json addList(String name, Collection<T> values, Function<T, JsonElement> element) {
    var list = new JsonArray();
    values.forEach(value -> list.add(element.apply(value)));
    return add(name, list);
  }

  private Json add(String name, JsonElement value) {
    fields.add(name, value);
    return this;
  }
}
