package io.keelmq.broker.replica.jraft;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.rpc.RpcRequests;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequestHeader;
import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.ByteToMessageDecoder;
import io.keelmq.common.SharedBytes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ProtocolException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The frames of a Raft connection. The format is version 1 of the Bolt protocol, which brokers of
 * version 1.0.0 speak. Numbers are big-endian.
 *
 * <pre>
 * bytes
 *   1    protocol: 1
 *   1    type: 1 in a request, 0 in an answer
 *   2    command: 1 in a request, 2 in an answer, 0 in a keep-alive and its answer
 *   1    version: 1
 *   4    id, which the answer repeats
 *   1    codec: 1
 *   4    in a request: its time limit in milliseconds
 *   2    in an answer: the status, which is 0 if a message follows
 * 2,2,4  the lengths of the three parts that follow
 *        the name of the message's Java class
 *        in a request with entries: a header that repeats its group, sender and receiver
 *        the message, as protobuf
 * </pre>
 *
 * <p>An instance decodes one connection, and is owned by its event loop. It allocates memory only
 * for bytes that have arrived, never for a length that a frame announces.
 */
final class RaftFrames extends ByteToMessageDecoder {

  /** More than the largest entry, and than a batch of smaller ones, including their overhead. */
  static final int MAX_CONTENT_BYTES = 16 << 20;

  private static final byte PROTOCOL = 1;
  private static final byte VERSION = 1;
  private static final byte CODEC = 1;

  private static final byte ANSWER_TYPE = 0;
  private static final byte REQUEST_TYPE = 1;

  private static final short KEEP_ALIVE_COMMAND = 0;
  private static final short REQUEST_COMMAND = 1;
  private static final short ANSWER_COMMAND = 2;

  private static final int TYPE_AT = 1;
  private static final int COMMAND_AT = 2;
  private static final int ID_AT = 5;
  private static final int STATUS_AT = 10;
  private static final int LENGTHS_BYTES = 8;
  private static final int ANSWER_HEAD_BYTES = 20;
  private static final int REQUEST_HEAD_BYTES = 22;

  private static final byte[] NO_HEADER = {};

  /** The requests with which JRaft's tools change members are not among them. */
  private static final Map<String, Message> REQUESTS =
      byName(
          RpcRequests.PingRequest.getDefaultInstance(),
          AppendEntriesRequest.getDefaultInstance(),
          RpcRequests.RequestVoteRequest.getDefaultInstance(),
          RpcRequests.TimeoutNowRequest.getDefaultInstance(),
          RpcRequests.ReadIndexRequest.getDefaultInstance(),
          RpcRequests.InstallSnapshotRequest.getDefaultInstance(),
          RpcRequests.GetFileRequest.getDefaultInstance());

  private static final Map<String, Message> ANSWERS =
      byName(
          ErrorResponse.getDefaultInstance(),
          RpcRequests.AppendEntriesResponse.getDefaultInstance(),
          RpcRequests.RequestVoteResponse.getDefaultInstance(),
          RpcRequests.TimeoutNowResponse.getDefaultInstance(),
          RpcRequests.ReadIndexResponse.getDefaultInstance(),
          RpcRequests.InstallSnapshotResponse.getDefaultInstance(),
          RpcRequests.GetFileResponse.getDefaultInstance());

  sealed interface Frame {}

  record Request(int id, Message message) implements Frame {}

  record Answer(int id, Message message) implements Frame {}

  /** A broker of version 1.0.0 sends it on an idle connection, and needs an answer. */
  record KeepAlive(int id) implements Frame {}

