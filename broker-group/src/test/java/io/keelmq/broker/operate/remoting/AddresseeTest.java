package io.keelmq.broker.operate.remoting;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.remoting.OfferedBrokers;
import io.keelmq.server.HostNames;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.ReplicaRole;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class AddresseeTest {

  private static final List<String> BROKERS = List.of("a:8081", "a:8082", "a:8083");

  @Test
  void aToolGetsEachFigureOnceWhicheverBrokerLeads() {
    for (String leader : BROKERS) {
      for (int host = 0; host < 100; host++) {
        List<Addressee> all = asked(host, leader, leader);

        assertEquals(List.of(all.get(0)), all.stream().filter(Addressee::isFirstOfAll).toList());
        assertEquals(List.of(all.get(1)), all.stream().filter(Addressee::isSecondName).toList());
      }
    }
  }

  @Test
  void oneOfBothNamesActsAlsoWithARouteFromBeforeAnElection() {
    for (String before : BROKERS) {
      for (String leader : BROKERS) {
        for (int host = 0; host < 100; host++) {
          assertEquals(
              1, asked(host, before, leader).stream().limit(2).filter(Addressee::isRepeat).count());
        }
      }
    }
  }

  private static List<Addressee> asked(int host, String leaderInRoute, String leader) {
    InetAddress tool = HostNames.literal("127.0.1." + host).orElseThrow();
    return offered(leaderInRoute).of(tool).stream()
        .map(broker -> new Addressee(offered(leader), tool, broker.address()))
        .toList();
  }

  private static OfferedBrokers offered(String leader) {
    var group = BrokerGroupRoute.newBuilder().setLeaderNode(leader);
    for (String broker : BROKERS) {
      group
          .addReplicasBuilder()
          .setNode(broker)
          .setClientAddress(broker)
          .setReady(true)
          .setRole(broker.equals(leader) ? ReplicaRole.LEADER : ReplicaRole.FOLLOWER)
          .getRemotingBuilder()
          .setLeaderFirst(true);
    }
    return new OfferedBrokers(List.of(group.build()));
  }
}
