package io.keelmq.broker.serve.cluster;

import io.keelmq.route.RouteTable;

/** What the name servers report about all broker groups. Thread-safe; no call blocks. */
public interface KnownRoutes {

  RouteTable table();

  /** Whether a group that is not in the table does not exist, as far as a name server knows. */
  boolean isComplete();

  /** Adds a listener. It runs after each change, on any thread, and must not block. */
  void onChange(Runnable listener);
}
