package io.keelmq.chaos.workload;

import io.keelmq.chaos.checks.Event;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Encodes one event in a history file: its type, then the components of its record. Only the build
 * that has written a history reads it. Stateless.
 */
final class EventCodec {

  private static final List<Class<?>> TYPES =
      Stream.of(Event.OfSend.class, Event.OfConsumer.class, Event.OfProgram.class)
          .<Class<?>>flatMap(kind -> Stream.of(kind.getPermittedSubclasses()))
          .toList();

  private static final Map<Class<?>, RecordComponent[]> COMPONENTS = new ConcurrentHashMap<>();

  /** A longer text is truncated: it must fit into 64 KiB. */
  private static final int MAX_TEXT_CHARS = 20_000;

  private EventCodec() {}

  static void write(Event event, DataOutput out) throws IOException {
    out.writeByte(TYPES.indexOf(event.getClass()));
    try {
      writeValue(event, out);
    } catch (ReflectiveOperationException e) {
      throw new IOException("cannot encode " + event, e);
    }
  }

  /** Reads the event whose type was just read. */
  static Event read(int type, DataInput in) throws IOException {
    try {
      return (Event) readValue(TYPES.get(type), in);
    } catch (ReflectiveOperationException | IndexOutOfBoundsException e) {
      throw new IOException("cannot decode an event of type " + type, e);
    }
  }

  private static void writeValue(Object value, DataOutput out)
      throws IOException, ReflectiveOperationException {
    switch (value) {
      case Integer number -> out.writeInt(number);
      case Long number -> out.writeLong(number);
      case String text -> out.writeUTF(text.substring(0, Math.min(text.length(), MAX_TEXT_CHARS)));
      case Boolean flag -> out.writeBoolean(flag);
      case Enum<?> constant ->
          out.writeByte(List.of(value.getClass().getEnumConstants()).indexOf(constant));
      default -> {
        for (RecordComponent component : components(value.getClass())) {
          writeValue(component.getAccessor().invoke(value), out);
        }
      }
    }
  }

  private static Object readValue(Class<?> type, DataInput in)
      throws IOException, ReflectiveOperationException {
    if (type == int.class) {
      return in.readInt();
    } else if (type == long.class) {
      return in.readLong();
    } else if (type == boolean.class) {
      return in.readBoolean();
    } else if (type == String.class) {
      return in.readUTF();
    } else if (type.isEnum()) {
      return type.getEnumConstants()[in.readByte()];
    }
    var values = new ArrayList<Object>();
    for (RecordComponent component : components(type)) {
      values.add(readValue(component.getType(), in));
    }
    return type.getConstructors()[0].newInstance(values.toArray());
  }

  private static RecordComponent[] components(Class<?> type) {
    return COMPONENTS.computeIfAbsent(type, Class::getRecordComponents);
  }
}
