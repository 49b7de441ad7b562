package io.keelmq.broker.serve.remoting.send;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.testing.TestCommands;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A leader of 1.0.0 recognizes a forwarded Remoting send only by its id. */
class SendLevelsTest {

  private final SendCluster cluster = new SendCluster(LevelRange.SERVED, "off");

  @AfterEach
  void stop() {
    cluster.disconnectAll();
    cluster.stop();
  }

  @Test
  void sendsHaveIdsUntilTheLevelRises() {
    cluster.group.apply(TestCommands.createTopic("t", TopicType.MIXED, 1, 0));
    var client = cluster.connect(1);
    Map<String, String> fields = Map.of("topic", "t", "queueId", "0");

    assertEquals("0", client.call(10, fields, "first").field("queueOffset"));
    assertEquals(1, storedIds());

    cluster.group.raisedTo(Feature.BROKER_PRODUCERS.level());
    assertEquals("1", client.call(10, fields, "second").field("queueOffset"));
    assertEquals(1, storedIds());
  }

  private int storedIds() {
    StateView state = cluster.group.state();
    return state.messageIds(state.topic("t").orElseThrow().id(), Optional.empty(), 9).ids().size();
  }
}
