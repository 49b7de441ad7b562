package io.keelmq.broker.serve.remoting.send;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.serve.remoting.message.MessageProperties;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.testing.RemotingTestClient;
import io.keelmq.testing.RemotingTestClient.Received;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** With {@code remoting.deduplicate}, an id drops no send after its time. */
class ExpiredIdsTest {
  private SendCluster cluster;
  private RemotingTestClient client;

  @AfterEach
  void stop() throws InterruptedException {
    cluster.disconnectAll();
    cluster.stop();
  }

  @Test
  void storesADelayedMessageAgain() throws IOException {
    start();
    sendDelayed();
    sendDelayed();
    assertEquals(1, delivered());

    cluster.group.passTime(Limits.MESSAGE_ID_MILLIS);
    sendDelayed();

    assertEquals(2, delivered());
  }

  private void start() throws IOException {
    cluster = new SendCluster(LevelRange.SERVED, "on");
    cluster.group.apply(TestCommands.createTopic("t", TopicType.MIXED, 1, 0));
    client = cluster.connect(1);
  }

  private void sendDelayed() {
    String properties = MessageProperties.format(Map.of("UNIQ_KEY", "A", "DELAY", "1"));
    Received answer =
        client.call(
            10,
            Map.of("producerGroup", "p", "topic", "t", "queueId", "0", "properties", properties),
            "ON");
    assertEquals(0, answer.code(), answer::toString);
  }

  private int delivered() throws IOException {
    cluster.group.passTime(2_000);
    cluster.group.apply(TestCommands.advanceTime());
    return cluster.stored("t", 0).size();
  }
}
