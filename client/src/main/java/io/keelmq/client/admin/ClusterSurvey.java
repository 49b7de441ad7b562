package io.keelmq.client.admin;

import io.grpc.Status;
import io.keelmq.client.ClusterStatus;
import io.keelmq.client.KeelException;
import io.keelmq.client.OutcomeUnknown;
import io.keelmq.client.Overloaded;
import io.keelmq.client.RequestRejected;
import io.keelmq.client.Unavailable;
import io.keelmq.client.route.ClientCore;
import io.keelmq.client.route.Failures;
import io.keelmq.common.Durations;
import io.keelmq.common.HostPort;
import io.keelmq.route.RouteTable;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.Code;
import io.keelmq.v1.GetReplicaStatusRequest;
import io.keelmq.v1.GetRoutesRequest;
import io.keelmq.v1.GroupReplica;
import io.keelmq.v1.ListReplicasRequest;
import io.keelmq.v1.ListReplicasResponse;
import io.keelmq.v1.NameServerGrpc;
import io.keelmq.v1.ReplicaRoute;
import io.keelmq.v1.ReplicaStatus;
import io.keelmq.v1.Routes;
import io.keelmq.v1.Voter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Queries all name servers and replicas in parallel; silence means unreachable. Not thread-safe.
 */
public record ClusterSurvey(ClientCore core, boolean withAbsentVoters) {

  private record AskedReplica(ReplicaRoute route, CompletableFuture<ReplicaStatus> status) {}

  private record AskedGroup(
      BrokerGroupRoute route,
      List<AskedReplica> replicas,
      CompletableFuture<ListReplicasResponse> members) {}

  /**
   * @param step how long each server may take
   * @throws Unavailable if no name server answers
   */
  public ClusterStatus run(Duration step) {
    Map<String, CompletableFuture<Routes>> asked = new LinkedHashMap<>();
    for (HostPort server : core.nameServers()) {
      asked.put(server.toString(), askNameServer(server.toString(), step));
    }
    RouteTable table = RouteTable.EMPTY;
    var servers = new ArrayList<ClusterStatus.NameServerState>();
    var problems = new ArrayList<String>();
    for (Map.Entry<String, CompletableFuture<Routes>> each : asked.entrySet()) {
      try {
        Routes routes = core.calls().join(each.getValue(), step);
        table = table.with(routes.getGroupsList());
        servers.add(
            new ClusterStatus.NameServerState(
                each.getKey(), true, routes.getWarmingUp(), "", Optional.of(routes)));
      } catch (OutcomeUnknown | Unavailable | RequestRejected | Overloaded e) {
        servers.add(
            new ClusterStatus.NameServerState(
                each.getKey(), false, false, problem(e, step), Optional.empty()));
        problems.add(each.getKey() + ": " + problem(e, step));
      }
    }
    if (problems.size() == servers.size()) {
      core.channels()
          .refusal()
          .ifPresent(why -> {
            throw new RequestRejected(Code.INVALID_ARGUMENT, why);
          });
      throw new Unavailable(
          Code.NO_LEADER,
          "no name server answered within %s: %s"
              .formatted(Durations.text(step), String.join("; ", problems)));
    }
    return new ClusterStatus(servers, askReplicas(table, servers, step));
  }

  private List<ClusterStatus.GroupState> askReplicas(
      RouteTable table, List<ClusterStatus.NameServerState> servers, Duration step) {
    // All calls start before the first wait.
    List<AskedGroup> asked =
        table.groups().stream().map(group -> ask(group, servers, step)).toList();
    return asked.stream()
        .map(group ->
            new ClusterStatus.GroupState(
                group.route().toBuilder()
                    .addAllTopics(table.topicsOf(group.route().getBrokerGroup()).sorted())
                    .build(),
                group.replicas().stream().map(replica -> stateOf(replica, step)).toList(),
                membersOf(group, step)))
        .toList();
  }

