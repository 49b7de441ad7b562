package io.keelmq.broker.serve.catalogue;

import static io.keelmq.broker.serve.catalogue.TwoGroups.isSubscribed;
import static io.keelmq.broker.serve.catalogue.TwoGroups.refused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.serve.api.testing.TestConsumer;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.v1.Code;
import io.keelmq.v1.DeleteConsumerGroupRequest;
import io.keelmq.v1.UnsubscribeRequest;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Removing a consumer group, or one of its topics, while a member consumes in any broker group. */
class ConsumerRemovalsTest {
  private TwoGroups groups;

  @BeforeEach
  void start() throws Exception {
    groups = new TwoGroups();
    groups.createTopic("wrong", "g0", "g1");
    groups.createTopic("right", "g1");
    groups.createConsumerGroup("g", false);
  }

  @AfterEach
  void stop() {
    groups.close();
  }

  private void delete(boolean onlyWithoutMembers) {
    groups
        .admin()
        .deleteConsumerGroup(
            DeleteConsumerGroupRequest.newBuilder()
                .setConsumerGroup("g")
                .setOnlyWithoutMembers(onlyWithoutMembers)
                .build());
  }

  private void unsubscribe(String consumerGroup, String topic, boolean force) {
    groups
        .admin()
        .unsubscribe(
            UnsubscribeRequest.newBuilder()
                .setConsumerGroup(consumerGroup)
                .setTopic(topic)
                .setForce(force)
                .build());
  }

  private static void leave(TestConsumer consumer) throws InterruptedException {
    consumer.close();
    consumer.completed();
  }

  @Test
  void deletesAGroupOnlyWhenItsMembersHaveLeft() throws Exception {
    TestConsumer member = groups.consume("g1", "g", "right");

    String text = refused(Code.PRECONDITION_FAILED, () -> delete(true));
    assertTrue(text.contains("worker (topic right)"), text);

    leave(member);
    delete(true);
    groups.cluster.runUntil(() -> groups.second.state().consumerGroup("g").isEmpty());
  }

  @Test
  void deletesAGroupWithMembersUnlessTheCheckIsRequested() throws Exception {
    groups.consume("g1", "g", "right");

    delete(false);

    assertEquals(Optional.empty(), groups.first.state().consumerGroup("g"));
  }

  @Test
  void keepsAGroupWhileABrokerGroupCannotReportItsMembers() {
    groups.second.elect(-1);

    String text = refused(Code.NO_LEADER, () -> delete(true));

    assertTrue(text.contains("[g1]"), text);
    assertTrue(groups.first.state().consumerGroup("g").isPresent());
  }

  @Test
  void removesOneTopicInAllBrokerGroups() throws Exception {
    groups.consume("g1", "g", "right");
    TestConsumer member = groups.consume("g1", "g", "wrong");
    groups.cluster.runUntil(
        () -> groups.second.state().unannounced(StateRecords.Unannounced.BEFORE_ALL, 1).isEmpty());
    String text = refused(Code.PRECONDITION_FAILED, () -> unsubscribe("g", "wrong", false));
    assertFalse(text.contains("right"), text);

    unsubscribe("g", "wrong", true);

    assertFalse(isSubscribed(groups.first, "g", "wrong"));
    assertFalse(isSubscribed(groups.second, "g", "wrong"));
    assertTrue(isSubscribed(groups.second, "g", "right"));
    assertEquals("topic wrong was removed from consumer group g", member.error().getMessage());
  }

  @Test
  void refusesNamesThatDoNotExist() {
    refused(Code.TOPIC_NOT_FOUND, () -> unsubscribe("g", "typo", false));
    refused(Code.CONSUMER_GROUP_NOT_FOUND, () -> unsubscribe("typo", "wrong", false));
  }
}
