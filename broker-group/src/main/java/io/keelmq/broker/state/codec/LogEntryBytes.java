package io.keelmq.broker.state.codec;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import io.keelmq.broker.state.model.CommandOrigin;
import io.keelmq.broker.state.model.PlacedCommand;
import io.keelmq.broker.state.model.Run;
import io.keelmq.broker.state.model.RunChecksum;
import io.keelmq.v1.Origin;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.LogEntryHeader;
import io.keelmq.v1.log.RelocatedBody;
import io.keelmq.v1.log.RunHeader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * The layout of a log entry, as described in {@code log_command.proto}: format, header length,
 * header, payload. Stateless.
 */
public final class LogEntryBytes {

  static final byte FORMAT = 1;

  /** Format and header length. */
  static final int PREFIX_BYTES = 5;

  private static final int TIME_TAG =
      LogEntryHeader.TIME_MILLIS_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT;

  /** A tag and the longest varint. */
  private static final int TIME_FIELD_BYTES = 11;

  private static final Parser<LogEntryHeader> KNOWN_HEADER_FIELDS =
      DiscardUnknownFieldsParser.wrap(LogEntryHeader.parser());

  private static final Parser<LogCommand> KNOWN_COMMAND_FIELDS =
      DiscardUnknownFieldsParser.wrap(LogCommand.parser());

  /** The parts of an entry that the state machine needs. */
  public record Decoded(long timeMillis, List<PlacedCommand> commands) {}

  private LogEntryBytes() {}

  /**
   * The form in which a proposed command is written. Many commands contain messages that a client
   * or a newer broker has sent. Their unknown fields are dropped, because an entry with one would
   * stop every replica.
   *
   * @throws IllegalArgumentException if no replica could read a value of the command
   */
  public static LogCommand logged(Optional<CommandOrigin> origin, LogCommand command) {
    // The frequent commands are not copied. The leader builds them field by field.
    boolean isFrequent =
        command.hasSendMessages() || command.hasGrantLeases() || command.hasSettleLeases();
    LogCommand known = isFrequent ? command : withoutUnknownFields(command);
    if (origin.isEmpty()) {
      return known;
    }
    var from = Origin.newBuilder().setId(origin.get().id()).setSequence(origin.get().sequence());
    return known.toBuilder().setOrigin(from).build();
  }

  /**
   * Encodes an entry. Each record is copied once, into an array of exactly the entry's size.
   *
   * @param records the records of all commands, in their order; the positions of the buffers do not
   *     change
   */
  public static ByteBuffer encode(
      long timeMillis, List<LogCommand> commands, List<ByteBuffer> records) {
    var header =
        LogEntryHeader.newBuilder().setTimeMillis(timeMillis).addAllCommands(commands).build();
    int headerBytes = header.getSerializedSize();
    int recordBytes = 0;
    for (ByteBuffer part : records) {
      recordBytes = Math.addExact(recordBytes, part.remaining());
    }
    byte[] bytes = new byte[Math.addExact(Math.addExact(PREFIX_BYTES, headerBytes), recordBytes)];
    var entry = ByteBuffer.wrap(bytes).put(FORMAT).putInt(headerBytes);
    try {
      var out = CodedOutputStream.newInstance(bytes, PREFIX_BYTES, headerBytes);
      header.writeTo(out);
      out.checkNoSpaceLeft();
    } catch (IOException e) {
      throw new UncheckedIOException("the header does not match its serialized size", e);
    }
    int at = PREFIX_BYTES + headerBytes;
    for (ByteBuffer part : records) {
      int length = part.remaining();
      part.get(part.position(), bytes, at, length);
      at += length;
    }
    return entry.position(0);
  }