  private AskedGroup ask(
      BrokerGroupRoute group, List<ClusterStatus.NameServerState> servers, Duration step) {
    String name = group.getBrokerGroup();
    var routes = new TreeMap<String, ReplicaRoute>();
    if (withAbsentVoters) {
      for (Voter voter : group.getAbsentVotersList()) {
        routes.put(
            voter.getNode(),
            ReplicaRoute.newBuilder()
                .setNode(voter.getNode())
                .setClientAddress(voter.getClientAddress())
                .build());
      }
    }
    // A voter that is absent at one name server may report to another.
    servers.stream()
        .flatMap(server -> server.routes().stream())
        .flatMap(all -> all.getGroupsList().stream())
        .filter(other ->
            other.getBrokerGroup().equals(name)
                && other.getClusterId().equals(group.getClusterId()))
        .flatMap(other -> other.getReplicasList().stream())
        .forEach(replica -> routes.replace(replica.getNode(), replica));
    group.getLearnersList().forEach(replica -> routes.put(replica.getNode(), replica));
    group.getReplicasList().forEach(replica -> routes.put(replica.getNode(), replica));
    List<AskedReplica> replicas =
        routes.values().stream()
            .map(route -> new AskedReplica(route, askReplica(name, route.getClientAddress(), step)))
            .toList();
    return new AskedGroup(
        group,
        replicas,
        RouteTable.leaderOf(group)
            .map(leader -> askMembers(name, leader.getClientAddress(), step))
            .orElseGet(() ->
                CompletableFuture.completedFuture(ListReplicasResponse.getDefaultInstance())));
  }

  private ClusterStatus.ReplicaState stateOf(AskedReplica asked, Duration step) {
    ReplicaRoute route = asked.route();
    ReplicaStatus status;
    try {
      status = core.calls().join(asked.status(), step);
    } catch (OutcomeUnknown | Unavailable | RequestRejected | Overloaded e) {
      if (e.code() == Code.FORBIDDEN) {
        // The replica answers, so it must not be reported as down.
        throw e;
      }
      return new ClusterStatus.ReplicaState(route, Optional.empty(), problem(e, step));
    }
    var state = new ClusterStatus.ReplicaState(route, Optional.of(status), "");
    return state.reports() ? state : stateOfAbsent(route, status);
  }

  /** The name servers know only the client address of an absent voter, and it may be outdated. */
  private static ClusterStatus.ReplicaState stateOfAbsent(
      ReplicaRoute route, ReplicaStatus status) {
    if (!status.getNode().equals(route.getNode())) {
      return new ClusterStatus.ReplicaState(
          route, Optional.empty(), status.getNode() + " answers at its last known address");
    }
    return new ClusterStatus.ReplicaState(
        route.toBuilder()
            .setRaftAddress(status.getRaftAddress())
            .setOpsAddress(status.getOpsAddress())
            .setSoftwareVersion(status.getSoftwareVersion())
            .build(),
        Optional.of(status),
        "");
  }

  private List<GroupReplica> membersOf(AskedGroup asked, Duration step) {
    try {
      return core.calls().join(asked.members(), step).getReplicasList();
    } catch (OutcomeUnknown | Unavailable | RequestRejected | Overloaded e) {
      // The status of that replica shows that it does not answer or is not the leader.
      return List.of();
    }
  }

  private static String problem(KeelException failure, Duration step) {
    return switch (Status.fromThrowable(failure).getCode()) {
      case DEADLINE_EXCEEDED -> "timed out after " + Durations.text(step);
      case UNAVAILABLE -> Failures.reason(failure);
      default -> failure.getMessage();
    };
  }

  private CompletableFuture<ListReplicasResponse> askMembers(
      String group, String address, Duration step) {
    return core.calls()
        .callAt(
            group,
            address,
            AdminGrpc.getListReplicasMethod(),
            ListReplicasRequest.getDefaultInstance(),
            step);
  }

  private CompletableFuture<Routes> askNameServer(String address, Duration step) {
    return core.calls()
        .callAt(
            "",
            address,
            NameServerGrpc.getGetRoutesMethod(),
            GetRoutesRequest.getDefaultInstance(),
            step);
  }

  private CompletableFuture<ReplicaStatus> askReplica(String group, String address, Duration step) {
    return core.calls()
        .callAt(
            group,
            address,
            AdminGrpc.getGetReplicaStatusMethod(),
            GetReplicaStatusRequest.newBuilder().setWithLimits(true).build(),
            step);
  }
}
