package io.keelmq.client.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.ClientClosed;
import io.keelmq.client.ClientValues;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.Code;
import io.keelmq.v1.Message;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.Spread;
import io.keelmq.v1.Topic;
import io.keelmq.v1.TopicType;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeelmqCommandTest {
  @RegisterExtension final CommandLineRun keelmq = new CommandLineRun();

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "topic",
        "nonsense",
        "topic create",
        "topic create has.dot",
        "topic create orders --queues 0",
        "topic create orders --queues x",
        "topic create orders --type round",
        "topic create orders --retention soon",
        "topic alter orders",
        "send hello",
        "send --topic orders --queue -1 hello",
        "read --topic orders --from yesterday",
        "read --topic orders --max 0",
        "group seek billing --topic orders",
        "group create billing --kind offset --fifo",
        "group create billing --kind lease --max-attempts 0",
        "group create billing --kind round",
        "receive --topic orders",
        "receive --topic orders --group g --max 0",
        "receive --topic orders --group g --wait 2d",
        "message get orders 0",
        "message get orders -- -1 0",
        "message query orders --begin yesterday",
        "message query orders --max 0",
        "dlq",
        "dlq list billing --max 0",
        "dlq resend billing",
        "dlq resend billing --all --offset 3",
        "dlq resend billing --offset 7..3",
        "dlq resend billing --offset x",
        "bench consume --consumers 0",
        "bench consume --in-flight 20000",
        "cluster init --replicas 2",
        "bench produce --size 4194305",
        "bench produce --seconds soon",
        "bench read --seconds 2d",
        "topic list --timeout 0",
        "topic list -o xml",
      })
  void answersWrongUsageWithOneLineAndExitCode2(String words) {
    int exitCode = keelmq.run(words.isEmpty() ? new String[0] : words.split(" "));

    assertEquals(2, exitCode, () -> keelmq.errLines().toString());
    assertEquals(1, keelmq.errLines().size(), () -> keelmq.errLines().toString());
    assertTrue(keelmq.errLines().get(0).startsWith("keelmq: "));
    assertEquals("", keelmq.out());
  }

  @Test
  void reportsWhatIsWrongWithATopicName() {
    keelmq.run("topic", "create", "orders/new");

    assertTrue(
        keelmq.errLines().get(0).contains("\"orders/new\" is not a topic name: use 1 to 127"),
        () -> keelmq.errLines().toString());
  }

  /** Each broker group has its own part of such a topic, and names only its own queue. */
  @Test
  void queuesOfDeadLettersAreOpen() {
    keelmq.broker.createTopic("orders");
    keelmq.broker.deadLetter("billing", "orders", Message.getDefaultInstance());
    Topic part =
        Topic.newBuilder()
            .setTopic("%DLQ%billing")
            .setQueues(2)
            .setSpread(Spread.newBuilder().addGroups("g1").addHomes(-1).addHomes(0).addHeads(1))
            .build();
    keelmq.broker.proxy.editResponses(
        AdminGrpc.getDescribeTopicMethod(),
        real -> List.of(real.toBuilder().setTopic(part).build()));

    assertEquals(0, keelmq.run("topic", "describe", "%DLQ%billing"));

    String queue = keelmq.outLines().get(keelmq.outLines().size() - 1);
    assertTrue(queue.endsWith("open"), queue);
  }

  @Test
  void exitsWith3WhenTheTopicIsMissing() {
    assertEquals(3, keelmq.run("topic", "describe", "orders"));
    assertEquals(
        List.of(
            "keelmq: topic orders does not exist: create it, or check the name: `keelmq topic create NAME` creates it,"
                + " `keelmq topic list` shows all"),
        keelmq.errLines());
  }

  @Test
  void addsAnObjectForProgramsToAnError() {
    assertEquals(3, keelmq.run("topic", "delete", "orders", "-o", "json"));

    assertEquals(2, keelmq.errLines().size());
    assertTrue(
        keelmq.errLines().get(1).startsWith("{\"error\":\"there is no topic \\\"orders\\\""));
    assertTrue(keelmq.errLines().get(1).endsWith(",\"code\":\"TOPIC_NOT_FOUND\"}"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"-o json nonsense", "nonsense -o json", "nonsense --output=json"})
  void addsAnObjectToWrongUsageToo(String words) {
    assertEquals(2, keelmq.run(words.split(" ")));

    assertEquals(2, keelmq.errLines().size(), () -> keelmq.errLines().toString());
    assertTrue(keelmq.errLines().get(1).contains("\"code\":\"INVALID_ARGUMENT\""));
  }

  @Test
  void exitsWith4AndNamesTheEndpointsWhenNobodyIsThere() {
    keelmq.topology.failure =
        Optional.of(ClientValues.unavailable("no name server answered within 10 s"));

    assertEquals(4, keelmq.run("topic", "list", "--endpoints", "h1:1,h2:2"));
    assertTrue(keelmq.errLines().get(0).contains("h1:1,h2:2"));
  }

  @Test
  void exitsWith4WhenTheOutcomeIsUnknown() {
    keelmq.topology.failure = Optional.of(ClientValues.outcomeUnknown("no answer within 10 s"));

    assertEquals(4, keelmq.run("topic", "create", "orders"));
  }

  @Test
  void exitsWith5WhenTheClusterIsNotInitialized() {
    keelmq.topology.failure =
        Optional.of(ClientValues.rejected(Code.NOT_INITIALIZED, "group g0 is not initialized"));

    assertEquals(5, keelmq.run("topic", "list"));
    assertEquals(
        List.of("keelmq: group g0 is not initialized: run `keelmq cluster init` once"),
        keelmq.errLines());
  }

  @Test
  void exitsWith1OnAFaultOfItsOwnAndShowsTheStackOnlyWithDebug() {
    keelmq.topology.failure = Optional.of(new IllegalStateException("seven"));

    assertEquals(1, keelmq.run("topic", "list"));
    assertEquals(1, keelmq.errLines().size());
    assertEquals(1, keelmq.run("topic", "list", "--debug"));
    assertTrue(keelmq.errLines().stream().anyMatch(line -> line.contains("\tat ")));
  }

  @Test
  void takesEndpointsFromTheOptionThenTheVariables() {
    keelmq.run("topic", "list");
    assertEquals("127.0.0.1:9876", keelmq.endpoints);

    keelmq.variables.put("NAMESRV_ADDR", "a:1;b:2");
    keelmq.run("topic", "list");
    assertEquals("a:1;b:2", keelmq.endpoints);

    keelmq.variables.put("KEELMQ_ENDPOINTS", "c:3");
    keelmq.run("topic", "list");
    assertEquals("c:3", keelmq.endpoints);

    keelmq.run("--endpoints", "d:4", "topic", "list");
    assertEquals("d:4", keelmq.endpoints);
  }

  @Test
  void makesATopicAsAsked() {
    int exitCode =
        keelmq.run(
            "topic", "create", "orders", "--queues", "8", "--type", "fifo", "--retention", "7d");

    assertEquals(0, exitCode);
    assertEquals(
        Topic.newBuilder()
            .setTopic("orders")
            .setType(TopicType.FIFO)
            .setQueues(8)
            .setRetentionMillis(604_800_000)
            .build(),
        keelmq.broker.topic("orders").orElseThrow());
    assertEquals(
        List.of(
            "TOPIC   TYPE  QUEUES  RETENTION  QUEUE-BYTES",
            "orders  fifo  8       7d         unlimited"),
        keelmq.outLines());
    assertThrows(ClientClosed.class, () -> keelmq.client.admin().topics());
  }

  @Test
  void makesATopicForMessagesOfSeveralTypes() {
    assertEquals(0, keelmq.run("topic", "create", "orders", "--type", "mixed"));

    assertEquals(TopicType.MIXED, keelmq.broker.topic("orders").orElseThrow().getType());
  }

  @Test
  void reportsFromStatusWhetherTheClusterCanBeUsed() {
    assertEquals(0, keelmq.run("cluster", "status"));

    keelmq.topology.leader = "";
    assertEquals(4, keelmq.run("cluster", "status"));

    keelmq.topology.role = ReplicaRole.UNINITIALIZED;
    assertEquals(5, keelmq.run("cluster", "status"));
    assertTrue(keelmq.errLines().get(0).contains("keelmq cluster init"));
  }

  @Test
  void showsAReplicaALine() {
    keelmq.run("cluster", "status");

    assertTrue(
        keelmq.outLines().stream()
            .anyMatch(line ->
                line.matches("ROLE +NODE +STATE +TERM +APPLIED +INCARNATION +VERSION +LEVELS")),
        keelmq::out);
    assertTrue(
        keelmq.outLines().stream().anyMatch(line -> line.matches("leader +n1 +ready +.*")),
        keelmq::out);
  }

  @Test
  void showsManyGroupsALineEachAndTheirCommonProblemOnce() {
    for (int i = 0; i < 30; i++) {
      keelmq.topology.leaders.put("g" + i, "n1");
    }
    keelmq.topology.silent = "n3";

    assertEquals(0, keelmq.run("cluster", "status"));

    List<String> lines = keelmq.outLines();
    List<String> groups = lines.stream().filter(line -> line.startsWith("g")).toList();
    assertTrue(lines.size() < 50, keelmq::out);
    assertTrue(groups.get(10).matches("g10 +n1 +2/3 .* n1,n2,n3"), keelmq::out);
    assertTrue(lines.stream().anyMatch(line -> line.matches("n1 +30 +30/30 .*")), keelmq::out);
    assertEquals("n3: does not answer (all groups)", lines.getLast());
  }

  @Test
  void showsAndJudgesOnlyTheGroupThatIsNamed() {
    keelmq.topology.leaders.putAll(Map.of("g0", "", "g1", "n2"));

    assertEquals(4, keelmq.run("cluster", "status"));
    assertEquals(3, keelmq.run("cluster", "status", "--group", "g2"));
    assertEquals(0, keelmq.run("cluster", "status", "--group", "g1"));
    assertTrue(keelmq.outLines().stream().anyMatch(line -> line.matches("leader +n2 +ready .*")));
  }

  @Test
  void statusFitsATerminalWhateverTheReasons() {
    keelmq.topology.secondAnswers = false;
    keelmq.topology.problem = "it is behind by many entries of the log ".repeat(10);
    keelmq.topology.host = "broker-0.broker.messaging.svc.cluster.local";

    keelmq.run("cluster", "status");

    List<String> lines = keelmq.outLines();
    assertTrue(lines.stream().allMatch(line -> line.length() <= 100), keelmq::out);
    assertTrue(lines.stream().anyMatch(line -> line.matches("unreachable +n2 +no-answer .*")));
    assertTrue(lines.stream().anyMatch(line -> line.startsWith("n2: it is behind")), keelmq::out);
    assertTrue(
        lines.stream().anyMatch(line -> line.matches("n1 +client +broker-0.*:8081")), keelmq::out);
  }

  @Test
  void showsChangesOfMembersThatAreUnderWay() {
    keelmq.run("cluster", "add", "n4", "--raft", "h:1", "--client", "h:2");

    keelmq.run("cluster", "status");

    assertTrue(keelmq.out().contains("n4 may join: start its broker"), keelmq::out);
    assertEquals(2, keelmq.run("cluster", "add", "n5", "--raft", "nowhere", "--client", "h:2"));
    assertEquals(2, keelmq.run("cluster", "add", "n5", "--client", "h:2"));
  }

  @Test
  void balancesTheLeadersOfAllGroups() {
    Map<String, String> leaders = keelmq.topology.leaders;
    leaders.putAll(Map.of("g0", "n1", "g1", "n1", "g2", "n2"));

    assertEquals(0, keelmq.run("cluster", "balance", "--dry-run"));
    assertEquals(List.of("group g1: n3 would lead instead of n1"), keelmq.outLines());
    assertEquals("n1", leaders.get("g1"));

    assertEquals(0, keelmq.run("cluster", "balance"));
    assertEquals(
        List.of("group g1: n3 leads instead of n1", "leaders: n1 1, n2 1, n3 1"),
        keelmq.outLines());

    assertEquals(0, keelmq.run("cluster", "balance", "-o", "json"));
    assertEquals(List.of(), keelmq.outLines());
  }

  @Test
  void balancesNothingWhileABrokerIsAway() {
    Map<String, String> leaders = keelmq.topology.leaders;
    leaders.putAll(Map.of("g0", "n1", "g1", "n1", "g2", "n1"));
    keelmq.topology.silent = "n3";

    assertEquals(4, keelmq.run("cluster", "balance"));

    assertTrue(keelmq.errLines().get(0).contains("g0: n3 does not answer"), keelmq::out);
    assertEquals(List.of("n1", "n1", "n1"), List.copyOf(leaders.values()));
  }

  @Test
  void removesABrokerFromAllItsGroupsOrFromOne() {
    keelmq.topology.leaders.putAll(Map.of("g0", "n1", "g1", "n1", "g2", "n2"));
    List<String> removals = keelmq.topology.removals;

    assertEquals(0, keelmq.run("cluster", "remove", "n2"));
    assertEquals(List.of("g0", "g1", "g2"), removals);

    removals.clear();
    assertEquals(0, keelmq.run("cluster", "remove", "n2", "--group", "g1"));
    assertEquals(List.of("g1"), removals);

    removals.clear();
    keelmq.topology.leaders.clear();
    assertEquals(0, keelmq.run("cluster", "remove", "n2"));
    assertEquals(List.of(""), removals);
  }

  @Test
  void waitsForAChangeOfMembersForAsLongAsAsked() {
    keelmq.run("cluster", "add", "n4", "--raft", "h:1", "--client", "h:2", "--wait", "0s");

    // The fake's replica never comes.
    int exit =
        keelmq.run("cluster", "add", "n4", "--raft", "h:1", "--client", "h:2", "--wait", "10ms");

    assertEquals(4, exit);
    assertTrue(keelmq.errLines().get(0).contains("the change continues"), keelmq::out);
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "0s", "0ms"})
  void takesSecondsWithAndWithoutTheirUnit(String time) {
    assertEquals(0, keelmq.run("bench", "produce", "--warmup", time, "--seconds", time));
  }

  @Test
  void printsHelpWithoutColours() {
    assertEquals(0, keelmq.run("--help"));
    assertTrue(keelmq.out().contains("Exit codes:"));
    assertFalse(keelmq.out().contains("\u001b"));
    assertEquals(0, keelmq.run("bench", "produce", "--help"));
    assertTrue(keelmq.out().contains("--in-flight"));
  }

  @Test
  void waitsLongerForAClusterOnlyIfAskedTo() {
    keelmq.run("topic", "list");
    assertEquals(CliCommand.PATIENCE, keelmq.topology.patience);

    keelmq.run("topic", "list", "--timeout", "1.5m");
    assertEquals(Duration.ofSeconds(90), keelmq.topology.patience);

    keelmq.run("--timeout", "10s", "topic", "list");
    assertEquals(Duration.ofSeconds(10), keelmq.topology.patience);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--access-key cluster topic list",
        "--access-key=user topic list",
        "topic --access-key list list"
      })
  void takesTheNameOfACommandAsTheValueOfAnOption(String words) {
    keelmq.variables.put("KEELMQ_SECRET", "geheim");
    try {
      assertEquals(0, keelmq.run(words.split(" ")), keelmq.errLines()::toString);
    } finally {
      System.clearProperty("keelmq.access.key");
    }
  }

  @Test
  void saysWhichPartOfTheCredentialsIsMissing() {
    try {
      assertEquals(2, keelmq.run("topic", "list", "--access-key", "anna"));
      assertTrue(keelmq.errLines().get(0).contains("--secret-file"), keelmq.errLines()::toString);
      assertEquals(2, keelmq.run("topic", "list", "--access-key", "anna", "--secret-file", "none"));
      assertTrue(keelmq.errLines().get(0).contains("no such file"), keelmq.errLines()::toString);
      keelmq.variables.put("KEELMQ_SECRET", "geheim");
      assertEquals(0, keelmq.run("topic", "list", "--access-key", "anna"));
    } finally {
      System.clearProperty("keelmq.access.key");
      System.clearProperty("keelmq.secret.file");
    }
  }

  @Test
  void saysWhatTheRemovalOfABrokerGroupWaitsFor() {
    assertEquals(5, keelmq.run("cluster groups remove g1 --wait 1ms".split(" ")));
    assertTrue(keelmq.out().contains("topic t has messages"), keelmq::out);

    assertEquals(0, keelmq.run("cluster groups remove g1 --force -o json".split(" ")));
    assertEquals(
        "{\"number\":1,\"broker_group\":\"g1\",\"removed\":true,\"waits_for\":[]}\n", keelmq.out());
  }
}
