package io.keelmq.sdk;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.client.KeelClient;
import io.keelmq.client.ReadMessage;
import io.keelmq.client.Reader;
import io.keelmq.client.cli.CommandRun;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.manual.Page;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Follows docs/recipes.md: creates each recipe's topic, compiles and runs its programs, and checks
 * what they print and what the topic then has. Only the address differs from the page, and the
 * first transaction check of Remoting comes sooner.
 */
@Tag("chaos")
@Tag("system")
class RecipesPageTest {

  private static final Page PAGE = Page.read(Path.of("../docs/recipes.md"));
  private static final Pattern CLASS = Pattern.compile("(?m)^class (\\w+)");
  private static final Duration RUN_WITHIN = Duration.ofMinutes(3);

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  private static TestCluster cluster;
  private static KeelClient keel;

  @TempDir Path folder;

  enum Client {
    REMOTING_5,
    REMOTING_4,
    SDK;

    List<String> compile(Path folder, String recipe) throws IOException, InterruptedException {
      String name = (this == SDK ? "Sdk" : "Remoting") + recipe;
      Path source = folder.resolve(name + ".java");
      return switch (this) {
        case REMOTING_5 ->
            RemotingJava.program("remoting-" + RemotingJava.V5_5.version(), source, name);
        case REMOTING_4 ->
            RemotingJava.program("remoting-" + RemotingJava.V4_9.version(), source, name);
        case SDK ->
            RemotingJava.compile(
                "sdk-java", Toolchain.jar(Toolchain.JAVA_VERSION).toString(), source, name);
      };
    }
  }

  @BeforeAll
  static void startCluster() {
    cluster = CLUSTERS.create(Map.of("remoting.check.first", "6s"), TestClusters.PATIENT).start();
    keel = KeelClient.connect(cluster.endpoints());
  }

  @AfterAll
  static void closeClient() {
    keel.close();
  }

  @BeforeEach
  void saveClasses() throws IOException {
    String address = cluster.nameServers().get(0).client().toString();
    for (String code : PAGE.blocks("java")) {
      String name = CLASS.matcher(code).results().findFirst().orElseThrow().group(1);
      Files.writeString(folder.resolve(name + ".java"), code.replace("127.0.0.1:9876", address));
    }
  }

  /** The page asks for this before the reader tries another client. */
  @AfterEach
  void deleteGroupsAndTopics() {
    keel.admin()
        .consumerGroups()
        .forEach(group -> keelmq("group delete --yes " + group.getConsumerGroup()));
    keel.admin().topics().forEach(topic -> keelmq("topic delete --yes " + topic.getTopic()));
  }

  @ParameterizedTest
  @EnumSource
  void aFailedEventIsRepeatedBeforeTheNextOne(Client client) throws Exception {
    Page recipe = section("Ordered processing");

    assertEquals(shown(recipe).toList(), run(recipe, client, "Ordered"));
  }

  @ParameterizedTest
  @EnumSource
  void aCopyOfAPaymentIsBookedOnce(Client client) throws Exception {
    Page recipe = section("An idempotent consumer");

    assertEquals(shown(recipe).toList(), run(recipe, client, "Idempotent"));
    assertStored("payments", "P-1", "P-1", "P-2");
  }

  @ParameterizedTest
  @EnumSource
  void onlyStoredOrdersAreDelivered(Client client) throws Exception {
    Page recipe = section("Transactions");

    assertShownInAnyOrder(recipe, run(recipe, client, "Transactions"));
    assertStored("new-orders", "A-1", "A-3");
  }

  @ParameterizedTest
  @EnumSource
  void onlyTheUnpaidOrderIsCancelled(Client client) throws Exception {
    Page recipe = section("A payment timeout");

    assertShownInAnyOrder(recipe, run(recipe, client, "Timeout"));
    assertStored("payment-timers", "A-2", "A-3");
  }

  private static Page section(String heading) {
    return Stream.of(PAGE.text().split("(?m)^## ", -1))
        .filter(text -> text.startsWith(heading + "\n"))
        .map(text -> new Page(PAGE.file(), text))
        .findFirst()
        .orElseThrow();
  }

  /** Types the recipe's commands, and returns what its program prints. */
  private List<String> run(Page recipe, Client client, String program) throws Exception {
    recipe.blocks("sh").forEach(command -> keelmq(command.strip().replaceFirst("^keelmq ", "")));
    var command = new ArrayList<>(client.compile(folder, program));
    // The jars of 4.9.8 include those of mqadmin, whose logger would print the client's log too.
    Path noLog = Files.writeString(folder.resolve("logback.xml"), "<configuration/>");
    command.add(1, "-Dlogback.configurationFile=" + noLog);
    return Processes.run(folder, Map.of(), folder.resolve("program.log"), RUN_WITHIN, command);
  }

  private static void keelmq(String command) {
    CommandRun.at(cluster.endpoints(), command.split(" ", -1)).succeeded();
  }

  private static Stream<String> shown(Page recipe) {
    return recipe.blocks("text").get(0).lines();
  }

  private static void assertShownInAnyOrder(Page recipe, List<String> printed) {
    assertEquals(shown(recipe).sorted().toList(), printed.stream().sorted().toList());
  }

  /** The topic has messages with exactly these keys, and no pending one that could follow. */
  private static void assertStored(String topic, String... keys) {
    assertEquals(List.of(), keel.heldMessages().list(topic, 10, ""));
    var stored = new ArrayList<String>();
    try (Reader reader = keel.reader(topic).follow(false).open()) {
      for (ReadMessage message : reader) {
        stored.addAll(message.keys());
      }
    }
    assertEquals(List.of(keys), stored.stream().sorted().toList());
  }
}
