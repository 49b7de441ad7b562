package io.keelmq.server.tls;

import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Delays gRPC's negotiation until the first byte of a connection shows its protocol. Owned by the
 * connection's event loop.
 */
public abstract class FirstByte extends ChannelInboundHandlerAdapter {

  private Object negotiation;

  /** gRPC starts a negotiator with an event, which is kept until the negotiator is selected. */
  @Override
  public final void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event.getClass() == InternalProtocolNegotiationEvent.getDefault().getClass()) {
      negotiation = event;
    } else {
      context.fireUserEventTriggered(event);
    }
  }

  @Override
  public final void channelRead(ChannelHandlerContext context, Object message) {
    var bytes = (ByteBuf) message;
    if (bytes.isReadable()) {
      select(context, bytes.getUnsignedByte(bytes.readerIndex()), bytes);
    } else {
      bytes.release();
    }
  }

  /**
   * @param bytes all that has been read, with the first byte; to be forwarded or released
   */
  protected abstract void select(ChannelHandlerContext context, int first, ByteBuf bytes);

  /** Replaces this handler by one of gRPC's negotiators. */
  protected final void switchTo(
      ChannelHandlerContext context, ChannelHandler negotiator, ByteBuf bytes) {
    context.pipeline().addAfter(context.name(), null, negotiator);
    context.fireUserEventTriggered(negotiation);
    context.fireChannelRead(bytes);
    context.pipeline().remove(this);
  }
}
