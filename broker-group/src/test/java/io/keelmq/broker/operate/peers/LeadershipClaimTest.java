package io.keelmq.broker.operate.peers;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Status;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReplicaRoute;
import java.util.List;
import org.junit.jupiter.api.Test;

class LeadershipClaimTest {
  private final LeadershipClaim claim =
      new LeadershipClaim("n2", () -> this.arrival, this::routes, group -> transfer());
  private List<String> groups = List.of("g0");
  private int arrival;
  private int transfers;
  private boolean isRefused;

  @Test
  void takesTheLeadershipOnceForEachArrivalOfTheAddress() {
    assertEquals(0, transfersAfterManyPolls());

    arrival = 1;
    assertEquals(1, transfersAfterManyPolls());

    arrival = 0;
    assertEquals(1, transfersAfterManyPolls());

    arrival = 2;
    assertEquals(2, transfersAfterManyPolls());
  }

  @Test
  void givesUpAfterRefusals() {
    arrival = 1;
    isRefused = true;

    assertEquals(LeadershipClaim.MAX_ATTEMPTS, transfersAfterManyPolls());
  }

  @Test
  void leavesSeveralGroupsToTheBalancer() {
    arrival = 1;
    groups = List.of("g0", "g1");

    assertEquals(0, transfersAfterManyPolls());
  }

  private int transfersAfterManyPolls() {
    for (int i = 0; i < 2 * LeadershipClaim.MAX_ATTEMPTS; i++) {
      claim.poll();
    }
    return transfers;
  }

  private void transfer() {
    transfers++;
    if (isRefused) {
      throw Status.FAILED_PRECONDITION.asRuntimeException();
    }
  }

  private List<BrokerGroupRoute> routes() {
    var leader = ReplicaRoute.newBuilder().setNode("n1").setRole(ReplicaRole.LEADER);
    return groups.stream()
        .map(name ->
            BrokerGroupRoute.newBuilder()
                .setBrokerGroup(name)
                .setClusterId("c")
                .setLeaderNode("n1")
                .addReplicas(leader)
                .build())
        .toList();
  }
}
