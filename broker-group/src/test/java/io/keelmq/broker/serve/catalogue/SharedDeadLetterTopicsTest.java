package io.keelmq.broker.serve.catalogue;

import static io.keelmq.broker.serve.catalogue.TwoGroups.refused;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.simulation.cluster.ScriptedGroup;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.common.BrokerGroupHeader;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.AlterTopicRequest;
import io.keelmq.v1.Code;
import io.keelmq.v1.CreateTopicRequest;
import io.keelmq.v1.DeleteTopicRequest;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A dead letter topic has one set of settings, whenever a broker group creates its part. */
class SharedDeadLetterTopicsTest {
  private static final String TOPIC = "%DLQ%w";
  private static final long HOUR = 3_600_000;

  private TwoGroups groups;

  @BeforeEach
  void start() throws Exception {
    groups = new TwoGroups();
    groups.createTopic("a", "g0");
    groups.createTopic("b", "g1");
  }

  @AfterEach
  void stop() {
    groups.close();
  }

  private void setRetention(String group, long millis) {
    groups
        .admin(group)
        .alterTopic(
            AlterTopicRequest.newBuilder().setTopic(TOPIC).setRetentionMillis(millis).build());
  }

  private void create(int queues, long retentionMillis) {
    var request = CreateTopicRequest.newBuilder();
    request.getTopicBuilder().setTopic(TOPIC).setQueues(queues).setRetentionMillis(retentionMillis);
    groups.admin().createTopic(request.build());
  }

  private static Topic part(ScriptedGroup group) {
    return group.state().topic(TOPIC).orElseThrow();
  }

  @Test
  void aPartThatIsCreatedLaterHasTheRetention() throws Exception {
    groups.deadLetter("g1", "w", "b", "one");
    setRetention("g1", HOUR);

    groups.deadLetter("g0", "w", "a", "two");

    assertEquals(HOUR, part(groups.first).retentionMillis());
  }

  @Test
  void aBrokerGroupThatWasAwayGetsTheRetention() throws Exception {
    groups.deadLetter("g0", "w", "a", "one");
    groups.deadLetter("g1", "w", "b", "two");
    groups.second.elect(-1);

    setRetention("g0", HOUR);
    groups.second.elect(2);

    groups.cluster.runUntil(() -> part(groups.second).retentionMillis() == HOUR);
  }

  /** Its leader died after it had changed the part. */
  @Test
  void aChangeThatNeverReachedTheFirstGroupIsUndone() throws Exception {
    groups.deadLetter("g1", "w", "b", "one");
    setRetention("g1", 2 * HOUR);
    groups.cluster.runUntil(() -> !groups.second.state().deadLetterSettings().isEmpty());

    groups.second.apply(TestCommands.alterTopic(TOPIC, OptionalInt.empty(), OptionalLong.of(HOUR)));
    assertEquals(HOUR, part(groups.second).retentionMillis());

    groups.cluster.runUntil(() -> part(groups.second).retentionMillis() == 2 * HOUR);
  }

  @Test
  void aBrokerGroupThatCopiesNeitherOfTwoChangesGetsTheLastOne() throws Exception {
    groups.deadLetter("g0", "w", "a", "one");
    groups.deadLetter("g1", "w", "b", "two");
    var change = AlterTopicRequest.newBuilder().setTopic(TOPIC).setRetentionMillis(HOUR).build();
    groups.first.pauseApply(true);
    Future<?> changed =
        AdminGrpc.newFutureStub(groups.cluster.channel(1))
            .withInterceptors(BrokerGroupHeader.naming("g1"))
            .alterTopic(change);
    groups.cluster.runUntil(() -> groups.first.queued() > 0);
    groups.second.overload(true);
    groups.first.pauseApply(false);
    groups.cluster.await(changed);

    setRetention("g0", 0);
    groups.second.overload(false);

    groups.cluster.runUntil(() -> part(groups.second).retentionMillis() == 0);
  }

  @Test
  void aCreationDoesNotChangeThePartOfAnotherGroup() throws Exception {
    groups.deadLetter("g1", "w", "b", "one");

    refused(Code.TOPIC_EXISTS, () -> create(0, HOUR));

    assertEquals(0, part(groups.second).retentionMillis());
    assertEquals(List.of(), groups.first.state().deadLetterSettings());
  }

  @Test
  void changesNothingWhileTheFirstGroupIsAway() throws Exception {
    groups.deadLetter("g1", "w", "b", "one");
    setRetention("g1", 2 * HOUR);
    groups.cluster.runUntil(() -> !groups.second.state().deadLetterSettings().isEmpty());
    groups.first.elect(-1);
    // At the leader of g1, because a call that is forwarded may end with an unknown outcome.
    var admin = groups.cluster.admin(1).withInterceptors(BrokerGroupHeader.naming("g1"));
    var shorter = AlterTopicRequest.newBuilder().setTopic(TOPIC).setRetentionMillis(HOUR).build();
    var deletion = DeleteTopicRequest.newBuilder().setTopic(TOPIC).build();

    refused(Code.NO_LEADER, () -> admin.alterTopic(shorter));
    refused(Code.NO_LEADER, () -> admin.deleteTopic(deletion));

    assertEquals(2 * HOUR, part(groups.second).retentionMillis());
  }

  @Test
  void aDeletedTopicLosesItsSettings() throws Exception {
    groups.deadLetter("g1", "w", "b", "one");
    setRetention("g1", HOUR);
    groups.cluster.runUntil(() -> !groups.second.state().deadLetterSettings().isEmpty());

    groups.admin("g1").deleteTopic(DeleteTopicRequest.newBuilder().setTopic(TOPIC).build());

    assertEquals(List.of(), groups.first.state().deadLetterSettings());
    groups.cluster.runUntil(() -> groups.second.state().deadLetterSettings().isEmpty());
  }

  @Test
  void otherGroupsNumberTheirQueuesAfterThoseOfTheFirst() throws Exception {
    create(4, HOUR);
    groups.cluster.runUntil(() -> !groups.second.state().deadLetterSettings().isEmpty());

    groups.deadLetter("g1", "w", "b", "one");

    assertEquals(List.of(4), part(groups.second).ownQueues());
    assertEquals(HOUR, part(groups.second).retentionMillis());
  }

  @Test
  void theFirstGroupTakesNoQueueNumberOfAnother() throws Exception {
    groups.deadLetter("g1", "w", "b", "one");

    refused(Code.INVALID_ARGUMENT, () -> create(4, 0));
    create(0, 0);

    assertEquals(List.of(0), part(groups.first).ownQueues());
    var growth = AlterTopicRequest.newBuilder().setTopic(TOPIC).setQueues(2).build();
    refused(Code.INVALID_ARGUMENT, () -> groups.admin().alterTopic(growth));
  }
}
