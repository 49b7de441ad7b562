package io.keelmq.broker.app;

import io.keelmq.client.ClientClosed;
import io.keelmq.client.KeelClient;
import io.keelmq.common.HostPort;
import io.keelmq.edge.Users;
import io.keelmq.v1.Code;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The broker's client of its own cluster, for the console and RocketMQ's admin service. It connects
 * at its first use. Thread-safe.
 */
final class OwnClient implements Supplier<KeelClient> {
  /** A page waits this long for a broker group that is down. */
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final List<HostPort> nameServers;
  private final Users users;
  private Optional<KeelClient> client = Optional.empty();
  private boolean closed;

  OwnClient(List<HostPort> nameServers, Users users) {
    this.nameServers = nameServers;
    this.users = users;
  }

  @Override
  public synchronized KeelClient get() {
    if (closed) {
      throw new ClientClosed(Code.SHUTTING_DOWN, "the broker is shutting down");
    }
    if (client.isEmpty()) {
      KeelClient.Builder builder =
          KeelClient.builder()
              .callTimeout(TIMEOUT)
              .endpoints(
                  nameServers.stream().map(HostPort::toString).collect(Collectors.joining(",")));
      users.ofCluster().ifPresent(user -> builder.user(user.accessKey(), user.secret()));
      client = Optional.of(builder.build());
    }
    return client.get();
  }

  synchronized void close() {
    closed = true;
    client.ifPresent(KeelClient::close);
  }
}
