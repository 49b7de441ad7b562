package io.keelmq.nameserver;

import io.keelmq.common.HostPort;
import io.keelmq.remoting.Connection;
import io.keelmq.remoting.OfferedBrokers;
import io.keelmq.route.TopicLayout;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.Code;
import io.keelmq.v1.ReplicaReport;
import io.keelmq.v1.ReplicaRoute;
import io.keelmq.v1.Routes;
import io.keelmq.v1.TopicRoute;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * The current routes, for reports, queries and watchers. Thread-safe: the lock guards the registry,
 * the version and the built routes. It is held briefly, and never during a callback.
 *
 * <p>For {@code warm.up} after the start the routes are marked as warming up: a missing replica may
 * not have reported yet. An empty name server cannot know how many replicas there are, so it waits
 * for a configured time, by default three report intervals.
 */
final class RouteDirectory {

  /** The metrics of one group. */
  record GroupGauges(String group, long term, boolean leaderKnown, int replicas) {}

  private final LongSupplier clockMillis;
  private final long warmUntilMillis;
  private final Runnable onChange;
  private final BrokerGroupRegistry registry;
  private long version = 1;
  private boolean warmingUp;
  private RouteSnapshot watched;
  private OfferedBrokers offered;

  /** The replicas as they were at the last report, before any expired in the silence after it. */
  private List<BrokerGroupRoute> lastHeard = List.of();

  /**
   * @param clockMillis monotonic; of any origin
   * @param onChange called after every change of the routes, without the lock; must not block
   */
  RouteDirectory(NameServerOptions options, LongSupplier clockMillis, Runnable onChange) {
    this.clockMillis = clockMillis;
    this.onChange = onChange;
    long nowMillis = clockMillis.getAsLong();
    this.warmUntilMillis = nowMillis + options.warmUp().toMillis();
    this.warmingUp = nowMillis < warmUntilMillis;
    this.registry = new BrokerGroupRegistry(options.replicaExpiry().toMillis(), nowMillis);
  }

  ReportOutcome report(long stream, ReplicaReport report) {
    // Without the lock: there may be thousands of topics.
    Optional<String> fault = ReportChecks.fault(report);
    if (fault.isPresent()) {
      return new ReportOutcome.Rejected(Code.INVALID_ARGUMENT, "replica report: " + fault.get());
    }
    ReportOutcome outcome;
    synchronized (this) {
      outcome = registry.report(stream, report, clockMillis.getAsLong());
      if (!(outcome instanceof ReportOutcome.Accepted accepted)) {
        return outcome;
      }
      if (!accepted.changed()) {
        // Another replica may have left since the last report.
        lastHeard = replicas();
        return outcome;
      }
      changed();
      lastHeard = replicas();
    }
    onChange.run();
    return outcome;
  }

  void streamEnded(long stream) {
    synchronized (this) {
      if (!registry.streamEnded(stream, clockMillis.getAsLong())) {
        return;
      }
      changed();
    }
    onChange.run();
  }

  /** Removes silent replicas from the routes and ends the warm-up when it is due. */
  void tick() {
    synchronized (this) {
      long nowMillis = clockMillis.getAsLong();
      boolean warmedUp = warmingUp && nowMillis >= warmUntilMillis;
      boolean expired = registry.expire(nowMillis);
      if (!warmedUp && !expired) {
        return;
      }
      warmingUp &= !warmedUp;
      changed();
    }
    onChange.run();
  }

  /** The routes with the latest applied indexes. */
  synchronized Routes routes() {
    return Routes.newBuilder()
        .setWarmingUp(warmingUp)
        .setVersion(version)
        .addAllGroups(registry.routes())
        .build();
  }

  /** The routes without topics and applied indexes. */
  synchronized Routes onlyReplicas() {
    return Routes.newBuilder()
        .setWarmingUp(warmingUp)
        .setVersion(version)
        .addAllGroups(replicas())
        .build();
  }

