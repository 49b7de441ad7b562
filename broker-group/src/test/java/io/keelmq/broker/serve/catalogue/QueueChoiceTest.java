package io.keelmq.broker.serve.catalogue;

import static io.keelmq.broker.serve.catalogue.TwoGroups.refused;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.testing.Spreads;
import io.keelmq.route.TopicLayout;
import io.keelmq.v1.AlterTopicRequest;
import io.keelmq.v1.Code;
import io.keelmq.v1.CreateTopicRequest;
import io.keelmq.v1.Topic;
import io.keelmq.v1.TopicRoute;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The topic setting "the broker chooses the queue". */
class QueueChoiceTest {

  @Test
  void staysUntilARequestNamesIt() throws Exception {
    try (var groups = new TwoGroups()) {
      for (boolean spread : new boolean[] {false, true}) {
        staysUntilARequestNamesIt(groups, spread ? "spread" : "whole", spread);
      }
    }
  }

  private static void staysUntilARequestNamesIt(TwoGroups groups, String name, boolean spread) {
    Topic plain = Topic.newBuilder().setTopic(name).setQueues(2).build();
    var earlier = CreateTopicRequest.newBuilder().setSpread(spread).setTopic(plain).build();
    var chosen =
        earlier.toBuilder().setTopic(plain.toBuilder().setBrokerChoosesQueue(true)).build();
    var change = AlterTopicRequest.newBuilder().setTopic(name).build();

    assertTrue(groups.admin().createTopic(chosen).getBrokerChoosesQueue());
    assertTrue(groups.admin().createTopic(earlier).getBrokerChoosesQueue());
    groups.admin().alterTopic(change.toBuilder().setBrokerChoosesQueue(false).build());
    refused(Code.TOPIC_EXISTS, () -> groups.admin().createTopic(chosen));
    groups.admin().alterTopic(change.toBuilder().setBrokerChoosesQueue(true).build());
    groups.admin().alterTopic(change.toBuilder().setQueues(3).build());
    groups.admin().alterTopic(change.toBuilder().addGroups("g1").build());

    groups.cluster.runUntil(() -> {
      TopicLayout layout = groups.cluster.context(2).groups().topic(name).orElseThrow();
      return layout.openQueuesOf("g1").size() == 3 && layout.brokerChoosesQueue();
    });
    assertTrue(groups.second.state().topic(name).orElseThrow().brokerChoosesQueue());
  }

  @Test
  void holdsIfACopyOfTheHighestVersionHasIt() {
    assertTrue(layout(route(7, false), route(7, true)).brokerChoosesQueue());
    assertFalse(layout(route(8, false), route(7, true)).brokerChoosesQueue());
  }

  private static TopicLayout layout(TopicRoute one, TopicRoute other) {
    return TopicLayout.of(Map.of("g0", one, "g1", other)).orElseThrow();
  }

  private static TopicRoute route(long version, boolean brokerChoosesQueue) {
    return TopicRoute.newBuilder()
        .setTopic("t")
        .setBrokerChoosesQueue(brokerChoosesQueue)
        .setSpread(Spreads.even(0, version, 3).toProto())
        .build();
  }
}
