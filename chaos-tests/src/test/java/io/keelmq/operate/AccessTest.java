package io.keelmq.operate;

import static io.keelmq.operate.Operator.DEADLINE;
import static io.keelmq.operate.Operator.assertHas;
import static io.keelmq.operate.Operator.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.bench.access.SecureSetup;
import io.keelmq.client.Consumer;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.client.RequestRejected;
import io.keelmq.client.Verdict;
import io.keelmq.client.cli.CommandRun;
import io.keelmq.client.doctor.Finding;
import io.keelmq.client.doctor.ProductionExamination;
import io.keelmq.common.Json;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.server.tls.Identity;
import io.keelmq.testing.Progress;
import io.keelmq.tls.ClientTls;
import io.keelmq.v1.AccessRule.Action;
import io.keelmq.v1.ChangeAccessRequest;
import io.keelmq.v1.Code;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.FindMessagesRequest;
import io.keelmq.v1.Quota;
import io.keelmq.v1.Topic;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: teams share a cluster, and each can use only its own part. Method: a cluster with two
 * broker groups, users and TLS everywhere. Each test has a team of its own.
 */
@Tag("cluster")
class AccessTest {

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  private static final String SECRET = "correct-horse";

  @TempDir static Path folder;
  private static SecureSetup setup;

  private static LocalCluster cluster;
  private static KeelClient root;

  @BeforeAll
  static void start() throws IOException {
    setup = SecureSetup.in(folder);
    cluster = CLUSTERS.create(setup.settings());
    SecureSetup.start(cluster, 2, DEADLINE, setup.variables());
    root = setup.root(cluster);
    root.admin().createTopic("bank-payments", 2);
    root.admin().createConsumerGroup("bank-ledger", ConsumerGroupKind.LEASE);
  }

  @AfterAll
  static void stop() {
    Optional.ofNullable(root).ifPresent(KeelClient::close);
  }

  @Test
  void aTeamUsesAndSeesOnlyItsOwn() {
    try (KeelClient shop = team("shop");
        Producer producer = shop.producer().open()) {
      producer.sendSync(OutgoingMessage.of("shop-t", "anchor"));
      var received = new CompletableFuture<String>();
      shop.consumer()
          .group("shop-g")
          .topic("shop-t")
          .listener(message -> {
            received.complete(message.bodyText());
            return Verdict.ACK;
          })
          .open();

      assertEquals("anchor", received.orTimeout(2, TimeUnit.MINUTES).join());
      assertEquals(List.of("shop-t"), shop.admin().topics().stream().map(Topic::getTopic).toList());
      assertEquals(
          List.of("shop-g"),
          shop.admin().consumerGroups().stream().map(ConsumerGroup::getConsumerGroup).toList());
      assertFalse(shop.inspector().activity(true).toString().contains("bank-"));
      assertForbidden(
          "Topic:bank-payments", () -> producer.sendSync(OutgoingMessage.of("bank-payments", "m")));
      assertForbidden("Topic:bank-payments", () -> shop.reader("bank-payments").open());
      assertForbidden(
          "Group:bank-ledger",
          () ->
              shop.consumer()
                  .group("bank-ledger")
                  .topic("shop-t")
                  .listener(message -> Verdict.ACK)
                  .open());
      assertForbidden(
          "Delete on Topic:bank-payments", () -> shop.admin().deleteTopic("bank-payments"));
      assertForbidden(
          "super user",
          () -> shop.admin().changeAccess(SecureSetup.rules("shop", false, Action.ALL, "*")));
      assertForbidden("Cluster:*", () -> shop.admin().transferLeadership("g0", ""));
      assertForbidden("Get on Cluster:*", () -> shop.admin().clusterStatus());
    }
  }

  @Test
  void aLostRightEndsWhatIsOpen() {
    try (KeelClient mail = team("mail");
        Producer producer = mail.producer().open()) {
      mail.admin().createTopic("mail-other", 1);
      producer.sendSync(OutgoingMessage.of("mail-t", "m"));
      Consumer consumer =
          mail.consumer().group("mail-g").topic("mail-t").listener(message -> Verdict.ACK).open();

      change(SecureSetup.rules("mail", true, Action.ALL, "Topic:mail-t"));

      assertForbidden(
          "Pub on Topic:mail-t", () -> producer.sendSync(OutgoingMessage.of("mail-t", "m")));
      assertEquals(0, producer.sendSync(OutgoingMessage.of("mail-other", "m")).offset());
      assertHas(
          String.valueOf(
              consumer
                  .ended()
                  .orTimeout(2, TimeUnit.MINUTES)
                  .handle((ended, failure) -> failure)
                  .join()),
          "Sub on Topic:mail-t");
    }
  }

