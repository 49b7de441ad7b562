package io.keelmq.sdk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.cli.CommandRun;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.testing.Progress;
import io.keelmq.v1.QueueProgress;
import io.keelmq.v1.TopicType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: parking frees RocketMQ's unmodified consumers while they run. Method: consumers of both
 * protocols stop at one message. The test parks what the doctor names, after a change of leader.
 */
@Tag("chaos")
@Tag("system")
class StuckClientsTest {
  private static final List<String> GROUPS =
      List.of("v4-orderly", "v4-concurrent", "v5-orderly", "v5-concurrent", "sdk");

  @RegisterExtension final TestClusters clusters = new TestClusters();

  @Test
  void eachConsumerGoesOnAfterItsMessageIsParked(@TempDir Path folder) throws Exception {
    TestCluster cluster =
        clusters.create(Map.of("problem.age", "2s"), TestClusters.PATIENT).start();
    String address = cluster.nameServers().get(0).client().toString();
    try (var keel = KeelClient.connect(cluster.endpoints());
        var producer = keel.producer().open();
        var programs = new RunningPrograms(folder.resolve("output"))) {
      keel.admin().createTopic("orders", TopicType.FIFO, 1, Duration.ZERO);
      Stream.of("A-1 first", "A-1 poison", "A-1 behind", "A-2 other")
          .forEach(text -> producer.sendSync(message(text)));
      programs.start(RemotingJava.V4_9.program("Stuck"), address, "orders", "v4");
      programs.start(RemotingJava.V5_5.program("Stuck"), address, "orders", "v5");
      programs.start(Toolchain.JAVA.program("stuck"), address, "orders", "sdk");
      programs.await(ofEachGroup("poison"));
      producer.sendSync(message("A-1 later"));
      Progress.untilEquals(GROUPS.size(), () -> advice(cluster).size());
      List<String> commands = advice(cluster);

      keel.admin().transferLeadership("g0", cluster.followers().get(0).id());
      commands.forEach(line -> CommandRun.at(cluster.endpoints(), line.split(" ", -1)).succeeded());

      Stream.of("behind", "other", "later").forEach(body -> programs.await(ofEachGroup(body)));
      for (String group : GROUPS) {
        assertTrue(
            commands.contains(
                "group park %s --topic orders --queue 0 --offset 1".formatted(group)));
        Progress.untilEquals(0, () -> lag(keel, group));
        assertEquals(1, keel.admin().describeTopic("%DLQ%" + group).getQueues(0).getEndOffset());
      }
      assertEquals(
          Stream.of("first", "behind", "other", "later").map(body -> "v5-orderly " + body).toList(),
          programs.lines().stream()
              .filter(line -> line.matches("v5-orderly (?!poison).*"))
              .toList());
    }
  }

  /** The text is a message group and a body. */
  private static OutgoingMessage message(String text) {
    String[] words = text.split(" ", -1);
    return OutgoingMessage.builder("orders").messageGroup(words[0]).body(words[1]).build();
  }

  private static List<String> ofEachGroup(String body) {
    return GROUPS.stream().map(group -> group + " " + body).toList();
  }

  private static List<String> advice(TestCluster cluster) {
    String findings =
        CommandRun.at(cluster.endpoints(), "doctor", "--pause", "0", "-o", "json")
            .output()
            .toString();
    return Pattern.compile("`keelmq (group park [^`]+)`")
        .matcher(findings)
        .results()
        .map(match -> match.group(1))
        .distinct()
        .toList();
  }

  private static long lag(KeelClient keel, String group) {
    return keel.admin().describeConsumerGroup(group).getQueuesList().stream()
        .mapToLong(QueueProgress::getLag)
        .sum();
  }
}
