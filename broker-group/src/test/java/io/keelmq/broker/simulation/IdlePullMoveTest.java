package io.keelmq.broker.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.simulation.clients.Client;
import io.keelmq.broker.simulation.clients.Operator;
import io.keelmq.broker.simulation.clients.Sender;
import io.keelmq.broker.simulation.cluster.Cluster;
import io.keelmq.broker.simulation.cluster.RemotingSocket;
import io.keelmq.broker.simulation.cluster.Tampering;
import io.keelmq.broker.simulation.oracle.Model;
import io.keelmq.broker.simulation.oracle.ModelTopic;
import io.keelmq.broker.simulation.oracle.Promise;
import io.keelmq.broker.simulation.world.Host;
import io.keelmq.broker.simulation.world.World;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.remoting.RequestCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Goal: idle Remoting consumers follow a move of their queue without waiting for a timeout. */
class IdlePullMoveTest {

  private final World world = new World(1);
  private final Model model = new Model(EnumSet.of(Promise.STORED_ONCE));
  private final Host host = new Host(world, "app");

  /** With four brokers, one has no replica of the old broker group, and one none of the new. */
  @ParameterizedTest
  @ValueSource(ints = {3, 4})
  void aRepeatedPullGetsTheFirstMessageOfTheNewQueue(int brokers) {
    ModelTopic topic = model.addTopic("t");
    var cluster = new Cluster(world, brokers, 2, model, Tampering.NONE);
    var client = new Client(host, cluster, model);
    var operator = new Operator(client);
    var sender = new Sender(client, "sender", topic, OptionalInt.empty(), "key");
    cluster.start(LevelRange.NEWEST);
    run(2, () -> {});
    run(5, () -> operator.addGroup("g1"));
    run(5, () -> operator.createTopic(topic, 1, List.of("g0")));
    run(2, () -> sender.send(1));
    var consumers = new ArrayList<List<String>>();
    run(
        22,
        () -> {
          for (int i = 0; i < 12; i++) {
            consumers.add(new ArrayList<>());
            pull(cluster.connect(host), "0", consumers.get(i));
          }
        });

    run(10, () -> operator.alterTopic(topic, 0, List.of("g1")));
    run(3, () -> sender.send(1));

    assertEquals(List.of(1), client.layout(topic).openQueuesOf("g1"));
    for (List<String> answers : consumers) {
      assertEquals(List.of("0 up to 1", "19 up to 1", "0 up to 2"), answers);
    }
  }

  private void pull(RemotingSocket socket, String offset, List<String> answers) {
    socket.ask(
        RequestCode.PULL,
        Map.of(
            "consumerGroup",
            "g",
            "topic",
            "t",
            "queueId",
            "0",
            "queueOffset",
            offset,
            "maxMsgNums",
            "32",
            "sysFlag",
            "6",
            "suspendTimeoutMillis",
            "20000"),
        Duration.ofSeconds(30),
        answer -> {
          String next = answer.fields().getOrDefault("nextBeginOffset", offset);
          answers.add(answer.code() + " up to " + next);
          pull(socket, next, answers);
        });
  }

  private void run(long seconds, Runnable action) {
    action.run();
    world.pass(Duration.ofSeconds(seconds), 1_000_000);
  }
}
