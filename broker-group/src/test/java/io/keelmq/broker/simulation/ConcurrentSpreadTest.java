package io.keelmq.broker.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.keelmq.broker.simulation.clients.Client;
import io.keelmq.broker.simulation.clients.Operator;
import io.keelmq.broker.simulation.cluster.Cluster;
import io.keelmq.broker.simulation.cluster.Tampering;
import io.keelmq.broker.simulation.oracle.Model;
import io.keelmq.broker.simulation.oracle.ModelTopic;
import io.keelmq.broker.simulation.oracle.Promise;
import io.keelmq.broker.simulation.world.Host;
import io.keelmq.broker.simulation.world.World;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.v1.Topic;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Goal: if a topic is changed while it is spread over broker groups for the first time, both
 * changes take effect.
 *
 * <p>Method: each round makes both calls at once for a new topic, with other random delays.
 */
class ConcurrentSpreadTest {

  private static final int ROUNDS = 30;
  private static final long RETENTION_MILLIS = Duration.ofDays(30).toMillis();

  private final World world = new World(1);
  private final Model model = new Model(EnumSet.of(Promise.NO_FINAL_ERRORS));
  private final LastAnswer answer = new LastAnswer();
  private final Cluster cluster = new Cluster(world, 3, 2, model, answer);
  private final Client client = new Client(new Host(world, "app"), cluster, model);
  private final Operator operator = new Operator(client);

  @BeforeEach
  void start() {
    cluster.start(LevelRange.NEWEST);
    settle();
    operator.addGroup("g1");
    settle();
  }

  @Test
  void keepsANewRetention() {
    for (int round = 0; round < ROUNDS; round++) {
      ModelTopic topic = createWholeTopic(round);

      operator.setRetention(topic, RETENTION_MILLIS);
      operator.alterTopic(topic, 0, List.of("g1"));

      assertEquals(RETENTION_MILLIS, settledSettings(topic).getRetentionMillis(), topic.name());
      assertEquals(1, client.layout(topic).openQueuesOf("g1").size(), topic.name());
    }
  }

  @Test
  void movesAnAddedQueueToo() {
    for (int round = 0; round < ROUNDS; round++) {
      ModelTopic topic = createWholeTopic(round);

      operator.alterTopic(topic, 1, List.of());
      operator.alterTopic(topic, 0, List.of("g1"));
      settle();

      assertEquals(2, client.layout(topic).openQueuesOf("g1").size(), topic.name());
    }
  }

  private ModelTopic createWholeTopic(int round) {
    ModelTopic topic = model.addTopic("orders-" + round);
    operator.createTopic(topic, 1, List.of());
    settle();
    return topic;
  }

  /** An empty change answers with the settings. */
  private Topic settledSettings(ModelTopic topic) {
    settle();
    operator.alterTopic(topic, 0, List.of());
    settle();
    return answer.topic;
  }

  private void settle() {
    world.pass(Duration.ofSeconds(5), 3_000_000);
    assertFalse(operator.isBusy());
  }

  private static final class LastAnswer implements Tampering {
    private Topic topic = Topic.getDefaultInstance();

    @Override
    public Object message(Object sent) {
      if (sent instanceof Topic settings) {
        topic = settings;
      }
      return sent;
    }
  }
}
