package io.keelmq.sdk;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.client.KeelClient;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.Node;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Goal: a Remoting client uses the brokers that {@code remoting.leader.first} selects, and gets all
 * messages in order while the leader changes. Method: the leadership leaves the broker of the last
 * rank and returns, under an unmodified producer and push consumer.
 */
@Tag("cluster")
class RemotingLeaderTest {

  @RegisterExtension final TestClusters clusters = new TestClusters();

  @Test
  void clientsFollowTheLeaderAwayAndBack() throws Exception {
    assertEquals(List.of("lead entries: 32"), transferAwayAndBack(true));
  }

  @Test
  void withoutLeaderFirstClientsStayAtTheirBrokers() throws Exception {
    assertEquals(List.of("lead entries: 8"), transferAwayAndBack(false));
  }

  private List<String> transferAwayAndBack(boolean leaderFirst) throws Exception {
    String setting = leaderFirst ? "on" : "off";
    TestCluster cluster = clusters.create(Map.of("remoting.leader.first", setting)).start();
    try (KeelClient keel =
        KeelClient.builder()
            .endpoints(cluster.endpoints())
            .callTimeout(ScenarioServers.WITHIN)
            .build()) {
      var servers = KeelmqServers.atRest(cluster, keel.admin());
      List<Node> ranked = servers.ranked();
      var steps = new StringJoiner(";");
      for (Node leader : List.of(ranked.get(2), ranked.get(0), ranked.get(2))) {
        Node first = leaderFirst ? leader : ranked.get(0);
        steps.add(leader.id() + " " + first.client() + " " + ranked.get(1).client());
      }
      // So the setting shows in the client's first route.
      servers.makeLeader(ranked.get(2).id());

      var run =
          new ScenarioRun(
              "first-" + setting,
              ScenarioClient.JAVA_4_9,
              List.of("lead"),
              servers,
              Map.of("STEPS", steps.toString()));
      return ScenarioRunner.run(List.of(run)).get(0).of("lead");
    }
  }
}
