package io.keelmq.bench.compare;

import java.util.List;

/** The brokers and name servers of a contender, once they run. */
interface Servers {

  /** For the client, separated by commas. */
  String endpoints();

  List<Long> pids();

  /** Servers of another project, which {@link Jvms} has started. */
  record Foreign(String endpoints, List<Long> pids) implements Servers {}
}
