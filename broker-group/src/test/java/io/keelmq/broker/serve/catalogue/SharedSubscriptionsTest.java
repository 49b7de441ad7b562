package io.keelmq.broker.serve.catalogue;

import static io.keelmq.broker.serve.catalogue.TwoGroups.isSubscribed;
import static io.keelmq.broker.serve.catalogue.TwoGroups.refused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.serve.api.testing.TestConsumer;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.Code;
import io.keelmq.v1.Delivery;
import io.keelmq.v1.DescribeConsumerGroupRequest;
import io.keelmq.v1.GetOffsetsRequest;
import io.keelmq.v1.QueueProgress;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A consumer group starts once for a topic, not once in each of its broker groups. */
class SharedSubscriptionsTest {
  private TwoGroups groups;

  @BeforeEach
  void start() throws Exception {
    groups = new TwoGroups();
    groups.createTopic("t", "g0", "g1");
    groups.createConsumerGroup("g", true);
    groups.send("g1", "t", "before");
    groups.passTime();
  }

  @AfterEach
  void stop() {
    groups.close();
  }

  private void sendLater(String id) {
    groups.passTime();
    groups.send("g1", "t", id);
    groups.passTime();
  }

  private List<String> firstDeliveryInSecondGroup(String consumerGroup, String topic)
      throws InterruptedException {
    return TestConsumer.bodies(groups.consume("g1", consumerGroup, topic).delivery());
  }

  @Test
  void deliversWhatIsSentBetweenTheFirstPollsOfTwoBrokerGroups() throws Exception {
    groups.consume("g0", "g", "t");
    sendLater("between");

    assertEquals(List.of("between"), firstDeliveryInSecondGroup("g", "t"));
  }

  @Test
  void aBrokerGroupThatWasAwayStartsAtTheTimeOfTheFirstPoll() throws Exception {
    groups.second.elect(-1);
    groups.consume("g0", "g", "t");
    groups.first.elect(1);
    groups.second.elect(1);
    sendLater("between");

    groups.cluster.runUntil(() -> isSubscribed(groups.second, "g", "t"));

    assertEquals(List.of("between"), firstDeliveryInSecondGroup("g", "t"));
    groups.cluster.runUntil(
        () -> groups.first.state().unannounced(StateRecords.Unannounced.BEFORE_ALL, 1).isEmpty());
  }

  @Test
  void aBrokerGroupThatMissesTheFirstAnnouncementSkipsNothing() throws Exception {
    groups.second.pauseApply(true);

    groups.consume("g0", "g", "t");

    groups.second.pauseApply(false);
    sendLater("between");
    groups.cluster.runUntil(() -> isSubscribed(groups.second, "g", "t"));
    assertEquals(List.of("between"), firstDeliveryInSecondGroup("g", "t"));
  }

