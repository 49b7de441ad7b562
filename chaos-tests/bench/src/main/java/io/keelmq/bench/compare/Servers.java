package io.keelmq.bench.compare;

import java.time.Duration;
import java.util.List;

/** The running brokers and name servers of a contender. They end with the sandbox. */
interface Servers {

  Duration DEADLINE = Duration.ofMinutes(3);

  /** For the client, separated by commas. */
  String endpoints();

  List<Long> pids();
}
