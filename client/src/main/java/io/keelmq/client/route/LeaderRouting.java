package io.keelmq.client.route;

import io.keelmq.route.RouteTable;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReplicaRoute;
import io.keelmq.v1.Voter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Chooses the replica to call: the leader if it is known and has not just failed, otherwise a ready
 * replica, which forwards, otherwise any, and last a voter that does not report to the name
 * servers. A silent replica is called only if all are silent. A group's load balancer replaces that
 * choice, unless no connection to it can be opened. Owned by the loop.
 */
public final class LeaderRouting {

  /** How long a failed replica is called only if there is no other. */
  static final long AVOID_MILLIS = 1_000;

  /** How long an answer that names the leader takes precedence over the route. */
  static final long HINT_MILLIS = 3_000;

  /** For messages. No node has a name with a space. */
  static final String ANY_NODE = "a broker";

  private static final int MAX_MARKS = 1_024;

  private final ClientLoop loop;
  private final RouteCache routes;
  private final Channels channels;
  private final Map<String, Long> avoidUntilNanos = new HashMap<>();
  private final Map<String, Hint> leaderHints = new HashMap<>();

  /**
   * The chosen replica, with the term of the route and whether a leader was known.
   *
   * @param node {@link #ANY_NODE} at a stable address
   */
  public record Target(String group, String node, String address, long term, boolean leaderKnown) {}

  private record Hint(String node, long term, long untilNanos) {}

  LeaderRouting(ClientLoop loop, RouteCache routes, Channels channels) {
    this.loop = loop;
    this.routes = routes;
    this.channels = channels;
  }

  /**
   * @param group empty: the first initialized one
   * @param anyReplica true: a random ready replica, which can be the leader
   */
  public Optional<Target> pick(String group, boolean anyReplica) {
    Optional<BrokerGroupRoute> found =
        group.isEmpty() ? routes.defaultGroup() : routes.table().group(group);
    if (found.isEmpty()) {
      return Optional.empty();
    }
    BrokerGroupRoute route = found.get();
    String leader = leaderNode(route);
    Optional<String> stable = RouteTable.loadBalancerOf(route);
    if (stable.isPresent()
        && RouteTable.isInitialized(route)
        && channels.mayConnect(stable.get())) {
      return Optional.of(
          new Target(
              route.getBrokerGroup(), ANY_NODE, stable.get(), route.getTerm(), !leader.isEmpty()));
    }
    ReplicaRoute best = null;
    int bestRank = Integer.MAX_VALUE;
    for (ReplicaRoute replica : shuffled(route)) {
      if (replica.getRole() == ReplicaRole.UNINITIALIZED || replica.getClientAddress().isEmpty()) {
        continue;
      }
      boolean leads = replica.getNode().equals(leader);
      boolean reports = replica.getRole() != ReplicaRole.REPLICA_ROLE_UNSPECIFIED;
      int rank = leads && !anyReplica ? 0 : replica.getReady() ? 1 : leads ? 2 : reports ? 3 : 4;
      if (channels.isSilent(replica.getClientAddress())) {
        rank += 20;
      } else if (isAvoided(replica.getClientAddress())) {
        rank += 10;
      }
      if (rank < bestRank) {
        bestRank = rank;
        best = replica;
      }
    }
    if (best == null) {
      return Optional.empty();
    }
    return Optional.of(
        new Target(
            route.getBrokerGroup(),
            best.getNode(),
            best.getClientAddress(),
            route.getTerm(),
            !leader.isEmpty()));
  }

  /** True if the routes name another replica as the leader, and it has not just failed. */
  public boolean leadsElsewhere(Target target) {
    Optional<BrokerGroupRoute> route = routes.table().group(target.group());
    if (route.isEmpty() || target.node().equals(ANY_NODE)) {
      return false;
    }
    Optional<ReplicaRoute> leader = RouteTable.leaderOf(route.get());
    return leader.isPresent()
        && !leader.get().getClientAddress().equals(target.address())
        && !isAvoided(leader.get().getClientAddress())
        && !channels.isSilent(leader.get().getClientAddress());
  }

  /**
   * {@link #leadsElsewhere}, known only since the target was chosen. So a target that was chosen
   * because the leader was unreachable is not left at every route update.
   */
  public boolean leaderMoved(Target target) {
    return leadsElsewhere(target)
        && routes
            .table()
            .group(target.group())
            .map(route -> route.getTerm() > target.term() || !target.leaderKnown())
            .orElse(false);
  }

  public void failed(Target target) {
    if (avoidUntilNanos.size() >= MAX_MARKS) {
      avoidUntilNanos.clear();
    }
    avoidUntilNanos.put(target.address(), loop.nanoTime() + AVOID_MILLIS * 1_000_000);
    leaderHints.remove(target.group());
  }

  public void worked(Target target) {
    avoidUntilNanos.remove(target.address());
  }

  /** Records the leader that a replica has named. */
  public void hint(Target from, String leaderNode) {
    if (leaderNode.isEmpty() || leaderNode.equals(from.node())) {
      return;
    }
    long until = loop.nanoTime() + HINT_MILLIS * 1_000_000;
    leaderHints.put(from.group(), new Hint(leaderNode, from.term(), until));
  }

  private String leaderNode(BrokerGroupRoute route) {
    Hint hint = leaderHints.get(route.getBrokerGroup());
    if (hint != null) {
      if (hint.term() >= route.getTerm() && hint.untilNanos() - loop.nanoTime() > 0) {
        return hint.node();
      }
      leaderHints.remove(route.getBrokerGroup());
    }
    return route.getLeaderNode();
  }

  private boolean isAvoided(String address) {
    Long until = avoidUntilNanos.get(address);
    if (until == null) {
      return false;
    }
    if (until - loop.nanoTime() <= 0) {
      avoidUntilNanos.remove(address);
      return false;
    }
    return true;
  }

  /** The replicas in a random order. Those that do not report to the name servers have no role. */
  private static List<ReplicaRoute> shuffled(BrokerGroupRoute route) {
    var replicas = new ArrayList<>(route.getReplicasList());
    for (Voter absent : route.getAbsentVotersList()) {
      replicas.add(
          ReplicaRoute.newBuilder()
              .setNode(absent.getNode())
              .setClientAddress(absent.getClientAddress())
              .build());
    }
    Collections.shuffle(replicas, ThreadLocalRandom.current());
    return replicas;
  }
}
