package io.keelmq.local;

import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The contents of the class archive that the build writes before the system tests. */
@Tag("chaos")
@Tag("system")
class ClassArchiveTest {

  private static Set<String> wordsOfListing;

  @BeforeAll
  static void listTheArchive() {
    var distribution = Distribution.find();
    assertFalse(
        ClassArchive.jvmOptions(distribution.home()).isEmpty(),
        "the distribution has no class archive: run this test with -Psystem");
    String listing =
        SystemCommand.output(
            distribution.javaCommand(
                ClassArchive.class, List.of("-Xshare:on", "-XX:+PrintSharedArchiveAndExit")));
    wordsOfListing = Pattern.compile("\\s+").splitAsStream(listing).collect(toSet());
  }

  @Test
  void leavesOutOnlyTheLineThatAKilledBrokerDidNotFinish() {
    assertEquals(List.of("a/B"), ClassArchive.completeLines("a/B\n@lambda-proxy io/keelmq/broke"));
    assertEquals(List.of("a/B", "a/C"), ClassArchive.completeLines("a/B\na/C\n"));
    assertEquals(List.of(), ClassArchive.completeLines("a/"));
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "an election, com.alipay.sofa.jraft.core.NodeImpl$OnRequestVoteRpcDone",
    "a forwarded call, io.keelmq.broker.serve.rocketmq.ForwardHeaders",
    "a receive of a gRPC SDK, io.keelmq.broker.serve.rocketmq.wire.DeliveredMessages",
    "a Remoting pull, io.keelmq.broker.serve.remoting.consume.Pulled",
    "the command line, io.keelmq.client.cli.topics.ConsumerGroupCommand"
  })
  void hasTheClassesOf(String work, String className) {
    assertTrue(wordsOfListing.contains(className), work + " loads " + className + " from a jar");
  }
}
