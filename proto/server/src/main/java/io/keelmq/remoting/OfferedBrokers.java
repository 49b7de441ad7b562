package io.keelmq.remoting;

import io.keelmq.common.HostPort;
import io.keelmq.route.OuterRoutes;
import io.keelmq.route.RouteTable;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.RemotingOffer;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReplicaRoute;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The brokers to which Remoting clients can be sent. Name servers build routes from it, and brokers
 * find in it what the routes of a caller say. Immutable.
 */
public final class OfferedBrokers {

  /** The best first. A broker has the worst standing of its replicas. */
  private enum Standing {
    READY,
    /** It forwards sends, but its replicas may lag. Clients keep a route for 30 s. */
    NOT_READY,
    /** Used only if there is no other broker. */
    WITHDRAWN
  }

  /**
   * One broker.
   *
   * @param address its own client address
   */
  public record Broker(String address, RemotingOffer offer) {

    public boolean hasStableAddress() {
      return !offer.getStableAddress().isEmpty();
    }

    /** The address in routes. */
    public HostPort target() {
      if (hasStableAddress()) {
        return HostPort.parse(offer.getStableAddress());
      }
      HostPort own = HostPort.parse(address);
      return offer.getPort() == 0 ? own : new HostPort(own.host(), offer.getPort());
    }
  }

  private final Map<String, RemotingOffer> offers = new HashMap<>();
  private final Map<String, Standing> standings = new HashMap<>();
  private final Set<String> leaders = new HashSet<>();
  private final boolean leaderFirst;
  private final boolean avoidsStableAddress;
  private final int retryQueues;

  /**
   * @param groups their topics are not needed
   */
  public OfferedBrokers(Collection<BrokerGroupRoute> groups) {
    int mostQueues = 1;
    for (BrokerGroupRoute group : groups) {
      RouteTable.leaderOf(group).ifPresent(leader -> leaders.add(leader.getClientAddress()));
      for (ReplicaRoute replica : group.getReplicasList()) {
        if (replica.hasRemoting() && replica.getRole() != ReplicaRole.UNINITIALIZED) {
          offers.putIfAbsent(replica.getClientAddress(), replica.getRemoting());
          standings.merge(
              replica.getClientAddress(),
              standing(group, replica),
              (one, other) -> one.compareTo(other) > 0 ? one : other);
          mostQueues = Math.max(mostQueues, replica.getRemoting().getBrokerGroups());
        }
      }
    }
    leaders.removeIf(leader -> standings.get(leader) != Standing.READY);
    this.leaderFirst = offers.values().stream().allMatch(RemotingOffer::getLeaderFirst);
    this.retryQueues = mostQueues;
    this.avoidsStableAddress =
        offers.values().stream().anyMatch(RemotingOffer::getVacatesStableAddress)
            && standings.values().stream().anyMatch(each -> each != Standing.WITHDRAWN);
  }

  /** The brokers for the clients of the listener that a connection has come through. */
  public static OfferedBrokers at(Connection connection, Collection<BrokerGroupRoute> groups) {
    return new OfferedBrokers(
        connection.isOuter() ? groups.stream().map(OuterRoutes::of).toList() : groups);
  }

  /**
   * The address by which a client's brokers are ranked. All servers must agree on it, but behind
   * NAT each may see another one. So the clients of outer listeners count as one.
   */
  public static InetAddress callerOf(Connection connection) {
    return connection.isOuter()
        ? InetAddress.getLoopbackAddress()
        : connection.remote().getAddress();
  }

  /**
   * The brokers of one caller, each with another {@link Broker#target}. The first one gets the name
   * {@link BrokerNames#FIRST}, and the next one {@link BrokerNames#SECOND}.
   *
   * <p>The first one leads a broker group, if possible. It cannot depend on the topic: a client has
   * one address for each name, which the route of any topic overwrites.
   *
   * <p>While a broker vacates the stable address, one other broker's own address takes its place.
   */
  public List<Broker> of(InetAddress caller) {
    List<Broker> brokers = ranked(caller);
    for (int i = 0; leaderFirst && i < brokers.size(); i++) {
      if (leaders.contains(brokers.get(i).address())) {
        // A swap keeps the anchor among the first two.
        Collections.swap(brokers, 0, i);
        break;
      }
    }
    return List.copyOf(avoidsStableAddress ? brokers.subList(0, 1) : brokers);
  }

  /**
   * The broker that has one of a caller's two names whichever broker leads. So servers agree on it
   * also while they disagree on the leader. Empty if routes have one name.
   */
  public Optional<Broker> anchorOf(InetAddress caller) {
    return avoidsStableAddress ? Optional.empty() : ranked(caller).stream().skip(1).findFirst();
  }

  /** Whether routes prefer leaders. An election does not change this. */
  public boolean isLeaderFirst() {
    return leaderFirst;
  }

  private List<Broker> ranked(InetAddress caller) {
    boolean hasOthers = standings.values().stream().anyMatch(each -> each != Standing.WITHDRAWN);
    var ranked = new ArrayList<>(BrokerNames.rank(caller, offers.keySet()));
    ranked.removeIf(address -> hasOthers && standings.get(address) == Standing.WITHDRAWN);
    ranked.sort(Comparator.comparing(standings::get));
    var brokers = new ArrayList<Broker>();
    var targets = new HashSet<HostPort>();
    for (String address : ranked) {
      RemotingOffer offer = offers.get(address);
      var broker =
          new Broker(
              address,
              avoidsStableAddress ? offer.toBuilder().clearStableAddress().build() : offer);
      if (targets.add(broker.target())) {
        brokers.add(broker);
      }
    }
    return brokers;
  }

  public List<HostPort> stableAddresses() {
    return offers.values().stream()
        .map(RemotingOffer::getStableAddress)
        .filter(address -> !address.isEmpty())
        .distinct()
        .map(HostPort::parse)
        .toList();
  }

  /** The name of the cluster in RocketMQ's tools; empty if there is no broker. */
  public String cluster() {
    return offers.values().stream().map(RemotingOffer::getCluster).sorted().findFirst().orElse("");
  }

  public boolean isEmpty() {
    return offers.isEmpty();
  }

  /** Whether another broker can take the clients of the one with this address. */
  public boolean canReplace(String address) {
    return standings.entrySet().stream()
        .anyMatch(
            other -> !other.getKey().equals(address) && other.getValue() != Standing.WITHDRAWN);
  }

  /** One for each broker group that the cluster has or had, so the number never falls. */
  public int retryQueues() {
    return retryQueues;
  }

  private static Standing standing(BrokerGroupRoute group, ReplicaRoute replica) {
    if (replica.getRemoting().getWithdrawn()
        || group.getSilentNodesList().contains(replica.getNode())) {
      return Standing.WITHDRAWN;
    }
    // An election concerns all replicas alike, and must not change their ranks.
    boolean isLed = RouteTable.leaderOf(group).filter(ReplicaRoute::getReady).isPresent();
    return replica.getReady() || !isLed ? Standing.READY : Standing.NOT_READY;
  }
}
