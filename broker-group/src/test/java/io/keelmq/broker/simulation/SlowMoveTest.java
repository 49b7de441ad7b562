package io.keelmq.broker.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.simulation.clients.Client;
import io.keelmq.broker.simulation.clients.Operator;
import io.keelmq.broker.simulation.clients.Sender;
import io.keelmq.broker.simulation.cluster.Cluster;
import io.keelmq.broker.simulation.cluster.Tampering;
import io.keelmq.broker.simulation.oracle.Model;
import io.keelmq.broker.simulation.oracle.ModelTopic;
import io.keelmq.broker.simulation.oracle.Promise;
import io.keelmq.broker.simulation.oracle.Stage;
import io.keelmq.broker.simulation.world.Host;
import io.keelmq.broker.simulation.world.World;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.v1.ListMessageIdsResponse;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Goal: a slow cluster finishes its moves, and moves that fail use few queue numbers. */
class SlowMoveTest {

  private static final int QUEUES = 4;

  private final World world = new World(1);
  private final Model model =
      new Model(EnumSet.of(Promise.STORED_ONCE, Promise.STORED_IN_ORDER, Promise.SENDS_END));
  private final ModelTopic topic = model.addTopic("orders");
  private final Cluster cluster = new Cluster(world, 3, 3, model, new FurtherIds());
  private final Client client = new Client(new Host(world, "app"), cluster, model);
  private final Operator operator = new Operator(client);
  private int openPagesLeft;

  /** While the head is closed. */
  private boolean idsAreEndless;

  /** Whether the old group does not say where a closed queue ends, as during its election. */
  private boolean endIsUnknown;

  @BeforeEach
  void createTopic() {
    cluster.start(LevelRange.NEWEST);
    pass(2);
    List.of("g1", "g2").forEach(operator::addGroup);
    pass(5);
    operator.createTopic(topic, QUEUES, List.of("g1"));
    pass(5);
  }

  /**
   * With the first latency a head is closed for over a second. With the second, one call is as
   * long.
   */
  @ParameterizedTest
  @ValueSource(ints = {110, 300})
  void aSlowClusterMovesEachQueueOnce(int latencyMillis) {
    world.slowDown(Duration.ofMillis(latencyMillis));
    new Sender(client, "sender", topic, OptionalInt.empty(), "key").send(20);

    operator.alterTopic(topic, 0, List.of("g2"));
    pass(120);

    assertEquals(List.of(4, 5, 6, 7), client.layout(topic).openQueuesOf("g2"));
    assertEquals(Optional.empty(), model.unfulfilled(Stage.HEALED));
  }

  @Test
  void aMoveThatCopiesIdsForMinutesIsNotBegunAgain() {
    world.slowDown(Duration.ofMillis(300));
    openPagesLeft = 200;

    operator.alterTopic(topic, 0, List.of("g2"));
    pass(170);

    // Each page takes three latencies.
    assertTrue(openPagesLeft > 0, "several moves have asked for pages at the same time");
    pass(120);
    assertEquals(List.of(4, 5, 6, 7), client.layout(topic).openQueuesOf("g2"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMoveThatAlwaysFailsStopsUntilTheOperatorActs(boolean drains) {
    idsAreEndless = true;

    operator.alterTopic(topic, 0, List.of("g2"));
    pass(600);

    assertEquals(QUEUES + 8, client.layout(topic).queues());
    assertEquals(QUEUES, client.layout(topic).openQueuesOf("g1").size());

    idsAreEndless = false;
    if (drains) {
      operator.drain("g1", false);
    } else {
      operator.alterTopic(topic, 1, List.of("g2"));
    }
    pass(10);

    assertEquals(drains ? QUEUES : QUEUES + 1, client.layout(topic).openQueuesOf("g2").size());
  }

  @Test
  void aClosedQueueDoesNotWaitForTheMoveOfAnotherTopic() {
    ModelTopic other = model.addTopic("payments");
    operator.createTopic(other, 1, List.of("g0"));
    world.slowDown(Duration.ofMillis(50));
    endIsUnknown = true;
    operator.alterTopic(topic, 0, List.of("g2"));
    pass(20);
    openPagesLeft = 1_000;
    operator.alterTopic(other, 0, List.of("g2"));
    pass(20);
    assertEquals(QUEUES - 1, client.layout(topic).openQueuesOf("g1").size());

    endIsUnknown = false;
    pass(3);

    assertTrue(openPagesLeft > 0 && openPagesLeft < 1_000, "the other topic must be moving");
    assertEquals(QUEUES, client.layout(topic).openQueuesOf("g1").size());
    pass(300);
    assertEquals(QUEUES, client.layout(topic).openQueuesOf("g2").size());
    assertEquals(1, client.layout(other).openQueuesOf("g2").size());
  }

  @Test
  void movesThatAreCancelledLateStopToo() {
    operator.alterTopic(topic, 0, List.of("g2"));

    for (int round = 0; round < 12; round++) {
      endIsUnknown = true;
      pass(70);
      endIsUnknown = false;
      pass(1);
    }

    assertEquals(QUEUES + 8, client.layout(topic).queues());
    assertEquals(QUEUES, client.layout(topic).openQueuesOf("g1").size());
  }

  private void pass(long seconds) {
    world.pass(Duration.ofSeconds(seconds), 3_000_000);
  }

  /** Lets the old broker group report further message ids, or leave out the end of a queue. */
  private final class FurtherIds implements Tampering {
    @Override
    public Object message(Object sent) {
      if (endIsUnknown && sent instanceof ListMessageIdsResponse page && page.hasSealedEnd()) {
        return page.toBuilder().clearSealedEnd().build();
      }
      return sent instanceof ListMessageIdsResponse page
              && (page.hasSealedEnd() ? idsAreEndless : openPagesLeft-- > 0)
          ? page.toBuilder().setComplete(false).build()
          : sent;
    }
  }
}
