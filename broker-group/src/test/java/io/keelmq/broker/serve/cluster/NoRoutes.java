package io.keelmq.broker.serve.cluster;

import io.keelmq.route.RouteTable;

/** The routes of a broker that knows no name server. */
public final class NoRoutes implements KnownRoutes {
  @Override
  public RouteTable table() {
    return RouteTable.EMPTY;
  }

  @Override
  public boolean isComplete() {
    return true;
  }

  @Override
  public void onChange(Runnable listener) {
    // There are no changes.
  }
}
