package io.keelmq.local;

import java.time.Duration;
import java.util.List;

/** Creates broker groups from uninitialized replicas. */
@FunctionalInterface
public interface BrokerGroupBootstrap {

  /**
   * Does the same as {@code keelmq cluster init}; does nothing if the group is already initialized.
   *
   * @param endpoints of the name servers, {@code host:port,host:port}
   * @param nodes the members of the group
   * @throws ClusterFailure whose message says what to do
   */
  void initialize(String endpoints, List<String> nodes, Duration deadline);

  /**
   * Does the same as {@code keelmq cluster groups add}, for each group that is missing.
   *
   * @param groups how many the cluster has afterwards, the first one included
   * @throws ClusterFailure whose message says what to do
   */
  default void addGroups(String endpoints, int groups, int replicas, Duration deadline) {
    throw new ClusterFailure(
        ClusterFailure.Kind.PRECONDITION, "broker groups cannot be added to this cluster");
  }
}