  @Test
  void changesSurviveTheLeadersDeathAndANewCertificate() throws Exception {
    try (KeelClient old = team("ops");
        KeelClient next = setup.client(cluster).user("ops", "next").build()) {
      Node leader = cluster.leader();
      for (Node broker : cluster.brokers()) {
        setup.issue(Identity.Role.BROKER, broker.id());
      }
      cluster.kill(leader);
      change(ChangeAccessRequest.newBuilder().setAddSecret("ops").setSecret("next"));
      assertEquals(1, old.admin().topics().size());
      change(ChangeAccessRequest.newBuilder().setDropOldSecret("ops"));
      cluster.startNode(leader);
      cluster.awaitReady(cluster.brokers(), DEADLINE);
      SecureSetup.awaitChanges(cluster, root);

      assertThrows(RequestRejected.class, () -> old.admin().topics());
      eventually(() -> assertEquals(1, next.admin().topics().size()));
      for (Node broker : cluster.brokers()) {
        eventually(() ->
            assertEquals(
                2,
                Files.readAllLines(cluster.logFile(broker)).stream()
                    .filter(line ->
                        line.contains(
                            "certificate loaded file=" + setup.file(broker.id() + ".crt")))
                    .limit(2)
                    .count()));
      }
    }
  }

  @Test
  void clientsNeedTlsAndMayUseACertificate() throws IOException {
    team("cert").close();
    setup.issue(Identity.Role.USER, "cert");

    try (KeelClient certified = withCertificate("cert");
        KeelClient asBroker = withCertificate("ns1");
        KeelClient plain =
            KeelClient.builder().endpoints(cluster.endpoints()).user("cert", SECRET).build()) {
      assertEquals(
          List.of("cert-t"), certified.admin().topics().stream().map(Topic::getTopic).toList());
      assertHas(
          assertThrows(RequestRejected.class, () -> plain.admin().topics()).getMessage(),
          "requires TLS");
      assertHas(
          assertThrows(RequestRejected.class, () -> asBroker.admin().topics()).getMessage(),
          "asks for credentials");
    }
  }

  @Test
  void aQuotaSlowsAStreamDownWithoutLosingAMessage() {
    try (KeelClient slow = team("slow");
        Producer producer = slow.producer().deliveryTimeout(DEADLINE).open()) {
      quota(Quota.newBuilder().setSubject("User:slow").setSendMessages(20));
      quota(Quota.newBuilder().setSubject("Group:slow-g").setReceiveMessages(20));
      long began = System.nanoTime();
      for (int round = 0; round < 3; round++) {
        IntStream.range(0, 50)
            .mapToObj(
                i -> producer.send(OutgoingMessage.builder("slow-t").queue(0).body("m").build()))
            .toList()
            .forEach(CompletableFuture::join);
      }
      long sent = System.nanoTime();
      Set<Long> offsets = ConcurrentHashMap.newKeySet();
      slow.consumer()
          .group("slow-g")
          .topic("slow-t")
          .listener(message -> {
            offsets.add(message.offset());
            return Verdict.ACK;
          })
          .open();
      eventually(() -> assertTrue(offsets.size() >= 100));

      // A slow machine only makes these longer.
      assertTrue(sent - began > TimeUnit.SECONDS.toNanos(2));
      assertTrue(System.nanoTime() - sent > TimeUnit.SECONDS.toNanos(2));
      assertEquals(150, root.admin().describeTopic("slow-t").getQueues(0).getEndOffset());
    }
  }

  @Test
  void quotasRefuseWhatExceedsThem() {
    try (KeelClient full = team("full");
        KeelClient second = setup.client(cluster).user("full", SECRET).build();
        Producer producer = full.producer().open()) {
      quota(Quota.newBuilder().setSubject("User:full").setConnections(1));
      producer.sendSync(OutgoingMessage.builder("full-t").queue(0).body(new byte[20_000]).build());
      eventually(
          () -> assertHas(failureOfSend(second), "User:full has reached its quota connections=1"));

      quota(Quota.newBuilder().setSubject("User:full").setConnections(0).setStorageBytes(10_000));
      eventually(() ->
          assertHas(failureOfSend(full), "User:full has reached its quota storage_bytes=10000"));
      assertTrue(
          root.admin().quotaUse().values().stream()
              .flatMap(List::stream)
              .anyMatch(use ->
                  use.getSubject().equals("User:full")
                      && use.getUsed() >= 20_000
                      && use.getRefused() > 0));
    }
  }

