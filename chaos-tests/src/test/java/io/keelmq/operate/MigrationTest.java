package io.keelmq.operate;

import static io.keelmq.operate.Operator.assertHas;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.cli.CommandRun;
import io.keelmq.client.json.JsonLine;
import io.keelmq.embedded.KeelExtension;
import io.keelmq.local.ChildProcess;
import io.keelmq.local.Distribution;
import io.keelmq.manual.Page;
import io.keelmq.sdk.CachedTool;
import io.keelmq.sdk.Processes;
import io.keelmq.testing.FreePorts;
import io.keelmq.testing.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows docs/import.md with its own commands, while the applications of {@code
 * src/test/rocketmq/Shop.java} send and consume. They keep their credentials. The import is killed
 * once, and the topic mails takes the way back. {@link MigrationLedger} judges the result.
 *
 * <p>{@code -Drocketmq.4.home} and {@code -Drocketmq.5.home} name other installations.
 */
@Tag("chaos")
@Tag("system")
class MigrationTest {
  private static final Path USERS = Path.of("src/test/console").toAbsolutePath();
  private static final Map<String, String> TOPIC_OF_GROUP =
      new TreeMap<>(Map.of("billing", "events", "shipping", "orders", "mailer", "mails"));

  @RegisterExtension
  final KeelExtension keel =
      new KeelExtension()
          .with("users.file", USERS.resolve("users").toString())
          .with("users.key.file", USERS.resolve("users.key").toString())
          .with("remoting.delay.levels", "3s 1h 1s")
          .with("remoting.create.topics", "on")
          .with("remoting.young.queue", "0s");

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path folder;

  /** Those of the page that have not run yet. */
  private final Set<String> unused = new TreeSet<>(commandsOfThePage());

  private final List<Process> started = new ArrayList<>();
  private Path installation;
  private RocketmqProgram shop;
  private String rocketmq;

  @AfterEach
  void stopPrograms() {
    started.forEach(MigrationTest::kill);
    if (shop != null) {
      shop.close();
    }
  }

  @Test
  void movesFromVersion4() throws Exception {
    startShop("rocketmq.4.home", "rocketmq-4.9.7");
    plan("--plan --acl-file conf/plain_acl.yml");
    migrate();
  }

  @Test
  void movesFromVersion5() throws Exception {
    startShop("rocketmq.5.home", "rocketmq");
    plan("--plan");
    migrate();
  }

  private void startShop(String property, String tool) throws Exception {
    Tools.require("mvn");
    String chosen = System.getProperty(property, "");
    installation = chosen.isEmpty() ? CachedTool.folder(tool) : Path.of(chosen).toAbsolutePath();
    Files.copy(
        Path.of("src/test/rocketmq/plain_acl.yml"),
        Files.createDirectory(folder.resolve("conf")).resolve("plain_acl.yml"));
    Files.writeString(folder.resolve("anna"), "correct-horse");
    Files.writeString(folder.resolve("web-shop"), "secret-of-web-shop");
    shop =
        RocketmqProgram.start(
            installation,
            "Shop",
            folder,
            "" + FreePorts.nextWithVipPort(),
            "" + FreePorts.nextWithVipPort());
    rocketmq = shop.nameServer();
    for (var group : TOPIC_OF_GROUP.entrySet()) {
      consume(group.getKey(), rocketmq);
      produce(group.getValue(), rocketmq);
    }
    shop.tell("produce second events " + rocketmq);
    shop.tell("answer pricer quotes " + rocketmq);
    shop.tell("request quotes " + rocketmq);
    Operator.eventually(() ->
        assertTrue(ledger().deliveries("order0-0") > 0 && ledger().deliveries("poison-4") > 1));
  }

