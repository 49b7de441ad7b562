package io.keelmq.server;

import io.grpc.ChannelCredentials;
import io.keelmq.common.Negotiators;
import java.net.InetSocketAddress;

/**
 * The network as one server sees it: where its connection to an address really goes. Servers in one
 * JVM each get their own, so that a test can cut the link between any two. Thread-safe.
 */
public interface Dialer {

  /** Connects to each address itself. */
  Dialer DIRECT = address -> address;

  /** Called for each new connection, on an event loop. */
  InetSocketAddress route(InetSocketAddress address);

  /** The same for a connection that only tests whether packets get through. */
  default InetSocketAddress routeProbe(InetSocketAddress address) {
    return route(address);
  }

  /** The same credentials, for a gRPC channel that connects with this dialer. */
  default ChannelCredentials dialing(ChannelCredentials credentials) {
    return equals(DIRECT)
        ? credentials
        : Negotiators.with(
            credentials,
            (connection, standard) -> new DialingHandler(this, standard.newHandler(connection)));
  }
}
