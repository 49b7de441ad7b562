package io.keelmq.broker.serve.catalogue;

import static io.keelmq.broker.serve.catalogue.TwoGroups.refused;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.serve.api.testing.TestConsumer;
import io.keelmq.common.BrokerGroupHeader;
import io.keelmq.v1.AlterConsumerGroupRequest;
import io.keelmq.v1.Code;
import io.keelmq.v1.CommitOffsetsRequest;
import io.keelmq.v1.CreateConsumerGroupRequest;
import io.keelmq.v1.QueueOffset;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A consumer group without a fixed kind takes one kind in all broker groups. */
class ConsumerGroupKindsTest {
  private TwoGroups groups;

  @BeforeEach
  void start() throws Exception {
    groups = new TwoGroups();
    groups.createTopic("a", "g0");
    groups.createTopic("b", "g1");
    var request = CreateConsumerGroupRequest.newBuilder();
    request.getConsumerGroupBuilder().setConsumerGroup("g");
    groups.admin().createConsumerGroup(request.build());
    groups.cluster.runUntil(() -> groups.second.state().consumerGroup("g").isPresent());
  }

  @AfterEach
  void stop() {
    groups.close();
  }

  private void commitInFirstGroup() {
    groups
        .admin("g0")
        .commitOffsets(
            CommitOffsetsRequest.newBuilder()
                .setConsumerGroup("g")
                .setTopic("a")
                .addOffsets(QueueOffset.getDefaultInstance())
                .build());
  }

  @Test
  void aConsumerInOneBrokerGroupFixesTheKindInAll() throws Exception {
    groups.consume("g1", "g", "b");

    refused(Code.CONSUMER_GROUP_KIND_CONFLICT, this::commitInFirstGroup);

    groups
        .admin()
        .alterConsumerGroup(
            AlterConsumerGroupRequest.newBuilder().setConsumerGroup("g").setMaxAttempts(3).build());
    groups.cluster.runUntil(
        () -> groups.second.state().consumerGroup("g").orElseThrow().settings().maxAttempts() == 3);
  }

  @Test
  void aCommitInOneBrokerGroupFixesTheKindInAll() throws Exception {
    commitInFirstGroup();

    TestConsumer consumer =
        TestConsumer.start(
            groups.cluster.asyncStreams(2).withInterceptors(BrokerGroupHeader.naming("g1")),
            TestConsumer.consumer("worker", "g", "b"));

    assertEquals(Code.CONSUMER_GROUP_KIND_CONFLICT, consumer.error().getCode());
  }
}