  RaftFrames() {
    // The pieces of a large frame are joined without a copy, and freed as soon as it is read.
    setCumulator(COMPOSITE_CUMULATOR);
    setDiscardAfterReads(1);
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
      throws IOException {
    if (context.channel().isActive()) {
      read(in).ifPresent(out::add);
    } else {
      // The connection was refused or broken, so the rest of its bytes must have no effect.
      in.skipBytes(in.readableBytes());
    }
  }

  /**
   * Takes the next frame out of a buffer.
   *
   * @return empty if the frame is not complete; then nothing is taken
   * @throws IOException if no member sends such bytes. Close the connection.
   */
  static Optional<Frame> read(ByteBuf in) throws IOException {
    int at = in.readerIndex();
    if (in.readableBytes() <= TYPE_AT) {
      return Optional.empty();
    }
    byte type = in.getByte(at + TYPE_AT);
    if (in.getByte(at) != PROTOCOL || (type != REQUEST_TYPE && type != ANSWER_TYPE)) {
      throw new ProtocolException(
          "a frame begins with %04x, expected 0100 or 0101".formatted(in.getShort(at)));
    }
    int headBytes = type == REQUEST_TYPE ? REQUEST_HEAD_BYTES : ANSWER_HEAD_BYTES;
    if (in.readableBytes() < headBytes) {
      return Optional.empty();
    }
    int lengthsAt = at + headBytes - LENGTHS_BYTES;
    int nameBytes = in.getUnsignedShort(lengthsAt);
    int headerBytes = in.getUnsignedShort(lengthsAt + 2);
    long contentBytes = in.getUnsignedInt(lengthsAt + 4);
    if (contentBytes > MAX_CONTENT_BYTES) {
      throw new ProtocolException(
          "a frame announces %d bytes, expected at most %d"
              .formatted(contentBytes, MAX_CONTENT_BYTES));
    }
    if (in.readableBytes() < headBytes + nameBytes + headerBytes + contentBytes) {
      return Optional.empty();
    }
    int id = in.getInt(at + ID_AT);
    String name = in.skipBytes(headBytes).readCharSequence(nameBytes, US_ASCII).toString();
    byte[] content = new byte[(int) contentBytes];
    in.skipBytes(headerBytes).readBytes(content);
    if (type == ANSWER_TYPE) {
      short status = in.getShort(at + STATUS_AT);
      return Optional.of(
          new Answer(id, status == 0 ? parse(ANSWERS, name, content) : failure(status)));
    }
    return Optional.of(
        in.getShort(at + COMMAND_AT) == KEEP_ALIVE_COMMAND
            ? new KeepAlive(id)
            : new Request(id, parse(REQUESTS, name, content)));
  }

  private static Message parse(Map<String, Message> types, String name, byte[] content)
      throws IOException {
    Message type = types.get(name);
    if (type == null) {
      throw new ProtocolException("a frame has a message that members do not send");
    }
    return SharedBytes.parse(type.getParserForType(), UnsafeByteOperations.unsafeWrap(content));
  }

  private static Message failure(short status) {
    return ErrorResponse.newBuilder()
        .setErrorCode(RaftError.EINTERNAL.getNumber())
        .setErrorMsg("the peer has refused the request with status " + status)
        .build();
  }

  /** The caller releases the buffer, or passes it to {@link RaftSocket#send}. */
  static ByteBuf request(int id, Message message, int timeoutMillis) {
    byte[] header = message instanceof AppendEntriesRequest entries ? header(entries) : NO_HEADER;
    int bytes = REQUEST_HEAD_BYTES + header.length + bytesOf(message);
    return finish(
        begin(bytes, REQUEST_TYPE, REQUEST_COMMAND, id).writeInt(timeoutMillis), header, message);
  }

  static ByteBuf answer(int id, Message message) {
    int bytes = ANSWER_HEAD_BYTES + bytesOf(message);
    return finish(begin(bytes, ANSWER_TYPE, ANSWER_COMMAND, id).writeShort(0), NO_HEADER, message);
  }

  static ByteBuf keepAliveAnswer(int id) {
    return begin(ANSWER_HEAD_BYTES, ANSWER_TYPE, KEEP_ALIVE_COMMAND, id)
        .writeShort(0)
        .writeZero(LENGTHS_BYTES);
  }

  /** A broker of version 1.0.0 refuses entries without it. */
  private static byte[] header(AppendEntriesRequest entries) {
    return AppendEntriesRequestHeader.newBuilder()
        .setGroupId(entries.getGroupId())
        .setServerId(entries.getServerId())
        .setPeerId(entries.getPeerId())
        .build()
        .toByteArray();
  }

  private static int bytesOf(Message message) {
    return nameOf(message).length() + message.getSerializedSize();
  }

  private static ByteBuf begin(int bytes, byte type, short command, int id) {
    ByteBuf frame = RaftSocket.BUFFERS.directBuffer(bytes, bytes);
    frame.writeByte(PROTOCOL).writeByte(type).writeShort(command);
    return frame.writeByte(VERSION).writeInt(id).writeByte(CODEC);
  }

  /** Serializes the message straight into the buffer from which the socket takes it. */
  private static ByteBuf finish(ByteBuf frame, byte[] header, Message message) {
    String name = nameOf(message);
    int contentBytes = message.getSerializedSize();
    frame.writeShort(name.length()).writeShort(header.length).writeInt(contentBytes);
    frame.writeCharSequence(name, US_ASCII);
    frame.writeBytes(header);
    try {
      message.writeTo(
          CodedOutputStream.newInstance(frame.nioBuffer(frame.writerIndex(), contentBytes)));
    } catch (IOException e) {
      frame.release();
      throw new UncheckedIOException(e);
    }
    return frame.writerIndex(frame.writerIndex() + contentBytes);
  }

  private static String nameOf(Message message) {
    return message.getClass().getName();
  }

  private static Map<String, Message> byName(Message... types) {
    return Stream.of(types).collect(Collectors.toUnmodifiableMap(RaftFrames::nameOf, type -> type));
  }
}
