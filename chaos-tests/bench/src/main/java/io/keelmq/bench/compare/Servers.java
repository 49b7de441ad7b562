package io.keelmq.bench.compare;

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

  /** Servers that {@link Jvms} has started. */
  record Foreign(String endpoints, String nameServers, List<Long> pids) implements Servers {

    Foreign(String endpoints, List<Long> pids) {
      this(endpoints, endpoints, pids);
    }
  }
}
