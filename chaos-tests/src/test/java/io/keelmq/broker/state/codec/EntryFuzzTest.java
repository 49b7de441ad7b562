package io.keelmq.broker.state.codec;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.keelmq.fuzz.Fuzz;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.LogEntryHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Log entries with every command of the schema. */
class EntryFuzzTest {

  @Test
  void decodesOrRefusesAnEntry() {
    Fuzz.of(headers().stream().map(EntryFuzzTest::entry).toList())
        .refusing(UnreadableEntryException.class)
        .bytes(EntryFuzzTest::decode);
  }

  @Test
  void decodesOrRefusesTheCommandsInAHeader() {
    Fuzz.of(headers())
        .refusing(UnreadableEntryException.class)
        .inputs(4_000)
        .bytes(header -> decode(entry(header)));
  }

  private static List<?> decode(byte[] entry) {
    var bytes = ByteBuffer.wrap(entry);
    return List.of(LogEntryBytes.timeMillis(bytes), LogEntryBytes.decode(1, bytes));
  }

  private static byte[] entry(byte[] header) {
    return ByteBuffer.allocate(LogEntryBytes.PREFIX_BYTES + header.length)
        .put(LogEntryBytes.FORMAT)
        .putInt(header.length)
        .put(header)
        .array();
  }

  /** One header for each command, so that a new command needs no new sample. */
  private static List<byte[]> headers() {
    var headers = new ArrayList<byte[]>();
    for (FieldDescriptor kind : LogCommand.getDescriptor().getRealOneofs().get(0).getFields()) {
      var command = LogCommand.newBuilder();
      command.getOriginBuilder().setId(1).setSequence(2);
      command.setField(kind, value(command, kind));
      headers.add(
          LogEntryHeader.newBuilder().setTimeMillis(1).addCommands(command).build().toByteArray());
    }
    return headers;
  }

  /** A value that is not the default. Lengths of records are 0, because there is no payload. */
  private static Object value(Message.Builder parent, FieldDescriptor field) {
    return switch (field.getJavaType()) {
      case INT -> field.getName().equals("record_bytes") ? 0 : 2;
      case LONG -> 2L;
      case BOOLEAN -> !field.getName().equals("alter");
      case STRING -> "a";
      case BYTE_STRING -> ByteString.copyFromUtf8("a");
      case ENUM -> field.getEnumType().findValueByNumber(1);
      case MESSAGE -> filled(parent.newBuilderForField(field));
      default -> throw new IllegalArgumentException("no sample for " + field.getFullName());
    };
  }

  private static Message filled(Message.Builder message) {
    // A guard contains another command, which could be a guard again.
    if (message instanceof LogCommand.Builder guarded) {
      filled(guarded.getDeleteTopicBuilder());
      return guarded.build();
    }
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      Object value = value(message, field);
      message.setField(field, field.isRepeated() ? List.of(value, value) : value);
    }
    return message.build();
  }
}