  @Test
  void theCommandLineManagesUsersAndTheAuditLogShowsIt() throws Exception {
    String secret = keelmq("user create cli").lines().reduce((first, last) -> last).orElseThrow();
    keelmq("acl set cli Topic:cli-*,Group:cli-* --actions pub,Sub --from 127.0.0.0/8");
    keelmq("quota set User:cli --send-bytes 1MiB");
    try (KeelClient stranger = setup.client(cluster).user("cli", "guessed").build()) {
      assertThrows(
          RequestRejected.class,
          () -> stranger.admin().describeServer(cluster.leader().client().toString(), false));
    }

    assertHas(
        keelmq("acl list cli -o json"),
        "{\"user\":\"cli\",\"resource\":\"Topic:cli-*\",\"actions\":[\"Pub\",\"Sub\"],\"from\":[\"127.0.0.0/8\"],\"decision\":\"allow\"}");
    assertHas(keelmq("quota list"), "User:cli", "send_bytes");
    eventually(() ->
        assertHas(
            audit(),
            "\"event\":\"change\",\"user\":\"cluster\",\"from\":\"127.0.0.1\",\"call\":\"keelmq.v1.Admin/ChangeAccess\",\"result\":\"OK\"",
            "Topic:cli-*",
            "\"event\":\"refusal\",\"user\":\"cli\""));
    assertFalse(audit().contains(secret));
  }

  @Test
  void theCommandLineWarnsOfWhatItDoesOtherwiseThanWritten() throws IOException {
    Path secret = Files.writeString(folder.resolve("padded"), " " + SECRET + " \n");

    assertHas(
        warnings("user create warned --type super --new-secret-file " + secret),
        "blanks around the secret");
    assertHas(
        warnings("acl set warned Cluster:staging --actions Get"),
        "Cluster:staging is stored as Cluster:*");
    assertHas(warnings("acl set warned Topic:x --actions Sub --deny"), "warned is a super user");
    assertEquals("", warnings("quota set User:warned --connections 5"));
    assertHas(warnings("user delete warned"), "keelmq quota delete User:warned");
  }

  /**
   * Goal: a deny of Sub keeps a topic's bodies from a user who may do everything else. Method: a
   * consumer group fails on one message of that topic and on one of another.
   */
  @Test
  void aDeniedTopicShowsNoBodyBySearchOrAsADeadLetter() {
    try (KeelClient hr = team("hr");
        Producer producer = hr.producer().open()) {
      hr.admin().createTopic("hr-payroll", 1);
      change(SecureSetup.rules("hr", false, Action.ALL, "Topic:%DLQ%hr-*"));
      failOnAMessageOf("hr-t", hr, producer);
      assertEquals(List.of("of hr-t"), awaitDeadLetters(hr, 1));
      change(SecureSetup.rules("hr", true, Action.SUB, "Topic:hr-payroll"));
      var consumed = new CompletableFuture<String>();
      try (Consumer repair =
          hr.consumer()
              .group("hr-repair")
              .topic("%DLQ%hr-g")
              .listener(message -> {
                consumed.complete(message.bodyText());
                return Verdict.ACK;
              })
              .open()) {
        assertEquals("of hr-t", consumed.orTimeout(2, TimeUnit.MINUTES).join());

        failOnAMessageOf("hr-payroll", root, producer);

        assertHas(
            String.valueOf(
                repair
                    .ended()
                    .orTimeout(2, TimeUnit.MINUTES)
                    .handle((ended, failure) -> failure)
                    .join()),
            "Sub on Topic:hr-payroll");
      }
      awaitDeadLetters(root, 2);
      assertEquals(List.of("of hr-t"), bodies(hr, "%DLQ%hr-g"));
      assertForbidden("no rule that denies Sub", () -> bodies(hr, "hr-payroll"));
    }
  }

  @Test
  void theChecklistNamesWhatIsLeft() {
    List<Finding> gaps =
        ProductionExamination.of(
            root.admin().clusterStatus(), address -> root.admin().describeServer(address, false));

    assertEquals(
        List.of(
            "give all brokers the same client.stable.listen, or a load balancer: see docs/stable-address.md",
            "set ops.tls=on"),
        gaps.stream().map(Finding::action).toList());
  }

