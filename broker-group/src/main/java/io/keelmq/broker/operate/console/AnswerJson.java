package io.keelmq.broker.operate.console;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.TypeAdapter;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonWriter;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.MapEntry;
import com.google.protobuf.Message;
import java.io.BufferedWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;

/**
 * Writes answers for the pages. Unlike protobuf's own JSON, it has 64-bit numbers as numbers, and
 * fields with their defaults. Stateless.
 */
final class AnswerJson {
  private static final Gson GSON =
      new GsonBuilder()
          .registerTypeHierarchyAdapter(Message.class, new MessageAdapter().nullSafe())
          .create();

  private AnswerJson() {}

  /**
   * One at a time, because a large body is copied several times on its way.
   *
   * @param answer of records, maps, lists and protobuf messages
   */
  static synchronized byte[] of(Object answer) {
    var bytes = new ByteArrayOutputStream();
    try (var text = new BufferedWriter(new OutputStreamWriter(bytes, StandardCharsets.UTF_8))) {
      GSON.toJson(answer, text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  /** Writes without a tree of JSON objects, which would take many times the size of the text. */
  private static final class MessageAdapter extends TypeAdapter<Message> {

    @Override
    public void write(JsonWriter out, Message message) throws IOException {
      out.beginObject();
      for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
        if (field.isMapField()) {
          out.name(field.getJsonName()).beginObject();
          for (Object each : (List<?>) message.getField(field)) {
            var entry = (MapEntry<?, ?>) each;
            value(
                out.name(entry.getKey().toString()),
                entry.getField(field.getMessageType().findFieldByName("value")));
          }
          out.endObject();
        } else if (!field.hasPresence() || message.hasField(field)) {
          value(out.name(field.getJsonName()), message.getField(field));
        }
      }
      out.endObject();
    }

    @Override
    public Message read(JsonReader in) {
      throw new UnsupportedOperationException("answers are only written");
    }

    private void value(JsonWriter out, Object value) throws IOException {
      switch (value) {
        case Number number -> out.value(number);
        case Boolean flag -> out.value(flag);
        case Message message -> write(out, message);
        case ByteString bytes -> out.value(Base64.getEncoder().encodeToString(bytes.toByteArray()));
        case List<?> list -> {
          out.beginArray();
          for (Object each : list) {
            value(out, each);
          }
          out.endArray();
        }
        // Text, or the name of an enum's value.
        default -> out.value(value.toString());
      }
    }
  }
}
