package io.keelmq.broker.operate.peers;

import io.keelmq.broker.serve.cluster.KnownRoutes;
import io.keelmq.broker.serve.rpc.BrokerGroups;
import io.keelmq.route.RouteTable;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.BrokerGroup;
import io.keelmq.v1.ListBrokerGroupsRequest;
import io.keelmq.v1.ReplicaRoute;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Finds the replicas on this broker whose groups were removed from the cluster, also while this
 * broker was down. Their data is deleted, so a route is not enough: the first group of the same
 * cluster has to confirm the removal. Owned by its {@link BlockingPoll}.
 */
public final class RemovedReplicas {

  private final BrokerGroups groups;
  private final KnownRoutes routes;
  private final Predicate<String> isHosted;
  private final Consumer<String> onRemoved;
  private final ReplicaQueries leaders;

  /**
   * @param onRemoved receives a group for as long as it is hosted; may block
   */
  public RemovedReplicas(
      BrokerGroups groups,
      KnownRoutes routes,
      Predicate<String> isHosted,
      Consumer<String> onRemoved) {
    this.groups = groups;
    this.routes = routes;
    this.isHosted = isHosted;
    this.onRemoved = onRemoved;
    this.leaders = new ReplicaQueries(groups.peers(), groups.first());
  }

  public void poll() {
    routes
        .table()
        .group(groups.first())
        .filter(first -> first.getRemovedGroupsList().stream().anyMatch(isHosted))
        .flatMap(RouteTable::leaderOf)
        .map(ReplicaRoute::getClientAddress)
        .filter(leader -> groups.clusterId().flatMap(id -> leaders.status(leader, id)).isPresent())
        .stream()
        .flatMap(leader ->
            leaders
                .ask(
                    leader,
                    AdminGrpc.getListBrokerGroupsMethod(),
                    ListBrokerGroupsRequest.getDefaultInstance())
                .stream())
        .flatMap(listed -> listed.getGroupsList().stream())
        .filter(BrokerGroup::getRemoved)
        .map(BrokerGroup::getBrokerGroup)
        .filter(isHosted)
        .forEach(onRemoved);
  }
}
