package io.keelmq.client.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.keelmq.client.KeelClient;
import io.keelmq.client.RequestRejected;
import io.keelmq.client.testing.FakeGroup;
import io.keelmq.client.testing.MovingTopic;
import io.keelmq.route.TopicLayout;
import io.keelmq.v1.Code;
import io.keelmq.v1.ConsumerGroupDescription;
import io.keelmq.v1.TopicType;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SpreadQueriesTest {

  /** A commit has an epoch only for the groups that it chose before the route arrived. */
  @Test
  void aRouteThatArrivesDuringACallAddsNoGroup() {
    var layout = Optional.of(TopicLayout.whole("new", TopicType.NORMAL, 1, "g0"));

    assertEquals(
        Map.of("", Map.of(0, 7L)), SpreadQueries.byGroup(layout, List.of(""), Map.of(0, 7L)));
  }

  @Test
  void findsDeadLettersInASecondBrokerGroupBeforeTheRoutesShowThem() throws IOException {
    try (var cluster = new MovingTopic(2, TopicType.NORMAL);
        var client = KeelClient.connect(cluster.nameServer.address())) {
      cluster.groups.get(1).log.createTopic("%DLQ%billing", 1);

      assertEquals(1, client.admin().describeTopic("%DLQ%billing").getTopic().getQueues());
      assertEquals(
          Code.TOPIC_NOT_FOUND,
          assertThrows(RequestRejected.class, () -> client.admin().describeTopic("%DLQ%other"))
              .code());
    }
  }

  /** The fake does not know ListConsumers. */
  @Test
  void describesAConsumerGroupWhoseMembersCannotBeListed() throws IOException {
    try (var group = new FakeGroup().withTopic("orders", 1);
        var client = KeelClient.connect(group.nameServer.address())) {
      ConsumerGroupDescription found = client.inspector().consumerGroup("billing");

      assertEquals("billing", found.getConsumerGroup().getConsumerGroup());
      assertEquals(List.of(), found.getMembersList());
      assertEquals(0, found.getUnreachableGroupsCount());
    }
  }
}
