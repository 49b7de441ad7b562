package io.keelmq.server;

import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.keelmq.common.CallHeaders;
import io.keelmq.common.HostPort;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.Set;

/**
 * Further ports of a server, for clients in another network. They serve what its own port does, but
 * their clients get the brokers' outer addresses. Immutable.
 *
 * @param ports empty if the server has no such listener
 */
public record OuterListener(String host, Set<Integer> ports) {

  public static final OuterListener NONE = new OuterListener("", Set.of());

  /** Marks a call that has come through such a port, also when a server forwards it. */
  public static final Metadata.Key<String> HEADER = CallHeaders.key("keelmq-outer");

  public OuterListener {
    ports = Set.copyOf(ports);
  }

  /**
   * Reads a setting that may be missing.
   *
   * @param taken the server's other ports. The port alone tells the listeners apart
   * @throws io.keelmq.common.ConfigurationException naming the key, what was expected and found
   */
  public static Optional<HostPort> address(Settings settings, String key, Set<Integer> taken) {
    if (!settings.isSet(key)) {
      return Optional.empty();
    }
    HostPort address = settings.hostPort(key);
    if (address.port() == 0 || taken.contains(address.port())) {
      throw settings.bad(key, "host:port, with a port that this server does not use otherwise");
    }
    return Optional.of(address);
  }

  /**
   * Call this before the check of callers is added, so that the check sees the client's own
   * headers.
   */
  public NettyServerBuilder addTo(NettyServerBuilder server) {
    if (ports.isEmpty()) {
      return server;
    }
    ports.forEach(port -> server.addListenAddress(new InetSocketAddress(host, port)));
    return server.intercept(
        new ServerInterceptor() {
          @Override
          public <Q, R> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            if (call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR)
                    instanceof InetSocketAddress local
                && ports.contains(local.getPort())) {
              headers.put(HEADER, "true");
            }
            return next.startCall(call, headers);
          }
        });
  }

  /** The other port of a running server. gRPC lists its sockets in no order. */
  public int innerPortOf(Server server) {
    return server.getListenSockets().stream()
        .map(socket -> ((InetSocketAddress) socket).getPort())
        .filter(port -> !ports.contains(port))
        .findFirst()
        .orElseThrow();
  }

  /** For an error about the server's own port: the other ports that may be the cause. */
  public String orThese() {
    return ports.isEmpty() ? "" : " or outer port " + ports.stream().sorted().toList();
  }
}
