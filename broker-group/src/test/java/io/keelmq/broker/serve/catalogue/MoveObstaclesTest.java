package io.keelmq.broker.serve.catalogue;

import static io.keelmq.broker.serve.catalogue.TwoGroups.refused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.Command;
import io.keelmq.v1.AlterTopicRequest;
import io.keelmq.v1.Code;
import io.keelmq.v1.DrainBrokerGroupRequest;
import io.keelmq.v1.RemoveBrokerGroupRequest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** At feature level 5, a broadcast consumer reads the topic t of g1. */
class MoveObstaclesTest {
  private final OneReader reader = new OneReader();
  private TwoGroups groups;

  @BeforeEach
  void start() throws Exception {
    groups = new TwoGroups(5);
    groups.createTopic("t", "g1");
    groups.cluster.context(0).port().clients().setPulling(reader);
  }

  @AfterEach
  void stop() {
    groups.close();
  }

  @Test
  void refusesAMoveADrainAndARemoval() {
    var drain = DrainBrokerGroupRequest.newBuilder().setBrokerGroup("g1").build();
    var remove = RemoveBrokerGroupRequest.newBuilder().setBrokerGroup("g1").build();

    String text = refused(Code.PRECONDITION_FAILED, () -> aim("t", "g0"));

    assertTrue(text.contains(OneReader.NAME) && text.contains("upgrade all brokers"), text);
    assertEquals(
        text, refused(Code.PRECONDITION_FAILED, () -> groups.admin().drainBrokerGroup(drain)));
    assertEquals(
        text, refused(Code.PRECONDITION_FAILED, () -> groups.admin().removeBrokerGroup(remove)));
  }

  @Test
  void allowsWhatMovesNoQueueOfTheReader() {
    groups.createTopic("other", "g1");

    aim("t", "g1");
    aim("other", "g0");

    groups.cluster.runUntil(() -> !isInSecondGroup("other"));
    assertTrue(isInSecondGroup("t"));
  }

  @Test
  void aMoveThatWasAcceptedWaitsForTheLevel() {
    groups.first.apply(new Command.DrainBrokerGroup("g1", true));

    groups.cluster.runUntil(() -> reader.questions.get() > 1 || !isInSecondGroup("t"));
    assertTrue(isInSecondGroup("t"));

    groups.second.raised();
    groups.first.raised();
    groups.cluster.runUntil(() -> !isInSecondGroup("t"));
  }

  private void aim(String topic, String group) {
    groups
        .admin()
        .alterTopic(AlterTopicRequest.newBuilder().setTopic(topic).addGroups(group).build());
  }

  private boolean isInSecondGroup(String topic) {
    return groups.first.state().topic(topic).orElseThrow().spread().orElseThrow().hasHeadIn("g1");
  }
}
