package io.keelmq.broker.serve.remoting.consume;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.serve.api.testing.ApiCluster;
import io.keelmq.broker.serve.api.testing.TestProducer;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.Missed;
import io.keelmq.remoting.RequestCode;
import io.keelmq.testing.RemotingTestClient;
import io.keelmq.testing.RemotingTestClient.Received;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a running Remoting consumer misses, at a follower. The topic has 40 messages. */
class MissedPullsTest {

  private final ConsumerServices services = new ConsumerServices();
  private final ApiCluster cluster = new ApiCluster(1, 3, services::serve);
  private RemotingTestClient client;
  private long nextOffset;

  @BeforeEach
  void startConsumer() {
    cluster.reportFirstGroup();
    cluster.group.raised();
    cluster.createTopic("t", 1);
    TestProducer producer = TestProducer.open(cluster.asyncStreams(0), "p", 0);
    producer.opened();
    for (int sequence = 1; sequence <= 40; sequence++) {
      producer.publish(sequence, ApiCluster.run("t", 0, "m"));
      producer.receipt();
    }
    commit();
    client = services.connect(cluster, 1);
    client.call(RequestCode.GET_OFFSET.number(), fields());
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void aSlowConsumerMissesExactlyWhatItDoesNotReceive() {
    long received = pull(5);
    for (int firstOffset = 10; firstOffset <= 30; firstOffset += 10) {
      trim(firstOffset);
      received += pull(3) + pull(3);
    }
    received += pull(32);
    commit();

    assertEquals(21, received);
    assertEquals(Map.of(Missed.Cause.SIZE, 19L), missed());
  }

  @Test
  void aConsumerMissesNothingThatItHasFetchedBeforeTheDeletion() {
    pull(32);

    trim(20);
    pull(1);

    assertEquals(Map.of(), missed());
  }

  /** Returns the number of messages. */
  private long pull(int messages) {
    Map<String, String> fields = fields();
    fields.put("queueOffset", Long.toString(nextOffset));
    fields.put("maxMsgNums", Integer.toString(messages));
    fields.putAll(
        Map.of("commitOffset", "0", "subscription", "*", "subVersion", "1", "sysFlag", "5"));
    Received answer = client.call(RequestCode.PULL.number(), fields);
    long fromOffset = nextOffset;
    nextOffset = Long.parseLong(answer.field("nextBeginOffset"));
    return answer.body().length == 0 ? 0 : nextOffset - fromOffset;
  }

  private void commit() {
    var commit = new Command.Commit(0, nextOffset, Command.Commit.ANY_EPOCH);
    cluster.group.apply(new Command.SetOffsets("g", "t", List.of(commit)));
  }

  private void trim(long toOffset) {
    var trim = new Command.Trim(topicId(), 0, toOffset, new Command.ByDisk(0));
    cluster.group.apply(new Command.TrimQueues(List.of(trim)));
    cluster.advance(Duration.ofMillis(100));
  }

  /** After all deletions are counted. */
  private Map<Missed.Cause, Long> missed() {
    for (int round = 0; round < 3; round++) {
      cluster.group.passTime(60_000);
      cluster.group.apply(new Command.AdvanceTime());
    }
    StateView state = cluster.group.state();
    return state.missed(state.consumerGroup("g").orElseThrow().id(), topicId()).counts();
  }

  private long topicId() {
    return cluster.group.state().topic("t").orElseThrow().id();
  }

  private static Map<String, String> fields() {
    return new HashMap<>(Map.of("consumerGroup", "g", "topic", "t", "queueId", "0"));
  }
}