  /** The routes for watchers. The same object until they change. */
  synchronized RouteSnapshot watched() {
    if (watched == null) {
      watched = new RouteSnapshot(version, warmingUp, registry.watched());
    }
    return watched;
  }

  /** The route of a topic; empty if no group reports the topic. */
  synchronized Optional<TopicPlace> place(String topic) {
    return registry.place(topic);
  }

  /** The queues of a topic; empty if no group reports the topic. */
  synchronized Optional<TopicLayout> layout(String topic) {
    return registry.layout(topic);
  }

  /** The names of all topics, in no order and with repeats. */
  List<String> topics() {
    return watched().groups().stream()
        .flatMap(group -> group.topics().stream())
        .map(TopicRoute::getTopic)
        .toList();
  }

  /**
   * The brokers for Remoting clients, or the last ones while this server {@link #hasLostBrokers}.
   * The same object until the routes change.
   */
  synchronized OfferedBrokers offered() {
    if (offered == null) {
      offered = new OfferedBrokers(offerable());
    }
    return offered;
  }

  /** The same for the listener that a connection has come through. */
  synchronized OfferedBrokers offeredAt(Connection connection) {
    return connection.isOuter() ? OfferedBrokers.at(connection, offerable()) : offered();
  }

  /** Whether brokers report here, and during the warm-up, whether all voters of their groups do. */
  synchronized boolean knowsBrokers() {
    return registry.groups().stream().anyMatch(RegisteredBrokerGroup::isAlive)
        && (!warmingUp
            || (!offered().isEmpty()
                && replicas().stream().allMatch(group -> group.getAbsentVotersCount() == 0)));
  }

  /** Whether all brokers have stopped reporting here, and their groups are not forgotten yet. */
  synchronized boolean hasLostBrokers() {
    return !warmingUp
        && !registry.groups().isEmpty()
        && registry.groups().stream().noneMatch(RegisteredBrokerGroup::isAlive);
  }

  private List<BrokerGroupRoute> offerable() {
    return hasLostBrokers() ? lastHeard : replicas();
  }

  private List<BrokerGroupRoute> replicas() {
    return watched().groups().stream().map(PublishedRoute::replicas).toList();
  }

  /** The replicas of all groups to which calls can be forwarded, best first. */
  synchronized List<HostPort> calls() {
    return registry.calls();
  }

  /** The client addresses of all brokers, those of the group with the lowest name first. */
  synchronized List<String> brokers() {
    return watched().groups().stream()
        .flatMap(group -> group.replicas().getReplicasList().stream())
        .map(ReplicaRoute::getClientAddress)
        .distinct()
        .toList();
  }

  /**
   * The addresses that routes can have: those of all voters, present or not, and the stable ones.
   */
  synchronized List<HostPort> addressesInRoutes() {
    var addresses = new ArrayList<>(offered().stableAddresses());
    for (RegisteredBrokerGroup group : registry.groups()) {
      addresses.addAll(group.voters());
      group.stableAddress().ifPresent(addresses::add);
    }
    return addresses;
  }

  synchronized boolean isWarmingUp() {
    return warmingUp;
  }

  /** How many present replicas claim to lead the group's highest term. */
  synchronized int leadersClaimed(String group) {
    return registry.group(group).map(RegisteredBrokerGroup::leadersClaimed).orElse(0);
  }

  /** The size of all topics in the routes. */
  synchronized long topicBytes() {
    return registry.topicBytes();
  }

  synchronized List<GroupGauges> gauges() {
    var gauges = new ArrayList<GroupGauges>();
    registry
        .groups()
        .forEach(group ->
            gauges.add(
                new GroupGauges(
                    group.name(),
                    group.term(),
                    !group.leaderNode().isEmpty(),
                    group.presentReplicas())));
    return gauges;
  }

  private void changed() {
    version++;
    watched = null;
    offered = null;
  }
}
