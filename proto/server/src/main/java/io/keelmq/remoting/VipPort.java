package io.keelmq.remoting;

import io.keelmq.common.HostPort;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReplicaRoute;
import io.keelmq.v1.Voter;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Whether a broker also listens on its client port minus 2. RocketMQ's dashboard, and Java clients
 * up to 4.5.0, send most requests there. RocketMQ calls it the VIP channel.
 */
public enum VipPort {
  /** If the broker {@linkplain #isUsual has a usual port}, and the other one is spare and free. */
  AUTO,
  /** The broker does not start without that port. */
  ON,
  OFF;

  public static final int DISTANCE = 2;

  /** The default, and the port of a second broker on one machine. A third one needs none. */
  private static final Set<Integer> USUAL_CLIENT_PORTS = Set.of(8081, 8082);

  /** An operator who has chosen another port may have given its neighbours to other programs. */
  public static boolean isUsual(int clientPort) {
    return USUAL_CLIENT_PORTS.contains(clientPort);
  }

  /**
   * Whether the routes show that no server of the cluster needs a broker's port minus 2. They show
   * it only when the broker is a member, and all members on its machine report their ports.
   */
  public static boolean isSpare(
      HostPort broker, Collection<BrokerGroupRoute> groups, List<HostPort> nameServers) {
    List<ReplicaRoute> replicas =
        groups.stream().flatMap(group -> group.getReplicasList().stream()).toList();
    boolean isMember =
        replicas.stream()
            .filter(replica -> replica.getClientAddress().equals(broker.toString()))
            .anyMatch(
                replica -> replica.getRole() != ReplicaRole.UNINITIALIZED && replica.getReady());
    boolean lacksNeighbour =
        groups.stream()
            .flatMap(group -> group.getAbsentVotersList().stream())
            .map(Voter::getClientAddress)
            .anyMatch(
                absent -> absent.isEmpty() || HostPort.parse(absent).host().equals(broker.host()));
    Stream<String> used =
        Stream.concat(
            nameServers.stream().map(HostPort::toString),
            replicas.stream()
                .flatMap(
                    its ->
                        Stream.of(
                            its.getClientAddress(), its.getRaftAddress(), its.getOpsAddress())));
    String wanted = ":" + (broker.port() - DISTANCE);
    return isMember && !lacksNeighbour && used.noneMatch(address -> address.endsWith(wanted));
  }

  /**
   * For which broker a port answers, when a tool sends one request to each of several brokers.
   *
   * <p>With brokers at 8081 and 8083, port 8081 gets the requests for the first one, or those for
   * the second one from a tool that subtracts 2. They look the same. So 8081 answers for itself,
   * and 8079 for 8083: either kind of tool gets the answer of each broker once.
   *
   * @param reached where the request has arrived
   * @return empty if no such request can arrive there
   */
  public static Optional<HostPort> addressee(HostPort reached, List<HostPort> asked) {
    if (asked.contains(reached)) {
      return Optional.of(reached);
    }
    Optional<HostPort> last = Optional.empty();
    for (var next = above(reached, asked); next.isPresent(); next = above(next.get(), asked)) {
      last = next;
    }
    return last;
  }

  private static Optional<HostPort> above(HostPort port, List<HostPort> brokers) {
    return brokers.stream()
        .filter(each -> each.host().equals(port.host()) && each.port() == port.port() + DISTANCE)
        .findFirst();
  }
}
