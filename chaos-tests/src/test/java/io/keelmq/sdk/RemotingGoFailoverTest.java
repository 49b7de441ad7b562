package io.keelmq.sdk;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.ChildProcess;
import io.keelmq.local.Forwarder;
import io.keelmq.local.Node;
import io.keelmq.remoting.RequestCode;
import io.keelmq.testing.Progress;
import io.keelmq.testing.RemotingTestClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Go's push consumer does not notice that the connection of its open pulls has ended. */
@Tag("system")
class RemotingGoFailoverTest {
  private static final Duration START_WITHIN = Duration.ofSeconds(60);

  /** Its first commit comes 10 s after its start. By itself it would pull again after 33 s. */
  private static final Duration AGAIN_WITHIN = Duration.ofSeconds(25);

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  @Test
  void pullsAgainAfterTheBrokerBehindAStableAddressHasDied() throws Exception {
    var command = new ArrayList<>(RemotingGo.program(RemotingGo.MODULE.resolve("consumer.go")));
    try (var stable = Forwarder.open()) {
      TestCluster cluster =
          CLUSTERS
              .create(
                  Map.of(
                      "remoting.address",
                      stable.address(),
                      "remoting.create.topics",
                      "on",
                      "remoting.drain",
                      "0s"))
              .start();
      Node leader = cluster.leader();
      Node survivor =
          cluster.brokers().stream().filter(one -> !one.equals(leader)).findFirst().orElseThrow();
      var holder = new AtomicReference<>(leader);
      stable.leadTo(cluster.brokers(), broker -> broker.equals(holder.get()));
      send(survivor, "before");
      command.addAll(List.of(cluster.nameServers().get(0).client().toString(), "t", "g"));
      Path folder = cluster.dir();
      Path output = folder.resolve("consumer.out");
      Process consumer =
          Processes.builder(
                  folder, Toolchain.GO.environment(), folder.resolve("consumer.log"), command)
              .redirectOutput(output.toFile())
              .start();
      try {
        await("the first message")
            .atMost(START_WITHIN)
            .until(() -> Files.readAllLines(output, ISO_8859_1).contains("before"));

        holder.set(survivor);
        cluster.kill(leader);
        send(survivor, "after");

        await("a message after the kill")
            .atMost(AGAIN_WITHIN)
            .until(() -> Files.readAllLines(output, ISO_8859_1).contains("after"));
      } finally {
        ChildProcess.kill(consumer);
      }
    }
  }

  private static void send(Node broker, String body) {
    try (var client = RemotingTestClient.connect(broker.clientPort())) {
      Progress.until(
          () ->
              client.call(
                  RequestCode.SEND.number(),
                  Map.of("topic", "t", "queueId", "0"),
                  body.getBytes(UTF_8)),
          receipt -> receipt.code() == 0);
    }
  }
}
