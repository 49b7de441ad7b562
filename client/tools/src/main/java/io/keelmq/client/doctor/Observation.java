package io.keelmq.client.doctor;

import io.keelmq.client.ClusterStatus;
import io.keelmq.client.ClusterStatus.GroupState;
import io.keelmq.client.ClusterStatus.ReplicaState;
import io.keelmq.common.HostPort;
import io.keelmq.v1.ClientRefusal;
import io.keelmq.v1.ConsumerGroupDescription;
import io.keelmq.v1.Problem;
import io.keelmq.v1.ReplicaRoute;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The observed state of a cluster at one check. Immutable.
 *
 * @param addresses the addresses that replicas advertise, by {@code host:port}
 * @param pages the metrics pages that answered, by ops address
 * @param consumerGroups those that wait for a replaced queue, by name
 * @param detailed the problems for which the brokers name clients, queues or offsets
 * @param refusals of all brokers and name servers that answered
 */
public record Observation(
    ClusterStatus status,
    Map<String, AddressSeen> addresses,
    Map<String, OpsPage> pages,
    Map<String, ConsumerGroupDescription> consumerGroups,
    List<Problem> detailed,
    List<ClientRefusal> refusals) {

  public Observation {
    addresses = Map.copyOf(addresses);
    pages = Map.copyOf(pages);
    consumerGroups = Map.copyOf(consumerGroups);
    detailed = List.copyOf(detailed);
    refusals = List.copyOf(refusals);
  }

  /** What an address refers to. */
  public enum Place {
    REMOTE,
    /** The loopback interface of each machine. */
    LOOPBACK,
    /** Not the address of a machine, such as 0.0.0.0. */
    WILDCARD,
    /** The name does not resolve on this machine, or the text is not host:port. */
    UNRESOLVED
  }

  /**
   * One advertised address.
   *
   * @param problem why the connection failed; empty if it succeeded
   */
  public record AddressSeen(Place place, String problem) {}

  List<ReplicaState> replicas() {
    return status.groups().stream().map(GroupState::replicas).flatMap(List::stream).toList();
  }

  Optional<OpsPage> page(ReplicaRoute route) {
    return Optional.ofNullable(pages.get(route.getOpsAddress()));
  }

  /** The client, Raft, ops and held addresses of a replica, without empty ones. */
  static List<String> addressesOf(ReplicaRoute route) {
    return Stream.of(
            route.getClientAddress(),
            route.getRaftAddress(),
            route.getOpsAddress(),
            heldAddressOf(route))
        .filter(address -> !address.isEmpty())
        .toList();
  }

  /** The stable address if the brokers hold it themselves; otherwise empty. */
  static String heldAddressOf(ReplicaRoute route) {
    return route.getHoldsStableAddress() ? route.getStableAddress() : "";
  }

  static Optional<HostPort> parsed(String address) {
    try {
      return Optional.of(HostPort.parse(address));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }
}
