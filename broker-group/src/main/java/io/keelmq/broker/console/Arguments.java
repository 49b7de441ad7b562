package io.keelmq.broker.console;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;

/**
 * The JSON object of a request. All methods throw {@link HttpRefusal} for input of another form.
 */
record Arguments(JsonObject fields) {
  static Arguments parse(String json) {
    try {
      if (JsonParser.parseString(json) instanceof JsonObject object) {
        return new Arguments(object);
      }
    } catch (JsonParseException e) {
      throw new HttpRefusal(400, "The request is not JSON.");
    }
    throw new HttpRefusal(400, "The request is not a JSON object.");
  }

  /** Empty if it is absent. */
  String text(String name) {
    if (fields.has(name) && !fields.get(name).isJsonPrimitive()) {
      throw expected(name, "text");
    }
    return fields.has(name) ? fields.get(name).getAsString() : "";
  }

  /** Reads a field in protobuf's JSON form. */
  <B extends Message.Builder> B read(String name, B builder) {
    if (!(fields.get(name) instanceof JsonObject object)) {
      throw expected(name, "an object");
    }
    try {
      JsonFormat.parser().merge(object.toString(), builder);
      return builder;
    } catch (InvalidProtocolBufferException e) {
      throw new HttpRefusal(400, name + ": " + e.getMessage());
    }
  }

  private static HttpRefusal expected(String name, String what) {
    return new HttpRefusal(400, name + ": expected " + what);
  }
}
