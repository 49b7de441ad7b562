package io.keelmq.broker.operate.remoting;

import io.keelmq.common.HostPort;
import io.keelmq.remoting.BrokerNames;
import io.keelmq.remoting.OfferedBrokers;
import io.keelmq.remoting.VipPort;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;

/**
 * Which of its brokers a tool has asked. Each broker can answer for the whole cluster, but tools
 * ask several and add the answers. Immutable.
 *
 * @param reached this broker's advertised address, or its {@link VipPort}
 */
record Addressee(OfferedBrokers offered, InetAddress tool, HostPort reached) {

  /**
   * For a request to both names: whether this is {@link BrokerNames#SECOND}, which adds nothing.
   */
  boolean isSecondName() {
    return isNamed(offered.of(tool).stream().skip(1).findFirst());
  }

  /**
   * For a request to both names: whether this broker leaves it to the other one. Exactly one of
   * them must act, also if an election has changed the route meanwhile.
   */
  boolean isRepeat() {
    return isNamed(offered.anchorOf(tool));
  }

  /** For a request to every broker: whether this is the one that has the cluster's figures. */
  boolean isFirstOfAll() {
    List<HostPort> all = brokers();
    // Any broker can be behind a stable address.
    return all.size() < 2 || VipPort.addressee(reached, all).equals(Optional.of(all.get(0)));
  }

  /** The name under which the cluster table lists the reached address. */
  String ownName() {
    return brokers().indexOf(reached) == 1 ? BrokerNames.SECOND : BrokerNames.FIRST;
  }

  private boolean isNamed(Optional<OfferedBrokers.Broker> broker) {
    return broker.isPresent()
        && VipPort.addressee(reached, brokers().subList(0, 2))
            .equals(broker.map(Addressee::addressOf));
  }

  private List<HostPort> brokers() {
    return offered.of(tool).stream().map(Addressee::addressOf).toList();
  }

  private static HostPort addressOf(OfferedBrokers.Broker broker) {
    return HostPort.parse(broker.address());
  }
}