  @Test
  void theConsoleHasTheRightsOfItsUser() throws Exception {
    team("web").close();
    URI console = URI.create("http://" + cluster.brokers().get(0).ops() + "/console/");
    String token =
        Operator.send(
                Operator.call(
                    console,
                    "login",
                    new Json().put("user", "web").put("secret", SECRET).toString()))
            .body()
            .replace("\"", "");

    String activity = console(console, token, "activity", "{}").body();
    assertTrue(activity.contains("web-t") && !activity.contains("bank-"), activity);
    assertFalse(console(console, token, "health", "{}").body().contains("n1"));
    assertEquals(
        403, console(console, token, "delete-topic", "{\"topic\":\"bank-payments\"}").statusCode());
    assertEquals(
        403,
        console(console, token, "find", "{\"search\":{\"topic\":\"bank-payments\"}}").statusCode());
    assertEquals(403, console(console, token, "access", "{}").statusCode());
    assertEquals(
        200, console(console, token, "delete-topic", "{\"topic\":\"web-t\"}").statusCode());
    eventually(() ->
        assertHas(
            audit(),
            "\"user\":\"web\",\"from\":\"127.0.0.1\",\"call\":\"keelmq.v1.Admin/DeleteTopic\",\"result\":\"OK\""));

    change(ChangeAccessRequest.newBuilder().setDeleteUser("web"));
    assertEquals(401, console(console, token, "activity", "{}").statusCode());
  }

  /** A new team's client. The team has the topic NAME-t. */
  private static KeelClient team(String name) {
    SecureSetup.createTeam(cluster, root, name, SECRET);
    KeelClient client = setup.client(cluster).user(name, SECRET).build();
    client.admin().createTopic(name + "-t", 2);
    return client;
  }

  private static void failOnAMessageOf(String topic, KeelClient consumers, Producer producer) {
    producer.sendSync(OutgoingMessage.of(topic, "of " + topic));
    // It runs until its client is closed.
    consumers
        .consumer()
        .group("hr-g")
        .topic(topic)
        .listener(message -> Verdict.deadLetter())
        .open();
  }

  private static List<String> awaitDeadLetters(KeelClient client, int count) {
    return Progress.untilDespite(
        RequestRejected.class, () -> bodies(client, "%DLQ%hr-g"), found -> found.size() == count);
  }

  private static List<String> bodies(KeelClient client, String topic) {
    return client
        .inspector()
        .findAll(FindMessagesRequest.newBuilder().setTopic(topic).build(), soFar -> true)
        .getMessagesList()
        .stream()
        .map(found -> found.getMessage().getBody().toStringUtf8())
        .toList();
  }

  private static KeelClient withCertificate(String name) {
    Map<String, String> files =
        Map.of(
            ClientTls.CA_VARIABLE,
            setup.file("ca.crt"),
            ClientTls.CERTIFICATE_VARIABLE,
            setup.file(name + ".crt"),
            ClientTls.KEY_VARIABLE,
            setup.file(name + ".key"));
    return setup.client(cluster).credentials(ClientTls.of(files::get).orElseThrow()).build();
  }

  private static void change(ChangeAccessRequest.Builder change) {
    root.admin().changeAccess(change);
    SecureSetup.awaitChanges(cluster, root);
  }

  private static void quota(Quota.Builder quota) {
    change(ChangeAccessRequest.newBuilder().setPutQuota(quota));
  }

  private static String failureOfSend(KeelClient client) {
    try (Producer producer = client.producer().deliveryTimeout(Duration.ofSeconds(1)).open()) {
      return String.valueOf(
          producer
              .send(OutgoingMessage.builder("full-t").queue(0).body("m").build())
              .handle((receipt, failure) -> failure)
              .join());
    }
  }

  private static void assertForbidden(String what, Executable call) {
    RequestRejected refusal = assertThrows(RequestRejected.class, call);
    assertEquals(Code.FORBIDDEN, refusal.code(), refusal::getMessage);
    assertHas(refusal.getMessage(), what);
  }

  private static HttpResponse<String> console(URI console, String token, String name, String json)
      throws Exception {
    return Operator.send(Operator.call(console, name, json).setHeader("X-KeelMQ-Session", token));
  }

  private static String keelmq(String line) {
    return String.join("\n", asRoot(line).succeeded());
  }

  private static String warnings(String line) {
    CommandRun run = asRoot(line);
    run.succeeded();
    return String.join("\n", run.errors());
  }

  private static CommandRun asRoot(String line) {
    String asRoot =
        "%s --timeout 60s --tls-ca %s --access-key cluster --secret-file %s"
            .formatted(line, setup.file("ca.crt"), setup.file("secret"));
    return CommandRun.at(cluster.endpoints(), asRoot.split(" ", -1));
  }

  private static String audit() throws IOException {
    var all = new StringBuilder();
    for (Node broker : cluster.brokers()) {
      Path file = cluster.dataDir(broker).resolve("audit/audit.log");
      all.append(Files.exists(file) ? Files.readString(file) : "");
    }
    return all.toString();
  }
}
