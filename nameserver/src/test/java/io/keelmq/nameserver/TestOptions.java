package io.keelmq.nameserver;

import io.keelmq.common.HostPort;
import io.keelmq.edge.guard.SecurityOptions;
import io.keelmq.rocketmq.Namespaces;
import io.keelmq.rocketmq.ResolveNames;
import io.keelmq.server.OuterListener;
import java.time.Duration;

/** Options of a name server for tests. */
final class TestOptions {
  private TestOptions() {}

  /** With the default settings for RocketMQ's clients. */
  static NameServerOptions of(
      HostPort listen,
      HostPort opsListen,
      Duration warmUp,
      Duration replicaExpiry,
      SecurityOptions security) {
    return new NameServerOptions(
        listen,
        OuterListener.NONE,
        opsListen,
        warmUp,
        replicaExpiry,
        security,
        Namespaces.FALLBACK,
        ResolveNames.AUTO,
        true);
  }
}
