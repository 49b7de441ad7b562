package io.keelmq.operate;

import static io.keelmq.operate.Operator.assertHas;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.bench.access.SecureSetup;
import io.keelmq.client.MessagePlace;
import io.keelmq.embedded.KeelExtension;
import io.keelmq.local.ChildProcess;
import io.keelmq.local.Distribution;
import io.keelmq.sdk.CachedTool;
import io.keelmq.sdk.Processes;
import io.keelmq.testing.FreePorts;
import io.keelmq.testing.Progress;
import io.keelmq.testing.Tools;
import io.keelmq.v1.FindMessagesRequest;
import io.keelmq.v1.Message;
import io.keelmq.v1.TopicType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@code keelmq import} against the real RocketMQ of the programs in src/test/rocketmq. */
@Tag("chaos")
@Tag("system")
class RocketmqImportTest {
  @RegisterExtension final KeelExtension keel = new KeelExtension();

  @TempDir Path folder;
  private Path home;
  private RocketmqProgram rocketmq;
  private int stages;
  private String nameServer;
  private String javaOption = "";

  @AfterEach
  void stopRocketmq() {
    if (rocketmq != null) {
      rocketmq.close();
    }
  }

  // One test for all stages, because RocketMQ is slow to start.
  @Test
  void copiesEverythingOrReportsIt() throws Exception {
    startRocketmq("rocketmq", "Source", 0);
    nextStage();
    // These brokers have no store for users, which is RocketMQ's default.
    String plan = importWithExitCode(0, "--plan");
    assertFalse(plan.contains("NOT_EXAMINED"), plan);

    assertEquals(
        List.of(
            "group audit has a lag of 270 in topic orders: it gets these messages here",
            "group billing has a lag of 260 in topic orders: it gets these messages here",
            "orders: copied 300, present 0, missed 0, groups moved 2"),
        ownLines(importWithExitCode(0)));
    assertEquals(Map.of(0, 30L, 1, 0L, 2, 0L), offsets("audit"));
    assertEquals(Map.of(0, 0L, 1, 0L, 2, 40L), offsets("billing"));
    Message unusual = order(0, 0);
    assertEquals("x".repeat(10_000), unusual.getBody().toStringUtf8());
    assertEquals(20, unusual.getKeysCount());
    assertEquals("paid", unusual.getTag());
    assertEquals("n".repeat(100), unusual.getPropertiesOrThrow("note"));
    assertEquals("m99", order(2, 99).getBody().toStringUtf8());

    nextStage();
    String abandoned = importWithExitCode(5);
    assertHas(abandoned, "not copied (retries): 2 of topic %RETRY%stopped_jobs on a");
    assertFalse(abandoned.contains("(timers)"), abandoned);

    nextStage();
    assertHas(
        importWithExitCode(1),
        "the message at b/0@100 is unreadable",
        "not copied (unreadable): 1 of topic shrunk on b",
        "not copied (timers): 1 of all topics on a",
        "not copied (timers): 1 of all topics on b",
        "not copied (transactions): 1 of all topics on b",
        "not copied (dead-letters): 1 of topic %DLQ%billing on b");

    assertHas(
        importWithExitCode(
            0, "-o", "json", "--skip", "unreadable,timers,transactions,retries,dead-letters"),
        "{\"topic\":\"orders\",\"copied\":1,\"present\":300,\"missed\":0,\"skipped\":1,",
        "skipped (unreadable): 1 of topic orders, b/0@100");
    assertEquals("after the damaged one", order(2, 100).getBody().toStringUtf8());

    nextStage();
    String finished = importWithExitCode(5, "--finish", "--skip", "unreadable,transactions");
    assertHas(finished, "not copied (timers): 1 of all topics on a");
    assertEquals(1, finished.lines().filter(line -> line.contains("not copied")).count(), finished);
    assertFalse(finished.contains("becomes a dead letter"), finished);
    assertEquals(List.of("in an hour", "in two hours"), pendingOrders());
    assertEquals(
        1, keel.client().admin().describeTopic("%DLQ%billing").getQueues(0).getEndOffset());

    nextStage();
    assertHas(
        importWithExitCode(0, "--finish", "--skip", "unreadable,transactions,timers"),
        "orders: copied 0,");
    Progress.untilEquals(
        102, () -> keel.client().admin().describeTopic("orders").getQueues(1).getEndOffset());
  }

  @Test
  void findsAllBrokersAndTheConsumersBehindAProxy() throws Exception {
    startRocketmq("rocketmq-proxy", "ProxiedSource", 0);
    nextStage();
    String plan = importWithExitCode(0, "--plan");
    assertHas(
        plan, "action NAME_SERVERS", "does not know broker b", "RocketMQ's brokers are a, b.");
    assertFalse(plan.contains("NOT_CONNECTED"), plan);

    assertHas(
        importWithExitCode(1, "--finish"),
        "group CID_ONSALE still has consumers on a proxy",
        "does not know broker b");
    assertEquals(Map.of(0, 0L, 1, 0L), offsets("CID_ONSALE"));

    nextStage();
    assertHas(importWithExitCode(0, "--finish", "--skip", "brokers"), "RocketMQ's brokers a, b:");
  }

