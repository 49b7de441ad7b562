package io.keelmq.broker.serve.catalogue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.serve.api.testing.TestConsumer;
import io.keelmq.broker.state.model.StateRecords.Unannounced;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.PrepareQueueRequest;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Consumer groups from the latest message, while one of two broker groups is away. */
class CutOffStartTest {
  private TwoGroups groups;

  @BeforeEach
  void start() throws Exception {
    groups = new TwoGroups();
    groups.createTopic("t", "g0", "g1");
    groups.createConsumerGroup("g", true);
    send("g0", "before in g0");
    send("g1", "before in g1");
  }

  @AfterEach
  void stop() {
    groups.close();
  }

  private void send(String group, String id) {
    groups.passTime();
    groups.send(group, "t", id);
    groups.passTime();
  }

  @Test
  void skipsNothingIfTheBrokerGroupsMissEachOtherAtBothFirstPolls() throws Exception {
    groups.second.elect(-1);
    groups.consume("g0", "g", "t").cancel();
    groups.first.elect(-1);
    groups.second.elect(1);
    send("g1", "between");
    TestConsumer consumer = groups.consume("g1", "g", "t");
    send("g1", "after");

    groups.first.elect(0);

    assertEquals(List.of("between", "after"), TestConsumer.bodies(consumer.deliveries(2)));
  }

  @Test
  void keepsTheStartOfAPollThatHasToWait() throws Exception {
    groups.second.elect(-1);
    groups.consume("g0", "g", "t").cancel();
    send("g0", "meanwhile");

    groups.second.elect(1);

    assertEquals(
        List.of("meanwhile"), TestConsumer.bodies(groups.consume("g0", "g", "t").delivery()));
  }

  @Test
  void aConsumerGroupThatBeginsWithoutTheCatalogueReachesItLater() throws Exception {
    groups.first.elect(-1);
    groups.consume("g1", "new", "t").cancel();

    groups.first.elect(0);
    awaitAnnouncementsOfSecondGroup();

    assertTrue(TwoGroups.isSubscribed(groups.first, "new", "t"));
  }

  @Test
  void anAnnouncementDoesNotBringADeletedConsumerGroupBack() throws Exception {
    groups.createConsumerGroup("deleted", false);
    groups.first.apply(TestCommands.deleteConsumerGroup("deleted", OptionalLong.empty()));
    groups.consume("g1", "deleted", "t").cancel();

    awaitAnnouncementsOfSecondGroup();

    assertEquals(Optional.empty(), groups.first.state().consumerGroup("deleted"));
  }

  private void awaitAnnouncementsOfSecondGroup() {
    groups.cluster.runUntil(
        () -> groups.second.state().unannounced(Unannounced.BEFORE_ALL, 1).isEmpty());
  }

  /** g1 takes the topic for its own alone, as it does until it has copied a growth. */
  @Test
  void skipsNothingIfTheStartIsInABrokerGroupThatTheTopicDoesNotList() throws Exception {
    groups.createTopic("grown", "g1");
    groups.first.apply(TestCommands.startSubscription("g", "grown", groups.first.timeMillis()));
    groups.passTime();
    groups.send("g1", "grown", "between");
    groups.passTime();

    assertEquals(
        List.of("between"), TestConsumer.bodies(groups.consume("g1", "g", "grown").delivery()));
  }

  @Test
  void aConsumerGroupThatHasStartedDoesNotWait() throws Exception {
    groups.consume("g0", "g", "t").cancel();
    groups.cluster.runUntil(
        () -> groups.first.state().unannounced(Unannounced.BEFORE_ALL, 1).isEmpty());
    groups.first.elect(-1);

    send("g1", "after");

    assertEquals(List.of("after"), TestConsumer.bodies(groups.consume("g1", "g", "t").delivery()));
  }

  @Test
  void skipsNothingInOlderQueuesIfAMoveBringsTheConsumerGroup() throws Exception {
    groups.first.apply(TestCommands.startSubscription("g", "t", groups.first.timeMillis()));
    send("g1", "between");
    var prepare = PrepareQueueRequest.newBuilder().setQueue(2).addConsumerGroups("g");
    prepare.getIdsBuilder().setTopic("t");

    QueueTransfers.commands(groups.second.state(), prepare.build()).forEach(groups.second::apply);
    send("g1", "after");

    assertEquals(
        List.of("between", "after"),
        TestConsumer.bodies(groups.consume("g1", "g", "t").deliveries(2)));
  }
}
