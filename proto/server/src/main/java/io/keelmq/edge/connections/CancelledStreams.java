package io.keelmq.edge.connections;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.handler.codec.ByteToMessageDecoder;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Error;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2FrameTypes;
import java.nio.ByteBuffer;
import java.util.TreeSet;

/**
 * The HTTP/2 streams that the client of one connection has cancelled. Netty tells no listener about
 * the reset of a stream whose response it has already written. So this class reads the headers of
 * the frames on their way into Netty's decoder. Owned by the connection's event loop.
 */
final class CancelledStreams implements ByteToMessageDecoder.Cumulator {

  static final int MAX_STREAMS = 256;

  // The layout of a connection and its frames is from RFC 9113, sections 3.4, 4.1 and 6.4.
  private static final int PREFACE_BYTES = 24;
  private static final int TYPE_AT = 3;
  private static final int STREAM_AT = 5;
  private static final int HEADER_BYTES = 9;
  private static final int RESET_BYTES = HEADER_BYTES + Integer.BYTES;

  private final ByteBuffer frame = ByteBuffer.allocate(RESET_BYTES).limit(HEADER_BYTES);
  private final TreeSet<Integer> streams = new TreeSet<>();
  private int forgottenUpTo;
  private int bytesToSkip = PREFACE_BYTES;

  /** Also true for a stream that is so old that its cancellation may have been forgotten. */
  boolean mayContain(int stream) {
    return stream <= forgottenUpTo || streams.contains(stream);
  }

  @Override
  public ByteBuf cumulate(ByteBufAllocator allocator, ByteBuf earlier, ByteBuf bytes) {
    int at = bytes.readerIndex();
    while (bytes.writerIndex() - at > bytesToSkip) {
      at += bytesToSkip;
      bytesToSkip = 0;
      if (!frame.put(bytes.getByte(at++)).hasRemaining()) {
        readFrame();
      }
    }
    bytesToSkip -= bytes.writerIndex() - at;
    return ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(allocator, earlier, bytes);
  }

  /** Netty closes a connection with a malformed frame, so nothing is checked here. */
  private void readFrame() {
    if (frame.get(TYPE_AT) != Http2FrameTypes.RST_STREAM) {
      bytesToSkip = frame.getInt(0) >>> Byte.SIZE;
    } else if (frame.limit() == HEADER_BYTES) {
      frame.limit(RESET_BYTES);
      return;
    } else if (frame.getInt(HEADER_BYTES) != Http2Error.NO_ERROR.code()) {
      add(frame.getInt(STREAM_AT) & Integer.MAX_VALUE);
    }
    frame.clear().limit(HEADER_BYTES);
  }

  private void add(int stream) {
    streams.add(stream);
    if (streams.size() > MAX_STREAMS) {
      forgottenUpTo = Math.max(forgottenUpTo, streams.pollFirst());
    }
  }
}
