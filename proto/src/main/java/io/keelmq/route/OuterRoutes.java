package io.keelmq.route;

import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.ReplicaRoute;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/** The routes as clients need them that come through an outer listener. Stateless. */
public final class OuterRoutes {

  private OuterRoutes() {}

  /** The outer address for each client address that has one. Several may share it. */
  public static Map<String, String> addresses(Collection<BrokerGroupRoute> groups) {
    var outer = new HashMap<String, String>();
    for (BrokerGroupRoute group : groups) {
      group.getAbsentVotersList().stream()
          .filter(voter -> !voter.getOuterAddress().isEmpty())
          .forEach(voter -> outer.putIfAbsent(voter.getClientAddress(), voter.getOuterAddress()));
      Stream.concat(group.getReplicasList().stream(), group.getLearnersList().stream())
          .filter(replica -> !replica.getOuterAddress().isEmpty())
          .forEach(replica -> outer.put(replica.getClientAddress(), replica.getOuterAddress()));
    }
    return outer;
  }

  /**
   * Puts the outer addresses in place of the stable ones, which belong to the inner network. So an
   * outer address that all brokers share is a stable address too.
   */
  public static BrokerGroupRoute of(BrokerGroupRoute group) {
    BrokerGroupRoute.Builder outer = group.toBuilder();
    for (ReplicaRoute.Builder replica : outer.getReplicasBuilderList()) {
      if (!replica.getOuterAddress().isEmpty()) {
        replica.setStableAddress(replica.getOuterAddress()).clearHoldsStableAddress();
        if (replica.hasRemoting()) {
          replica
              .getRemotingBuilder()
              .setStableAddress(replica.getOuterAddress())
              .clearVacatesStableAddress();
        }
      }
    }
    return outer.build();
  }
}
