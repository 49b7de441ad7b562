package io.keelmq.broker.serve.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.serve.api.testing.ApiCluster;
import io.keelmq.broker.serve.rpc.BrokerGroups;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.broker.simulation.cluster.ScriptedGroup;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.route.TopicLayout;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Three brokers with the first group; n1 and n2 also have g1. */
class ReachableBrokerGroupsTest {

  private ApiCluster cluster;
  private ScriptedGroup other;

  @BeforeEach
  void start() throws Exception {
    cluster = new ApiCluster(1, 3);
    other = cluster.host("g1", 1, 2);
    other.apply(TestCommands.createTopic("orders", TopicType.NORMAL, 2, 0));
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private BrokerGroups groups(int node) {
    return cluster.server(node).groups();
  }

  @Test
  void knowsWhatIsHere() {
    assertEquals("g0", groups(0).first());
    assertEquals(List.of("g0"), List.copyOf(groups(0).hosted()));
    assertEquals(List.of("g0", "g1"), List.copyOf(groups(1).hosted()));
    assertEquals(Optional.of("c"), groups(0).clusterId());
    assertEquals(Optional.empty(), groups(0).context("g7"));
  }

  @Test
  void followsTheLeaderOfAGroupElsewhere() {
    ServerContext remote = groups(0).context("g1").orElseThrow();
    var changes = new AtomicInteger();
    remote.watch().add(changes::incrementAndGet);
    assertEquals(
        Optional.of("127.0.0.1:" + cluster.port(1)), remote.replica().leadership().leaderAddress());

    other.elect(2);

    cluster.runUntil(() -> changes.get() > 0);
    assertEquals(
        Optional.of("127.0.0.1:" + cluster.port(2)), remote.replica().leadership().leaderAddress());
    assertTrue(remote.initialized());
    assertThrows(IllegalStateException.class, () -> remote.replica().state());
  }

  @Test
  void knowsTheQueuesOfEachTopicOnEachBroker() {
    for (int node = 0; node < 3; node++) {
      BrokerGroups all = groups(node);
      TopicLayout layout = all.topic("orders").orElseThrow();
      assertEquals(Optional.of("g1"), layout.groupOf(1));
      assertEquals(Optional.empty(), all.topic("unknown"));
    }

    other.apply(
        TestCommands.alterTopic(
            "orders", OptionalInt.of(5), OptionalLong.empty(), OptionalLong.empty()));

    for (int node = 0; node < 3; node++) {
      BrokerGroups all = groups(node);
      cluster.runUntil(() -> all.topic("orders").orElseThrow().queues() == 5);
    }
    cluster.createTopic("invoices", 1);
    assertEquals(Optional.of("g0"), groups(2).topic("invoices").orElseThrow().groupOf(0));
  }
}