  private void plan(String options) throws Exception {
    String report = run("--plan", "--plan", options);
    assertHas(
        report,
        Page.read(Path.of("../docs/import-plan.md"))
            .blocks("")
            .get(1)
            .lines()
            .toArray(String[]::new));
    assertFalse(
        Pattern.compile("messageDelayLevel|NOT_EXAMINED|CONFLICT|USERS_MISSING|secret-of|DEBUG")
            .matcher(report)
            .find(),
        report);
    assertHas(report, "action REQUESTS", "Pub on Topic:DefaultCluster_REPLY_TOPIC");
    assertEquals(List.of(), as("anna", "definitions export").succeeded());

    assertHas(run("definitions apply"), "queues 3, retention 2 days", "paused true");
    Operator.eventually(() -> as("web-shop", "read --topic orders").succeeded());
    assertNotEquals(0, as("web-shop", "send --topic payroll raise").exitCode());
    shop.tell("send fresh " + keel.endpoints());
  }

  private void migrate() throws Exception {
    // This form reports what it leaves behind, and --follow goes on from its copies.
    awaitEnd(start("/opt/rocketmq$"), 5);
    Process follow = start("--follow");
    run("status .* --wait 10m");
    moveGroup("billing");
    assertTrue(follow.isAlive(), output(follow));
    kill(follow);
    follow = start("--follow");
    moveGroup("shipping");
    moveRequests();
    shop.tell("stop mailer");
    assertHas(
        run("import group", "billing", "mailer --consumes mails -o json"),
        "{\"group\":\"mailer\",\"moved\":[\"mails\"],\"begun\":[],\"repeated\":0}");
    consume("mailer", keel.endpoints());

    moveProducer("events", keel.endpoints());
    moveProducer("mails", keel.endpoints());

    shop.tell("stop orders");
    run("--consumed");
    produce("orders", keel.endpoints());

    goBack();
    // This one stays until the end, so that short delays can be pending at the finish.
    shop.tell("stop second");
    follow.destroy();
    assertTrue(follow.waitFor(Operator.DEADLINE.toSeconds(), TimeUnit.SECONDS), output(follow));
    run("--finish");
    shop.tell("stop events");
    shop.tell("stop orders");

    Awaitility.await()
        .atMost(Operator.DEADLINE)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(() -> assertEquals(List.of(), faults()));
    assertEquals(1, ledger().deliveries("order0-0"), "the group has begun again");
    assertTrue(
        keel.client().admin().consumerGroups().stream()
            .anyMatch(group -> group.getConsumerGroup().equals("archive") && group.getPaused()));
    assertHas(
        run("import offsets", "@\\d+", "@2").replaceAll(" +", " "),
        "broker-a/0@2 0 2 0",
        "broker-b/0@2 2 2 0");
    assertEquals(Set.of(), unused);
  }

  private void moveGroup(String group) throws Exception {
    shop.tell("stop " + group);
    assertHas(run("import group", "billing", group), "group " + group + " is ready");
    consume(group, keel.endpoints());
  }

  /** The requester gets its replies before and after its own move. */
  private void moveRequests() throws Exception {
    shop.tell("stop pricer");
    run("import group", "billing", "pricer");
    shop.tell("answer pricer quotes " + keel.endpoints());
    shop.tell("request quotes " + rocketmq);
    shop.tell("request quotes " + keel.endpoints());
    shop.tell("stop pricer");
  }

  private void moveProducer(String topic, String address) throws IOException {
    shop.tell("stop " + topic);
    produce(topic, address);
  }

  /** Afterwards these applications end, because the last step needs a RocketMQ that is unused. */
  private void goBack() throws Exception {
    moveProducer("mails", rocketmq);
    assertHas(
        run("--consumed", "orders", "mails -o json"),
        "\"lag\":0,\"groups_here\":[\"mailer\"],\"groups_to_move\":[]");
    shop.tell("stop mailer");
    consume("mailer", rocketmq);
    // A new instance sends at once, and only the consumer at RocketMQ can get that.
    moveProducer("mails", rocketmq);
    shop.tell("stop mails");
    Operator.eventually(() ->
        assertEquals(
            List.of(),
            ledger().faults(List.of(), List.of(), List.of()).stream()
                .filter(fault -> fault.startsWith("mail-"))
                .toList()));
    shop.tell("stop mailer");
  }

