package io.keelmq.remoting.transport;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.ChannelConfig;
import io.grpc.netty.shaded.io.netty.channel.MaxMessagesRecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.util.UncheckedBooleanSupplier;
import java.util.function.IntSupplier;

/**
 * Limits the size of one read from a socket. Owned by the connection's event loop.
 *
 * <p>A connection that waits for memory keeps its last read. Remoting has no window that would
 * bound it, and gRPC's reads are large. Netty fixes the allocator at the first read, before the
 * protocol is known, so every connection gets this one, at first without a limit.
 */
// Netty has deprecated Handle, but still demands it.
@SuppressWarnings("deprecation")
final class ReadSize implements MaxMessagesRecvByteBufAllocator {

  private final MaxMessagesRecvByteBufAllocator standard;
  private IntSupplier maxBytes = () -> Integer.MAX_VALUE;

  private ReadSize(MaxMessagesRecvByteBufAllocator standard) {
    this.standard = standard;
  }

  static ReadSize install(ChannelConfig config) {
    var size = new ReadSize(config.getRecvByteBufAllocator());
    config.setRecvByteBufAllocator(size);
    return size;
  }

  void limit(IntSupplier bytes) {
    maxBytes = bytes;
  }

  @Override
  public Handle newHandle() {
    return new LimitedHandle(standard.newHandle());
  }

  @Override
  public int maxMessagesPerRead() {
    return standard.maxMessagesPerRead();
  }

  @Override
  public MaxMessagesRecvByteBufAllocator maxMessagesPerRead(int reads) {
    standard.maxMessagesPerRead(reads);
    return this;
  }

  private final class LimitedHandle extends DelegatingHandle implements ExtendedHandle {

    LimitedHandle(Handle standard) {
      super(standard);
    }

    @Override
    public ByteBuf allocate(ByteBufAllocator buffers) {
      return buffers.ioBuffer(Math.min(guess(), maxBytes.getAsInt()));
    }

    @Override
    public boolean continueReading(UncheckedBooleanSupplier maybeMoreData) {
      return ((ExtendedHandle) delegate()).continueReading(maybeMoreData);
    }
  }
}
