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
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.RequestCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Goal: a move of their queue costs Remoting consumers neither a timeout nor a commit. */
class IdlePullMoveTest {

  private final World world = new World(1);
  private final Model model = new Model(EnumSet.of(Promise.STORED_ONCE));
  private final Host host = new Host(world, "app");
  private final ModelTopic topic = model.addTopic("t");
  private Cluster cluster;
  private Client client;
  private Operator operator;
  private Sender sender;

  /** With four brokers, one has no replica of the old broker group, and one none of the new. */
  @ParameterizedTest
  @ValueSource(ints = {3, 4})
  void aRepeatedPullGetsTheFirstMessageOfTheNewQueue(int brokers) {
    start(brokers);
    var consumers = new ArrayList<List<String>>();
    run(
        22,
        () -> {
          for (int i = 0; i < 12; i++) {
            consumers.add(new ArrayList<>());
            pull(cluster.connect(host), "0", consumers.get(i));
          }
        });

    move();

    assertEquals(List.of(1), client.layout(topic).openQueuesOf("g1"));
    for (List<String> answers : consumers) {
      assertEquals(List.of("0 up to 1", "19 up to 1", "0 up to 2"), answers);
    }
  }

  /** Only the first commit must ask for the end of the new queue. */
  @Test
  void theCommitsOfAMovedQueueKeepTheirOrder() {
    start(3);
    move();
    RemotingSocket socket = cluster.connect(host).asJava();
    var stored = new ArrayList<String>();

    socket.inOneRead(() -> {
      ask(socket, RequestCode.SET_OFFSET, "2", answer -> {});
      ask(socket, RequestCode.SET_OFFSET, "1", answer -> {});
    });
    run(3, () -> {});

    run(
        3,
        () -> ask(socket, RequestCode.GET_OFFSET, "", it -> stored.add(it.fields().get("offset"))));
    assertEquals(List.of("1"), stored);
  }

  private void start(int brokers) {
    cluster = new Cluster(world, brokers, 2, model, Tampering.NONE);
    client = new Client(host, cluster, model);
    operator = new Operator(client);
    sender = new Sender(client, "sender", topic, OptionalInt.empty(), "key");
    cluster.start(LevelRange.NEWEST);
    run(2, () -> {});
    run(5, () -> operator.addGroup("g1"));
    run(5, () -> operator.createTopic(topic, 1, List.of("g0")));
    run(2, () -> sender.send(1));
  }

  private void move() {
    run(10, () -> operator.alterTopic(topic, 0, List.of("g1")));
    run(3, () -> sender.send(1));
  }

  private static void ask(
      RemotingSocket socket, RequestCode code, String commit, Consumer<Answer> done) {
    var fields = Map.of("consumerGroup", "g", "topic", "t", "queueId", "0", "commitOffset", commit);
    socket.ask(code, fields, Duration.ofSeconds(30), done);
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
