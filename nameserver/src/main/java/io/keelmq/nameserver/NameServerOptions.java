package io.keelmq.nameserver;

import io.keelmq.common.HostPort;
import io.keelmq.edge.guard.SecurityOptions;
import io.keelmq.remoting.RemotingOptions;
import io.keelmq.rocketmq.Namespaces;
import io.keelmq.rocketmq.ResolveNames;
import io.keelmq.server.OuterListener;
import io.keelmq.server.Settings;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The configuration of a name server. Immutable.
 *
 * @param outer the port for clients in another network
 * @param warmUp how long after the start the routes are marked as possibly incomplete
 * @param replicaExpiry how long a replica may be silent before it is removed from the routes
 * @param security how clients are authenticated
 * @param namespaces how a RocketMQ client's namespace is interpreted; brokers have the same setting
 * @param resolveNames whether routes have IP addresses for host names; the same at brokers
 * @param servesRemoting whether RocketMQ's Remoting protocol is served beside gRPC
 */
record NameServerOptions(
    HostPort listen,
    OuterListener outer,
    HostPort opsListen,
    Duration warmUp,
    Duration replicaExpiry,
    SecurityOptions security,
    Namespaces namespaces,
    ResolveNames resolveNames,
    boolean servesRemoting) {

  private static final List<Settings.Key> OWN_KEYS =
      List.of(
          Settings.key(
              "listen",
              "127.0.0.1:9876",
              "Address on which the name server accepts brokers and clients."),
          Settings.key("outer.listen", "", "Second address, for clients in another network."),
          Settings.key(
              "ops.listen", "127.0.0.1:9877", "HTTP address for metrics and health checks."),
          Settings.key(
              "warm.up",
              "3s",
              "How long after its start the name server treats its routes as incomplete."),
          Settings.key(
              "replica.expiry",
              "4s",
              "A replica that has not reported for this long is removed from the routes."),
          Namespaces.KEY,
          ResolveNames.KEY,
          RemotingOptions.SWITCH);

  static final List<Settings.Key> KEYS =
      Stream.concat(OWN_KEYS.stream(), SecurityOptions.KEYS.stream()).toList();

  /** Throws ConfigurationException. */
  static NameServerOptions from(Settings settings) {
    HostPort listen = settings.hostPort("listen");
    HostPort opsListen = settings.hostPort("ops.listen");
    var options =
        new NameServerOptions(
            listen,
            OuterListener.address(
                    settings, "outer.listen", Set.copyOf(List.of(listen.port(), opsListen.port())))
                .map(outer -> new OuterListener(outer.host(), Set.of(outer.port())))
                .orElse(OuterListener.NONE),
            opsListen,
            settings.duration("warm.up", Duration.ZERO, Duration.ofMinutes(5)),
            // Replicas report every second: with less, one late report would remove them.
            settings.duration("replica.expiry", Duration.ofSeconds(2), Duration.ofMinutes(5)),
            SecurityOptions.of(settings),
            Namespaces.of(settings),
            ResolveNames.of(settings),
            RemotingOptions.isOn(settings));
    if (options.listen.port() != 0 && options.listen.equals(options.opsListen)) {
      throw settings.bad("ops.listen", "a port other than that of listen");
    }
    return options;
  }
}
