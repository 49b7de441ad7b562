package io.keelmq.client;

import io.keelmq.route.RouteTable;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.Code;
import io.keelmq.v1.GroupReplica;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReplicaRoute;
import io.keelmq.v1.ReplicaStatus;
import io.keelmq.v1.Routes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The status that the name servers and the replicas report at one moment. Immutable.
 *
 * @param nameServers in the order of the client's endpoints
 * @param groups sorted by name
 */
public record ClusterStatus(List<NameServerState> nameServers, List<GroupState> groups) {

  public ClusterStatus {
    nameServers = List.copyOf(nameServers);
    groups = List.copyOf(groups);
  }

  /**
   * The broker groups that have this member, by name. In a cluster with one group, that group,
   * member or not; its name is empty, as in the calls of {@link Admin}.
   *
   * @throws Unavailable if a group has no leader that reports its members
   */
  public List<String> groupsOf(String node) {
    List<GroupState> initialized =
        groups.stream().filter(group -> RouteTable.isInitialized(group.route())).toList();
    if (initialized.size() < 2) {
      return List.of("");
    }
    var names = new ArrayList<String>();
    for (GroupState group : initialized) {
      String name = group.route().getBrokerGroup();
      if (group.members().isEmpty()) {
        throw new Unavailable(
            Code.NO_LEADER, "group %s has no leader that reports its members".formatted(name));
      }
      if (group.members().stream().anyMatch(member -> member.getNode().equals(node))) {
        names.add(name);
      }
    }
    return names;
  }

  /**
   * One name server.
   *
   * @param reachable false: it did not answer; {@code problem} says why
   * @param warmingUp true: it has just started and does not know all replicas yet
   * @param routes its own, not merged with those of others; empty if it did not answer
   */
  public record NameServerState(
      String address,
      boolean reachable,
      boolean warmingUp,
      String problem,
      Optional<Routes> routes) {}

  /**
   * One broker group.
   *
   * @param route merged from all name servers
   * @param replicas by node
   * @param members by node, as the group's leader reports them; empty if it does not answer
   */
  public record GroupState(
      BrokerGroupRoute route, List<ReplicaState> replicas, List<GroupReplica> members) {
    public GroupState {
      replicas = List.copyOf(replicas);
      members = List.copyOf(members);
    }

    /** One sentence for each node name that several running brokers have. */
    public List<String> duplicateNodes() {
      return route.getDuplicateNodesList().stream()
          .map(each ->
              "%d brokers report as %s: %s"
                  .formatted(
                      each.getClientAddressesCount(),
                      each.getNode(),
                      String.join(", ", each.getClientAddressesList())))
          .toList();
    }

    /** Whether the group waits for {@code cluster init}. One that is only cut off does not. */
    public boolean awaitsInitialization() {
      List<ReplicaState> reporting = replicas.stream().filter(ReplicaState::reports).toList();
      return !reporting.isEmpty()
          && reporting.stream()
              .allMatch(each -> each.route().getRole() == ReplicaRole.UNINITIALIZED)
          && (route.getAbsentVotersCount() == 0 || route.getClusterId().isEmpty());
    }
  }

  /**
   * One replica.
   *
   * @param status as it reports it; empty if it is unreachable
   * @param problem why it is unreachable; empty if it is reachable
   */
  public record ReplicaState(ReplicaRoute route, Optional<ReplicaStatus> status, String problem) {
    public boolean reachable() {
      return status.isPresent();
    }

    /** False for a voter that only {@link Admin#clusterStatusOfAllVoters} lists. */
    public boolean reports() {
      return route.getRole() != ReplicaRole.REPLICA_ROLE_UNSPECIFIED;
    }
  }
}
