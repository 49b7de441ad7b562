package io.keelmq.broker.app;

import io.keelmq.broker.operate.peers.BlockingPoll;
import io.keelmq.broker.operate.peers.DeadConnections;
import io.keelmq.broker.operate.peers.HeldConnections;
import io.keelmq.broker.operate.peers.LeadershipClaim;
import io.keelmq.broker.serve.api.GrpcServers;
import io.keelmq.broker.serve.api.StableListener;
import io.keelmq.broker.serve.cluster.KnownRoutes;
import io.keelmq.common.HostPort;
import io.keelmq.server.OpsServer;
import io.keelmq.server.Scheduler;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects what a broker needs to hold the stable address. Owned by {@link Broker}; any thread may
 * ask for its state.
 */
final class StableAddressParts {
  private static final Logger LOG = LoggerFactory.getLogger(StableAddressParts.class);
  private static final Duration HANDOVER = Duration.ofMillis(1_500);

  private final HostedReplicas groups;
  private final Scheduler scheduler;
  private final StableListener listener;
  private final ScheduledExecutorService timer;
  private final Optional<BlockingPoll> claim;
  private final HeldConnections held = new HeldConnections(HeldConnections.TABLES);
  private final DeadConnections dead;
  private volatile boolean isReleased;

  StableAddressParts(
      HostPort address,
      BrokerOptions options,
      HostedReplicas groups,
      GrpcServers servers,
      KnownRoutes routes) {
    this.groups = groups;
    this.scheduler = servers.port().scheduler();
    this.listener = servers.listenInTurn(address, options.remoting().stablePorts(address.port()));
    this.timer = scheduler.timer("stable-address");
    servers.addService(held.bindService());
    this.dead =
        new DeadConnections(
            address.host(),
            new DeadConnections.Address(listener::arrival, () -> listener.held().isEmpty()),
            () -> routes.table().clientAddresses().stream().sorted().toList(),
            servers.groups().peers());
    var leadership =
        new LeadershipClaim(options.node(), listener::arrival, routes, servers.groups().peers());
    this.claim =
        options.balancesLeaders()
            ? Optional.of(new BlockingPoll("leadership-claim", servers.port(), 1, leadership::poll))
            : Optional.empty();
  }

  void start() {
    timer.scheduleWithFixedDelay(
        this::poll, 0, StableListener.POLL_EVERY.toMillis(), TimeUnit.MILLISECONDS);
    claim.ifPresent(BlockingPoll::start);
  }

  /** Why the broker is not ready for the clients of the address; empty if it is. */
  String obstacle() {
    return listener.obstacle();
  }

  /**
   * Whether keepalived may put the address on this machine, or leave it there. An isolated machine
   * would otherwise take it too, and compete for it when it returns.
   */
  boolean canHold() {
    return !isReleased
        && serves()
        && obstacle().isEmpty()
        && !groups.all().stream()
            .filter(group -> !group.isEmpty())
            .allMatch(HostedReplica::isInMinority);
  }

  void stopClaiming() {
    claim.ifPresent(BlockingPoll::close);
  }

  /** Called after the transfer of leadership. gRPC clients then open new connections. */
  void stopListening() {
    if (listener.isPreferred()) {
      // The poll closes that socket. Its clients may reconnect to this broker's other one, and
      // would fail if that closed in their handshake.
      scheduler.sleep(HANDOVER);
    }
    timer.shutdown();
    listener.close();
  }

  /** Called when all connections have ended: a client would not notice an end after the move. */
  void release() {
    isReleased = true;
  }

  private void poll() {
    try {
      listener.poll(serves(), groups.first().leads());
      dead.poll();
      held.poll(listener.held());
    } catch (RuntimeException e) {
      // A thread's root: the next poll may succeed.
      LOG.warn("the stable address was not checked", e);
    }
  }

  private boolean serves() {
    return groups.standing() != OpsServer.Standing.WITHDRAWN;
  }
}
