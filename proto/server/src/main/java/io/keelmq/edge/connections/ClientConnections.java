package io.keelmq.edge.connections;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCredentials;
import io.grpc.ServerStreamTracer;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.keelmq.common.Negotiators;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;

/**
 * Gives the calls of one server their {@link ClientConnection}, and refuses the hosts whose clients
 * were just turned away. Thread-safe.
 *
 * <p>The refusal has to come before the handshake, when only the host is known. It is short, so
 * that operators and other programs on that host can still connect.
 */
public final class ClientConnections {

  /** SDKs repeat a send at once, and a poll after a second. */
  static final long REFUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

  private final LongSupplier nanos;

  /** Until when each host is refused. At most one entry for each connection that was open. */
  private final Map<InetAddress, Long> refused = new ConcurrentHashMap<>();

  public ClientConnections(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /** Wraps the server's credentials, which are the only way to its connections. */
  public ServerCredentials watch(ServerCredentials credentials) {
    return Negotiators.with(
        credentials,
        (connection, standard) -> {
          var client = new ClientConnection(this, connection);
          connection.decoder().frameListener(client.before(connection.decoder().frameListener()));
          long now = nanos.getAsLong();
          refused.values().removeIf(until -> now - until >= 0);
          ChannelHandler handshake = standard.newHandler(connection);
          return refused.isEmpty() ? handshake : new HostCheck(handshake);
        });
  }

  /**
   * Add it to the same server.
   *
   * @param chosen whether a call gets its connection, by the full name of its method and its
   *     headers
   */
  public ServerStreamTracer.Factory tracer(BiPredicate<String, Metadata> chosen) {
    var none = new ServerStreamTracer() {};
    return new ServerStreamTracer.Factory() {
      @Override
      public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        ClientConnection.Call call = ClientConnection.READING.get();
        if (call == null || !chosen.test(method, headers)) {
          return none;
        }
        return new ServerStreamTracer() {
          @Override
          public Context filterContext(Context context) {
            return context.withValue(ClientConnection.CURRENT, call);
          }
        };
      }
    };
  }

  void refuse(SocketAddress client) {
    if (client instanceof InetSocketAddress from) {
      refused.put(from.getAddress(), nanos.getAsLong() + REFUSE_NANOS);
    }
  }

  /** Closes a new connection, or leaves it to the handshake. */
  private final class HostCheck extends ChannelHandlerAdapter {

    private final ChannelHandler handshake;

    HostCheck(ChannelHandler handshake) {
      this.handshake = handshake;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      if (context.channel().remoteAddress() instanceof InetSocketAddress from
          && refused.containsKey(from.getAddress())) {
        context.close();
      } else {
        context.pipeline().replace(this, null, handshake);
      }
    }
  }
}
