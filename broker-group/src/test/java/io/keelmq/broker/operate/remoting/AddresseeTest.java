package io.keelmq.broker.operate.remoting;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.common.HostPort;
import io.keelmq.remoting.OfferedBrokers;
import io.keelmq.server.HostNames;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.ReplicaRole;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class AddresseeTest {

  @Test
  void aToolGetsEachFigureOnceAtEitherPortWhicheverBrokerLeads() {
    for (List<String> brokers :
        List.of(
            List.of("a:8081", "b:8081", "c:8081"),
            List.of("a:8081", "a:8082", "a:8083"),
            List.of("a:8081", "a:8083"),
            List.of("a:8081", "a:8082", "a:8083", "a:8084", "a:8085"))) {
      for (String leader : brokers) {
        for (int host = 0; host < 100; host++) {
          InetAddress tool = HostNames.literal("127.0.1." + host).orElseThrow();
          List<Addressee> direct = reached(offered(brokers, leader), tool, 0);

          assertTrue(direct.get(0).isFirstOfAll() && direct.get(1).isSecondName());
          assertCountsOnce(direct);
          assertCountsOnce(reached(offered(brokers, leader), tool, 2));
        }
      }
    }
  }

  private static void assertCountsOnce(List<Addressee> all) {
    assertEquals(1, all.stream().filter(Addressee::isFirstOfAll).count(), all::toString);
    assertEquals(1, all.stream().limit(2).filter(Addressee::isSecondName).count(), all::toString);
    assertEquals(1, all.stream().limit(2).filter(Addressee::isRepeat).count(), all::toString);
  }

  private static List<Addressee> reached(OfferedBrokers offered, InetAddress tool, int minus) {
    return offered.of(tool).stream()
        .map(OfferedBrokers.Broker::target)
        .map(to -> new Addressee(offered, tool, new HostPort(to.host(), to.port() - minus)))
        .toList();
  }

  private static OfferedBrokers offered(List<String> brokers, String leader) {
    var group = BrokerGroupRoute.newBuilder().setLeaderNode(leader);
    for (String broker : brokers) {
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
