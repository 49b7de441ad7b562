package io.keelmq.remoting;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.common.HostPort;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReplicaRoute;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class VipPortTest {
  private final BrokerGroupRoute.Builder group = BrokerGroupRoute.newBuilder();
  private final ReplicaRoute.Builder self =
      group
          .addReplicasBuilder()
          .setClientAddress("a:8081")
          .setRole(ReplicaRole.FOLLOWER)
          .setReady(true);

  @Test
  void byDefaultOnlyTheUsualPortsGetOne() {
    assertEquals(VipPort.AUTO, RemotingOptions.DEFAULTS.vipPort());
    assertEquals(
        List.of(8081, 8082),
        Stream.of(0, 8081, 8082, 8083, 8084, 10_911).filter(VipPort::isUsual).toList());
  }

  @Test
  void leavesEveryPortOfAnotherServerAlone() {
    assertTrue(isSpare());
    assertFalse(isSpare(HostPort.parse("localhost:8079")));
    ReplicaRoute.Builder other = group.addReplicasBuilder().setClientAddress("a:8079");
    assertFalse(isSpare());
    other.setClientAddress("a:1").setRaftAddress("a:8079");
    assertFalse(isSpare());
    other.setRaftAddress("a:2").setOpsAddress("a:8079");
    assertFalse(isSpare());
  }

  @Test
  void waitsForTheMembersOnItsOwnMachine() {
    group.addAbsentVotersBuilder().setClientAddress("b:8081");
    assertTrue(isSpare());
    group.addAbsentVotersBuilder().setClientAddress("a:8078");
    assertFalse(isSpare());
  }

  @Test
  void waitsUntilItKnowsItsCluster() {
    self.setRole(ReplicaRole.UNINITIALIZED);

    assertFalse(isSpare());
  }

  private boolean isSpare(HostPort... nameServers) {
    return VipPort.isSpare(HostPort.parse("a:8081"), List.of(group.build()), List.of(nameServers));
  }
}