  @Test
  void theStartOfAFirstPopHoldsInTheOtherBrokerGroup() throws Exception {
    groups.createConsumerGroup("p", false);
    groups.first.apply(TestCommands.startSubscription("p", "t", 0, OptionalLong.of(0)));
    sendLater("between");

    groups.cluster.runUntil(() -> isSubscribed(groups.second, "p", "t"));

    assertEquals(List.of("between"), firstDeliveryInSecondGroup("p", "t"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aPopSkipsNothingIfItsGroupHasStartedElsewhereAtTheFirstMessage(boolean announced)
      throws Exception {
    groups.createConsumerGroup("p", false);
    groups.first.apply(TestCommands.subscribeGroup("p", "t"));

    groups.second.apply(TestCommands.startSubscription("p", "t", 0, OptionalLong.of(0)));
    if (announced) {
      groups.second.apply(TestCommands.startSubscription("p", "t", groups.first.timeMillis()));
    }

    assertEquals(List.of("before"), firstDeliveryInSecondGroup("p", "t"));
  }

  /** As after a restore of backups from different moments. */
  @Test
  void asksForAStartThatNobodyAnnounces() throws Exception {
    groups.first.apply(TestCommands.startSubscription("g", "t", groups.first.timeMillis()));
    sendLater("between");

    assertEquals(List.of("between"), firstDeliveryInSecondGroup("g", "t"));
  }

  @Test
  void getsTheDeadLettersOfABrokerGroupThatHadNoneAtItsStart() throws Exception {
    groups.createTopic("a", "g0");
    groups.createTopic("b", "g1");
    groups.deadLetter("g0", "w", "a", "one");
    groups.passTime();
    groups.consume("g0", "g", "%DLQ%w");
    groups.passTime();
    groups.deadLetter("g1", "w", "b", "two");

    Delivery delivery = groups.consume("g1", "g", "%DLQ%w").delivery();

    assertEquals(List.of("two"), TestConsumer.bodies(delivery));
    assertEquals(List.of("b"), delivery.getSourceTopicsList());
  }

  @ParameterizedTest
  @CsvSource({"g0, g1, true", "g1, g0, true", "g0, g1, false"})
  void theFirstDeadLetterOfAnotherBrokerGroupIsLagWithoutAPollThere(
      String early, String late, boolean fromLatest) throws Exception {
    groups.createConsumerGroup("r", fromLatest);
    groups.createTopic("a", early);
    groups.createTopic("b", late);
    groups.deadLetter(early, "w", "a", "one");
    groups.passTime();
    groups.consume(early, "r", "%DLQ%w");
    groups.cluster.advance(Duration.ofSeconds(5));
    groups.passTime();

    groups.deadLetter(late, "w", "b", "two");
    groups.cluster.advance(Duration.ofSeconds(5));

    assertEquals(1, lag(late, "r"));
    assertEquals(List.of(), groups.first.state().inheritingTopics(0, 1));
    assertEquals(List.of(), groups.second.state().inheritingTopics(0, 1));
  }

  @Test
  void suchALetterIsAlsoLagOfAGroupThatCommitsOffsets() throws Exception {
    groups.createTopic("a", "g0");
    groups.createTopic("b", "g1");
    groups.deadLetter("g0", "w", "a", "one");
    groups.first.apply(
        TestCommands.commitOffsets("r", "%DLQ%w", 0, List.of(TestCommands.queueOffset(0, 1))));

    groups.deadLetter("g1", "w", "b", "two");
    groups.cluster.advance(Duration.ofSeconds(5));

    assertEquals(1, lag("g1", "r"));
  }

  @Test
  void aNewPartOfADeadLetterTopicIsReadWhileAnotherBrokerGroupIsDown() throws Exception {
    groups.createTopic("a", "g0");
    groups.second.elect(-1);
    groups.deadLetter("g0", "w", "a", "one");
    var offsets = GetOffsetsRequest.newBuilder().setConsumerGroup("r").setTopic("%DLQ%w").build();

    assertEquals(List.of(0), groups.admin("g0").getOffsets(offsets).getCovered().getQueuesList());
  }

  private long lag(String brokerGroup, String consumerGroup) {
    var request = DescribeConsumerGroupRequest.newBuilder().setConsumerGroup(consumerGroup).build();
    return groups.admin(brokerGroup).describeConsumerGroup(request).getQueuesList().stream()
        .mapToLong(QueueProgress::getLag)
        .sum();
  }

  @Test
  void aClientThatKnowsOneBrokerGroupGetsNoPartOfTheLag() throws Exception {
    groups.consume("g0", "g", "t");
    var describe = DescribeConsumerGroupRequest.newBuilder().setConsumerGroup("g").build();
    var offsets = GetOffsetsRequest.newBuilder().setConsumerGroup("g").setTopic("t").build();

    String text =
        refused(Code.PRECONDITION_FAILED, () -> groups.admin().describeConsumerGroup(describe));

    assertTrue(text.contains("upgrade"), text);
    refused(Code.PRECONDITION_FAILED, () -> groups.admin().getOffsets(offsets));
    assertEquals(1, groups.admin("g0").describeConsumerGroup(describe).getQueuesCount());
  }
}
