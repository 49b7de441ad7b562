package io.keelmq.bench.compare;

import java.io.IOException;
import java.util.List;

/** The brokers and name servers of a contender, once they run. */
interface Servers {

  /** For the client, separated by commas. */
  String endpoints();

  /** For RocketMQ's admin tools. */
  default String nameServers() {
    return endpoints();
  }

  List<Long> pids();

  /** The process of the broker that leads. */
  default long leaderPid() throws IOException {
    throw new UnsupportedOperationException("these servers have no failover");
  }

  /** Starts the brokers whose processes have ended. */
  default void restartKilled() throws IOException {
    throw new UnsupportedOperationException("these servers have no failover");
  }

  /** Servers that {@link Jvms} has started. */
  record Foreign(String endpoints, List<Long> pids) implements Servers {}
}