  /**
   * Decodes the header of an entry, locates its runs and computes their checksums.
   *
   * @throws UnreadableEntryException if anything in it is unknown or invalid
   */
  public static Decoded decode(long index, ByteBuffer entry) {
    if (entry.remaining() < PREFIX_BYTES) {
      throw new UnreadableEntryException(
          "entry %d has %d bytes, expected %d or more"
              .formatted(index, entry.remaining(), PREFIX_BYTES));
    }
    byte format = entry.get(entry.position());
    if (format != FORMAT) {
      throw new UnreadableEntryException(
          "entry %d has format %d, this version reads format %d: start the version that wrote it"
              .formatted(index, format, FORMAT));
    }
    int headerBytes = entry.getInt(entry.position() + 1);
    int capacity = entry.remaining() - PREFIX_BYTES;
    if (headerBytes < 0 || headerBytes > capacity) {
      throw new UnreadableEntryException(
          "entry %d has a header length of %d bytes, but only %d bytes follow"
              .formatted(index, headerBytes, capacity));
    }
    try {
      LogEntryHeader header = parse(entry.slice(entry.position() + PREFIX_BYTES, headerBytes));
      if (header.getTimeMillis() < 0) {
        throw new UnreadableEntryException(
            "entry %d has log time %d, expected 0 or more"
                .formatted(index, header.getTimeMillis()));
      }
      var payload = new Payload(index, entry.slice().position(PREFIX_BYTES + headerBytes));
      var commands = new ArrayList<PlacedCommand>(header.getCommandsCount());
      for (LogCommand command : header.getCommandsList()) {
        CommandChecks.requireKnownValues(command);
        commands.add(payload.place(command));
      }
      payload.requireEnd();
      return new Decoded(header.getTimeMillis(), commands);
    } catch (InvalidProtocolBufferException e) {
      throw new UnreadableEntryException("entry %d: header: %s".formatted(index, e), e);
    } catch (IllegalArgumentException e) {
      throw new UnreadableEntryException(
          "entry %d: %s: start the version that wrote it".formatted(index, e.getMessage()), e);
    }
  }

  /** The log time of an entry, without decoding the rest; empty if it cannot be read. */
  public static OptionalLong timeMillis(ByteBuffer entry) {
    if (entry.remaining() <= PREFIX_BYTES || entry.get(entry.position()) != FORMAT) {
      return OptionalLong.empty();
    }
    int length = Math.min(entry.remaining() - PREFIX_BYTES, TIME_FIELD_BYTES);
    try {
      var in = CodedInputStream.newInstance(entry.slice(entry.position() + PREFIX_BYTES, length));
      // The field with the lowest number is written first; 0 is omitted.
      return in.readTag() == TIME_TAG ? OptionalLong.of(in.readInt64()) : OptionalLong.empty();
    } catch (IOException e) {
      // The error is reported when the entry is applied.
      return OptionalLong.empty();
    }
  }

  private static LogCommand withoutUnknownFields(LogCommand command) {
    CommandChecks.requireKnownValues(command);
    try {
      return KNOWN_COMMAND_FIELDS.parseFrom(command.toByteString());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("a command that cannot be parsed", e);
    }
  }

  private static LogEntryHeader parse(ByteBuffer bytes) throws InvalidProtocolBufferException {
    LogEntryHeader header = KNOWN_HEADER_FIELDS.parseFrom(bytes);
    // Protobuf writes each field in its shortest form. So if the known fields fill the header, it
    // has no other field at any depth, and the slow search is not needed.
    if (header.getSerializedSize() != bytes.remaining()) {
      CommandChecks.requireKnownFields(LogEntryHeader.parseFrom(bytes));
    }
    return header;
  }

  /**
   * Finds the records of the commands of an entry, in their order.
   *
   * @param entry its position is that of the next record
   */
  private record Payload(long index, ByteBuffer entry) {

    PlacedCommand place(LogCommand command) {
      if (command.hasSendMessages()) {
        var runs = new ArrayList<Run>(command.getSendMessages().getRunsCount());
        for (RunHeader run : command.getSendMessages().getRunsList()) {
          int position = take(run.getRecordBytes());
          int checksum = RunChecksum.of(entry.slice(position, run.getRecordBytes()));
          runs.add(new Run(run, position, OptionalInt.of(checksum)));
        }
        return new PlacedCommand(command, runs, List.of());
      }
      if (command.hasRelocateBodies()) {
        var positions = new ArrayList<Integer>();
        for (RelocatedBody body : command.getRelocateBodies().getBodiesList()) {
          positions.add(take(body.getRecordBytes()));
        }
        return new PlacedCommand(command, List.of(), positions);
      }
      return new PlacedCommand(command);
    }

    void requireEnd() {
      if (entry.hasRemaining()) {
        throw wrongSize(entry.position());
      }
    }

    /** Returns the position of the next records, and moves past them. */
    private int take(int recordBytes) {
      int position = entry.position();
      if (recordBytes < 0) {
        throw new IllegalArgumentException("a run of " + recordBytes + " bytes at " + position);
      }
      if (recordBytes > entry.remaining()) {
        throw wrongSize((long) position + recordBytes);
      }
      entry.position(position + recordBytes);
      return position;
    }

    private UnreadableEntryException wrongSize(long declared) {
      return new UnreadableEntryException(
          "entry %d has %d bytes, its header accounts for %d"
              .formatted(index, entry.limit(), declared));
    }
  }
}
