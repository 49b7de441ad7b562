package io.keelmq.server;

import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelOutboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import java.net.InetSocketAddress;
import java.net.SocketAddress;

/** Connects one gRPC connection with a {@link Dialer}. Owned by the connection's event loop. */
final class DialingHandler extends ChannelOutboundHandlerAdapter {

  private final Dialer dialer;
  private final ChannelHandler negotiation;

  /**
   * @param negotiation the handler that gRPC would have installed in the place of this one
   */
  DialingHandler(Dialer dialer, ChannelHandler negotiation) {
    this.dialer = dialer;
    this.negotiation = negotiation;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    context.pipeline().addBefore(context.name(), null, negotiation);
  }

  @Override
  public void connect(
      ChannelHandlerContext context,
      SocketAddress remote,
      SocketAddress local,
      ChannelPromise done) {
    context.connect(dialer.route((InetSocketAddress) remote), local, done);
    context.pipeline().remove(this);
  }
}
