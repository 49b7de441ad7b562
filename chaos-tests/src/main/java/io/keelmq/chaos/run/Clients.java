package io.keelmq.chaos.run;

import io.keelmq.chaos.faults.Faults;
import io.keelmq.client.KeelClient;
import io.keelmq.local.LocalCluster;
import java.io.IOException;

/**
 * The load of a run, and the checks of what it saw. Owned by the thread that drives the run.
 *
 * @param <R> the result of the checks
 */
public interface Clients<R> extends AutoCloseable {

  /** Returns when the faults may begin. */
  void start(LocalCluster cluster, KeelClient client) throws IOException;

  /** The number of sends acknowledged so far. */
  long oks();

  /** Stops sending, waits for the last messages, and adds its findings to those of the faults. */
  R judge(Faults faults);

  /** Also called after a start that failed. */
  @Override
  void close();
}
