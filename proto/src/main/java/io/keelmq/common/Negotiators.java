package io.keelmq.common;

import io.grpc.ChannelCredentials;
import io.grpc.ServerCredentials;
import io.grpc.internal.ObjectPool;
import io.grpc.netty.shaded.io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.shaded.io.grpc.netty.InternalNettyChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiator.ClientFactory;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiator.ServerFactory;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.util.AsciiString;
import java.util.concurrent.Executor;

/**
 * Gives access to each new connection of a gRPC channel or server. gRPC offers that only to their
 * credentials. Stateless.
 */
public final class Negotiators {

  /** Creates the first handler of a connection, before it connects. */
  public interface Setup {
    ChannelHandler handler(GrpcHttp2ConnectionHandler connection, ProtocolNegotiator standard);
  }

  private Negotiators() {}

  /** The same credentials, with another setup of their connections. */
  public static ChannelCredentials with(ChannelCredentials credentials, Setup setup) {
    ClientFactory standard = InternalNettyChannelCredentials.toNegotiator(credentials);
    return InternalNettyChannelCredentials.create(
        new ClientFactory() {
          @Override
          public ProtocolNegotiator newNegotiator() {
            return new Negotiator(standard.newNegotiator(), setup);
          }

          @Override
          public int getDefaultPort() {
            return standard.getDefaultPort();
          }
        });
  }

  /** The same for a server. */
  public static ServerCredentials with(ServerCredentials credentials, Setup setup) {
    ServerFactory standard = InternalNettyServerCredentials.toNegotiator(credentials);
    return InternalNettyServerCredentials.create(
        new ServerFactory() {
          @Override
          public ProtocolNegotiator newNegotiator(ObjectPool<? extends Executor> offload) {
            return new Negotiator(standard.newNegotiator(offload), setup);
          }
        });
  }

  private record Negotiator(ProtocolNegotiator standard, Setup setup)
      implements ProtocolNegotiator {
    @Override
    public AsciiString scheme() {
      return standard.scheme();
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler connection) {
      return setup.handler(connection, standard);
    }

    @Override
    public void close() {
      standard.close();
    }
  }
}
