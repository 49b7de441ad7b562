package io.keelmq.remoting.transport;

import io.grpc.netty.shaded.io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelPipeline;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.keelmq.server.tls.FirstByte;

/**
 * Takes a new connection away from gRPC if it speaks Remoting. Owned by the connection's event
 * loop.
 *
 * <p>In plaintext, a frame begins with 0, because it is shorter than 16 MiB. With TLS, gRPC does
 * the handshake, so both protocols have the same certificates. A gRPC client must name HTTP/2 in it
 * (ALPN), and a Remoting client names no protocol.
 */
final class ProtocolSwitch extends FirstByte {

  private final RemotingPort port;
  private final GrpcHttp2ConnectionHandler grpc;
  private final ProtocolNegotiator negotiator;
  private ReadSize readSize;

  ProtocolSwitch(
      RemotingPort port, GrpcHttp2ConnectionHandler grpc, ProtocolNegotiator negotiator) {
    this.port = port;
    this.grpc = grpc;
    this.negotiator = negotiator;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    readSize = ReadSize.install(context.channel().config());
  }

  @Override
  protected void select(ChannelHandlerContext context, int first, ByteBuf bytes) {
    ChannelPipeline pipeline = context.pipeline();
    if (first == 0) {
      takeOver(pipeline);
      pipeline.fireChannelRead(bytes);
      return;
    }
    switchTo(context, negotiator.newHandler(grpc), bytes);
    // The handshake cannot have ended yet: the client has to answer first.
    ChannelHandlerContext tls = pipeline.context(SslHandler.class);
    if (tls != null) {
      pipeline.addAfter(tls.name(), null, new HandshakeWatch((SslHandler) tls.handler()));
    }
  }

  private void takeOver(ChannelPipeline pipeline) {
    for (ChannelHandler handler : pipeline.toMap().values()) {
      if (!(handler instanceof SslHandler)) {
        pipeline.remove(handler);
      }
    }
    // gRPC forgets the connection: it cancels its handshake timeout, and its stop does not wait.
    grpc.notifyUnused();
    SocketConnection connection = port.accept(pipeline.channel());
    readSize.limit(connection::maxReadBytes);
  }

  /** Sees the end of the handshake before gRPC does, which would close the connection. */
  private final class HandshakeWatch extends ChannelInboundHandlerAdapter {

    private final SslHandler tls;

    HandshakeWatch(SslHandler tls) {
      this.tls = tls;
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      if (!(event instanceof SslHandshakeCompletionEvent handshake)) {
        context.fireUserEventTriggered(event);
      } else if (handshake.isSuccess() && tls.applicationProtocol() == null) {
        takeOver(context.pipeline());
      } else {
        context.fireUserEventTriggered(event);
        context.pipeline().remove(this);
      }
    }
  }
}
