package io.keelmq.edge.connections;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.buffer.UnpooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2CodecUtil;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Error;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Flags;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2FrameTypes;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CancelledStreamsTest {

  private final ByteBuf sent = Unpooled.buffer().writeBytes(Http2CodecUtil.connectionPrefaceBuf());

  private void header(byte type, int stream, int length) {
    Http2CodecUtil.writeFrameHeader(sent, length, type, new Http2Flags(), stream);
  }

  private void reset(int stream, Http2Error error) {
    header(Http2FrameTypes.RST_STREAM, stream, Integer.BYTES);
    sent.writeInt((int) error.code());
  }

  private CancelledStreams readInPieces(int bytes) {
    var streams = new CancelledStreams();
    ByteBuf passedOn = Unpooled.EMPTY_BUFFER;
    for (ByteBuf rest = sent.duplicate(); rest.isReadable(); ) {
      ByteBuf piece = rest.readBytes(Math.min(bytes, rest.readableBytes()));
      passedOn = streams.cumulate(UnpooledByteBufAllocator.DEFAULT, passedOn, piece);
    }
    assertEquals(sent, passedOn);
    passedOn.release();
    return streams;
  }

  @Test
  void findsCancellationsWhereverTheReadsEnd() {
    header(Http2FrameTypes.SETTINGS, 0, 0);
    reset(1, Http2Error.CANCEL);
    reset(3, Http2Error.NO_ERROR);
    // The body of this frame begins like a reset.
    header(Http2FrameTypes.DATA, 5, 13 + 300);
    reset(5, Http2Error.CANCEL);
    sent.writeZero(300);
    reset(7, Http2Error.INTERNAL_ERROR);

    for (int bytes = 1; bytes <= sent.readableBytes(); bytes++) {
      CancelledStreams streams = readInPieces(bytes);

      assertEquals(
          List.of(1, 7), IntStream.range(1, 10).filter(streams::mayContain).boxed().toList());
    }
  }

  @Test
  void streamsUpToAForgottenOneCountAsCancelled() {
    for (int i = 0; i <= CancelledStreams.MAX_STREAMS; i++) {
      reset(3 + 4 * i, Http2Error.CANCEL);
    }

    CancelledStreams streams = readInPieces(100);

    assertTrue(streams.mayContain(1));
    assertTrue(streams.mayContain(3));
    assertFalse(streams.mayContain(5));
  }
}