  @ParameterizedTest
  @CsvSource({
    "rocketmq-4.9.7, DledgerSource, 6",
    "rocketmq, DledgerSource, 6",
    "rocketmq, ControlledSource, 3"
  })
  void followsAChangeOfTheMaster(String tool, String program, int ports) throws Exception {
    startRocketmq(tool, program, ports);
    nextStage();
    String plan = importWithExitCode(0, "--plan");
    assertFalse(plan.contains("NOT_EXAMINED") || plan.contains("NAME_SERVERS"), plan);

    keel.client().admin().createTopic("orders", TopicType.MIXED, 1, Duration.ZERO);
    Process follow = startImport(folder.resolve("follow.txt"), "--follow");
    try {
      awaitOrders(50);
      nextStage();
      awaitOrders(100);
    } finally {
      follow.destroy();
      follow.onExit().join();
    }

    assertHas(importWithExitCode(0, "--finish"), "orders: copied 0, present 100, missed 0");
    assertEquals(
        IntStream.range(0, 100).mapToObj(Integer::toString).toList(),
        IntStream.range(0, 100).mapToObj(at -> order(0, at).getBody().toStringUtf8()).toList());
    assertEquals(List.of("after 0", "after 50"), pendingOrders());
    assertEquals(Map.of(0, 30L), offsets("billing"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"rocketmq-4.9.7", "rocketmq"})
  void copiesFromServersThatRequireTls(String tool) throws Exception {
    SecureSetup files = SecureSetup.in(folder);
    SecureSetup other = SecureSetup.in(Files.createDirectory(folder.resolve("other")));
    startRocketmq(tool, "TlsSource", 1);
    nextStage();
    String certificate = "--from-tls-certificate=" + files.file("n2.crt");
    String key = "--from-tls-key=" + files.file("n2.key");

    assertHas(importWithExitCode(1), "add --from-tls");
    assertHas(importWithExitCode(1, "--from-tls"), "needs --from-tls-certificate");
    assertHas(
        importWithExitCode(1, certificate, key, "--from-tls-ca=" + other.file("ca.crt")),
        "--from-tls-ca has its authority");
    assertHas(importWithExitCode(1, "--from-tls-ca=" + files.file("users")), "cannot be used");
    assertHas(importWithExitCode(1, "--from-tls-ca=missing"), "missing is not a readable file");
    assertHas(
        importWithExitCode(
            0, "--finish", certificate, key, "--from-tls-ca=" + files.file("ca.crt")),
        "orders: copied 50,");
  }

  @ParameterizedTest
  @ValueSource(strings = {"rocketmq-4.9.7", "rocketmq"})
  void saysInOneLineWhichNameDoesNotResolve(String tool) throws Exception {
    Tools.require("mvn");
    home = CachedTool.folder(tool);
    nameServer = "rocketmq.invalid:9876";
    // An empty file of hosts takes the place of the DNS.
    javaOption = "-Djdk.net.hosts.file=" + Files.createFile(folder.resolve("hosts"));

    assertLinesMatch(
        List.of("keelmq: RocketMQ: cannot connect to rocketmq.invalid:9876. Check .*"),
        ownLines(importWithExitCode(1, "--plan")));
  }

  private static List<String> ownLines(String output) {
    return output.lines().filter(line -> !line.startsWith("Picked up ")).toList();
  }

  private void startRocketmq(String tool, String program, int ports) throws Exception {
    Tools.require("mvn");
    home = CachedTool.folder(tool);
    String[] arguments =
        Stream.generate(() -> "" + FreePorts.nextWithVipPort()).limit(ports).toArray(String[]::new);
    rocketmq = RocketmqProgram.start(home, program, folder, arguments);
  }

  private void awaitOrders(long count) {
    Operator.eventually(() ->
        assertEquals(
            count, keel.client().admin().describeTopic("orders").getQueues(0).getEndOffset()));
  }

  private List<String> pendingOrders() {
    var pending = FindMessagesRequest.newBuilder().setTopic("orders").setPending(true).setMax(10);
    return keel
        .client()
        .inspector()
        .findAll(pending.build(), soFar -> true)
        .getMessagesList()
        .stream()
        .map(found -> found.getMessage().getBody().toStringUtf8())
        .sorted()
        .toList();
  }

  private void nextStage() throws IOException {
    if (stages++ > 0) {
      rocketmq.tell("");
    }
    nameServer = rocketmq.nameServer();
  }

  /** Returns both streams. */
  private String importWithExitCode(int expected, String... options) throws Exception {
    Path log = folder.resolve("import.txt");
    Process process = startImport(log, options);
    try {
      boolean ended = process.waitFor(Operator.DEADLINE.toSeconds() * 2, TimeUnit.SECONDS);
      String output = Files.readString(log);
      assertTrue(ended, output);
      assertEquals(expected, process.exitValue(), output);
      return output;
    } finally {
      ChildProcess.kill(process);
    }
  }

  private Process startImport(Path log, String... options) throws IOException {
    var command = new ArrayList<String>();
    command.add(Distribution.find().home().resolve("bin/keelmq").toString());
    command.addAll(List.of("--endpoints", keel.endpoints(), "--timeout", "60s"));
    command.addAll(List.of("import", "rocketmq", "--from", nameServer, "--rocketmq-home=" + home));
    command.addAll(List.of(options));
    // RocketMQ's SDK must not write to the real home folder.
    String java = "-Duser.home=" + folder + " " + javaOption;
    return Processes.builder(folder, Map.of("KEELMQ_JAVA_OPTS", java), log, command)
        .redirectErrorStream(true)
        .redirectOutput(log.toFile())
        .start();
  }

  private Map<Integer, Long> offsets(String group) {
    return keel.client().admin().offsets(group, "orders").offsets();
  }

  private Message order(int queue, long offset) {
    return keel.client()
        .inspector()
        .get(new MessagePlace("orders", queue, offset))
        .orElseThrow()
        .getMessage();
  }
}
