package io.keelmq.remoting.transport;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.LongConsumer;

/**
 * The bytes that a connection has taken from its socket, and that belong to no admitted frame yet.
 * Owned by the connection's event loop.
 */
final class ReadAhead {

  private final LongConsumer keptChanged;

  /** Copies on the heap, which are older than the arrived ones. */
  private final Deque<ByteBuf> kept = new ArrayDeque<>();

  private final Deque<ByteBuf> arrived = new ArrayDeque<>();

  /**
   * @param keptChanged gets each change of the size of the copies
   */
  ReadAhead(LongConsumer keptChanged) {
    this.keptChanged = keptChanged;
  }

  void add(ByteBuf bytes) {
    arrived.add(bytes);
  }

  boolean isEmpty() {
    return kept.isEmpty() && arrived.isEmpty();
  }

  /** The oldest buffer. Call {@link #dropIfRead} after reading from it. */
  ByteBuf first() {
    return oldest().element();
  }

  void dropIfRead() {
    if (!first().isReadable()) {
      dropFirst();
    }
  }

  /**
   * Moves the bytes to the heap for a wait. A read buffer would keep its whole chunk of direct
   * memory, which the admitted requests need.
   *
   * @return whether more bytes are kept than before
   */
  boolean keep() {
    boolean grows = !arrived.isEmpty();
    while (!arrived.isEmpty()) {
      ByteBuf copy = Unpooled.copiedBuffer(arrived.element());
      arrived.remove().release();
      kept.add(copy);
      keptChanged.accept(copy.capacity());
    }
    return grows;
  }

  void clear() {
    while (!isEmpty()) {
      dropFirst();
    }
  }

  private void dropFirst() {
    if (!kept.isEmpty()) {
      keptChanged.accept(-kept.element().capacity());
    }
    oldest().remove().release();
  }

  private Deque<ByteBuf> oldest() {
    return kept.isEmpty() ? arrived : kept;
  }
}