  private void produce(String topic, String address) throws IOException {
    shop.tell(String.join(" ", "produce", topic, topic, address));
  }

  private void consume(String group, String address) throws IOException {
    shop.tell(String.join(" ", "consume", group, TOPIC_OF_GROUP.get(group), address));
  }

  private MigrationLedger ledger() throws IOException {
    return new MigrationLedger(shop.lines());
  }

  private List<String> faults() throws IOException {
    return ledger()
        .faults(
            TOPIC_OF_GROUP.values().stream()
                .flatMap(topic -> listed("read --topic " + topic))
                .map(MigrationTest::name)
                .toList(),
            Stream.of("events", "%RETRY%billing")
                .flatMap(topic -> listed("timer list --max 10000 --topic " + topic))
                .map(line ->
                    new MigrationLedger.Pending(
                        name(line),
                        Instant.parse(line.text("due_time").orElseThrow()).toEpochMilli()))
                .toList(),
            listed("dlq list billing --max 10000").map(MigrationTest::name).toList());
  }

  private Stream<JsonLine> listed(String command) {
    return as("anna", command + " -o json").succeeded().stream().map(JsonLine::parse);
  }

  private static String name(JsonLine message) {
    return message.texts("keys").orElseThrow().get(0);
  }

  private CommandRun as(String user, String command) {
    return CommandRun.at(
        keel.endpoints(),
        "%s --timeout 60s --access-key %s --secret-file %s"
            .formatted(command, user, folder.resolve(user))
            .split(" ", -1));
  }

  private static List<String> commandsOfThePage() {
    return Page.read(Path.of("../docs/import.md")).blocks("").stream()
        .flatMap(String::lines)
        .filter(line -> line.startsWith("keelmq "))
        .toList();
  }

  /** Returns both streams of a command that must succeed. */
  private String run(String pattern, String... replacement) throws Exception {
    return awaitEnd(start(pattern, replacement), 0);
  }

  private String awaitEnd(Process process, int exitCode) throws Exception {
    assertTrue(process.waitFor(Operator.DEADLINE.toSeconds(), TimeUnit.SECONDS), output(process));
    assertEquals(exitCode, process.exitValue(), output(process));
    return output(process);
  }

  /**
   * Starts the page's first command that has the pattern.
   *
   * @param replacement nothing, or a pattern for a name of the page's example and what stands for
   *     it
   */
  private Process start(String pattern, String... replacement) throws IOException {
    String printed =
        commandsOfThePage().stream()
            .filter(Pattern.compile(pattern).asPredicate())
            .findFirst()
            .orElseThrow();
    unused.remove(printed);
    String line =
        replacement.length == 0 ? printed : printed.replaceAll(replacement[0], replacement[1]);
    Map<String, String> here =
        Map.of(
            "keelmq",
            Distribution.find().home().resolve("bin/keelmq").toString(),
            "rocketmq:9876",
            rocketmq,
            "/opt/rocketmq",
            installation.toString());
    Map<String, String> variables =
        Map.of(
            "KEELMQ_ENDPOINTS",
            keel.endpoints(),
            "KEELMQ_ACCESS_KEY",
            "anna",
            "KEELMQ_SECRET_FILE",
            folder.resolve("anna").toString(),
            "KEELMQ_JAVA_OPTS",
            "-Duser.home=" + folder,
            "ROCKETMQ_ACCESS_KEY",
            "operator",
            "ROCKETMQ_SECRET",
            "secret-of-operator");
    Path log = log(started.size());
    Process process =
        Processes.builder(
                folder,
                variables,
                log,
                Stream.of(line.split(" +", -1)).map(word -> here.getOrDefault(word, word)).toList())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    started.add(process);
    return process;
  }

  private String output(Process process) throws IOException {
    return Files.readString(log(started.indexOf(process)));
  }

  private Path log(int command) {
    return folder.resolve("command-" + command + ".txt");
  }

  private static void kill(Process process) {
    ChildProcess.kill(process);
    process.onExit().join();
  }
}
