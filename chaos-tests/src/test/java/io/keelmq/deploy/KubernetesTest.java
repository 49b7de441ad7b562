package io.keelmq.deploy;

import static io.keelmq.deploy.Commands.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonParser;
import io.keelmq.local.ClusterFailure;
import io.keelmq.sdk.PodLoad.Program;
import io.keelmq.sdk.SdkLoad;
import io.keelmq.sdk.SdkVerdict.Outage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/**
 * Goal: the steps of docs/kubernetes.md work on a real Kubernetes, lose no message, and fail no
 * send unless a node is silent or HAProxy ends a Remoting connection. Method: a release with the
 * default values and then one for production go through the same steps on three nodes, under the
 * load of three clients. {@code -Dsteps=upgrade,backup} selects steps.
 */
@Tag("long")
@Tag("containers")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(value = 1, unit = TimeUnit.HOURS)
class KubernetesTest {

  private enum Step {
    ACCESS,
    UPGRADE,
    DRAINED_UPGRADE,
    DRAINS,
    VOLUME,
    SILENCE,
    BACKUP
  }

  /** The test's applications stay on their node. */
  private static final String DRAIN =
      "drain --delete-emptydir-data --pod-selector app.kubernetes.io/name=keelmq --timeout 10m ";

  private static final String SERVERS =
      "app.kubernetes.io/component!=setup,app.kubernetes.io/name=keelmq";

  private final List<Outage> outages = new ArrayList<>();

  /** Faults after which the test goes on. */
  private final List<String> broken = new ArrayList<>();

  private Path logs;
  private Kubernetes kubernetes;
  private List<String> nodes;
  private long beganMillis;
  private Installation release;

  @BeforeAll
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void open() throws Exception {
    beganMillis = System.currentTimeMillis();
    logs = Engine.logs("kubernetes");
    kubernetes = Kubernetes.open(logs);
    nodes = kubernetes.nodes();
    say("Kubernetes runs, and the logs are in " + logs);
  }

  @AfterAll
  void close() throws IOException {
    if (kubernetes != null) {
      kubernetes.close();
    }
  }

  @Test
  void thePlainManifestsCreateACluster() throws Exception {
    Commands kubectl = kubernetes.createNamespace("keelmq-plain");
    Path manifests = Files.createDirectory(logs.resolve("plain"));
    try (Stream<Path> files = Files.list(Engine.DEPLOY.resolve("kubernetes"))) {
      for (Path file : files.toList()) {
        Files.writeString(
            manifests.resolve(file.getFileName()),
            Files.readString(file).replace("image: keelmq", "image: " + kubernetes.image()));
      }
    }
    try {
      kubectl.run("apply -f", manifests.toString());
      kubectl.run("wait --for delete --timeout 10m job/keelmq-setup");

      Commands keelmq = kubectl.with("exec keelmq-0 -- keelmq --endpoints keelmq-clients:9876");
      keelmq.run("topic create orders --timeout 1m");
      keelmq.run("send --topic orders anchor --timeout 1m");
      assertEquals("anchor", keelmq.run("read --topic orders --from earliest --raw"));
    } finally {
      kubectl.run("delete namespace keelmq-plain");
    }
  }

  @Test
  void theChartKeepsEveryMessageWithTheDefaultValues() throws Exception {
    followThePage(new Installation(kubernetes, false, logs));
  }

  @Test
  void theChartKeepsEveryMessageWithTheValuesForProduction() throws Exception {
    followThePage(new Installation(kubernetes, true, logs));
  }

  private void followThePage(Installation installation) throws Exception {
    release = installation;
    outages.clear();
    broken.clear();
    Set<Step> steps = steps();
    try {
      String address = install();
      for (Step step : steps) {
        switch (step) {
          case ACCESS -> useOtherAddresses(address);
          case UPGRADE -> restartAll("first");
          case DRAINED_UPGRADE -> upgradeBesideDrainedNode();
          case DRAINS -> drainOtherNodes();
          case VOLUME -> loseVolume();
          case SILENCE -> silenceLeader();
          case BACKUP -> {
            // It follows the load.
            continue;
          }
        }
        awaitWork(step.name());
      }
      finishLoad();
      if (steps.contains(Step.BACKUP)) {
        backUpAndRestore();
        say("restored");
      }
      broken.addAll(release.load.judge(release::bodies, outages, release.balancerStops()));
      assertEquals(List.of(), broken);
    } finally {
      remove();
    }
  }

  private static Set<Step> steps() {
    String names = System.getProperty("steps");
    return names == null
        ? EnumSet.allOf(Step.class)
        : Stream.of(names.toUpperCase(Locale.ROOT).split(",", -1))
            .map(Step::valueOf)
            .collect(Collectors.toCollection(() -> EnumSet.noneOf(Step.class)));
  }

  /** Returns the address for applications. */
  private String install() throws Exception {
    List<Program> programs =
        List.of(Program.javaSdk(), Program.javaRemoting(), Program.go("go", "go"));
    release.prepare(nodes.get(0), Stream.concat(programs.stream(), Stream.of(visitor())).toList());
    String address = release.install();
    say(release.namespace + " is installed");
    findStackTraces("install");
    for (Program program : programs) {
      release.load.start(program, address);
    }
    awaitWork("install");
    consultDoctor();
    return address;
  }

  private void consultDoctor() {
    try {
      release.keelmq("keelmq-0").run(release.isProduction ? "doctor --production" : "doctor");
    } catch (ClusterFailure e) {
      broken.add(e.getMessage());
    }
  }

  private void findStackTraces(String after) throws IOException {
    release
        .logs(after)
        .lines()
        .filter(line -> line.contains("\tat "))
        .findFirst()
        .ifPresent(line -> broken.add("a stack trace after " + after + ": " + line));
  }

  private Program visitor() throws Exception {
    return release.isProduction
        ? Program.go("outside", "go")
        : Program.go(SdkLoad.REMOTING_GO, SdkLoad.REMOTING_GO);
  }

  private void useOtherAddresses(String address) throws Exception {
    if (!release.isProduction) {
      release.load.visit(visitor(), "http://" + address);
      return;
    }
    release.load.visit(visitor(), release.address(nodes.get(0)) + ":" + Installation.OUTSIDE_PORT);

    Commands inBroker = release.kubectl.with("exec keelmq-1 -c keelmq --");
    assertEquals("/run/keelmq/tls/tls.key", inBroker.run("find /run/keelmq -name tls.key"));
    String renewed = release.issueCertificates("keelmq-1");
    // A change of the pod makes the kubelet read its Secrets at once.
    release.kubectl.run("annotate pod keelmq-1 renewed=true");
    await(() -> inBroker.run("cat /run/keelmq/tls/tls.crt"), renewed::equals);
  }

  /** The upgrade begins while the first node is drained, and must wait for it. */
  private void upgradeBesideDrainedNode() throws IOException {
    String drained = nodes.get(0);
    String waiting = release.brokerOn(drained);
    kubernetes.kubectl().run(DRAIN + drained);
    release.kubectl.run("delete job keelmq-setup --cascade=foreground");
    Map<String, String> running = brokersBeside(waiting);
    var upgrade = CompletableFuture.runAsync(() -> restartAll("second"));
    release.awaitSetupLine("waiting for " + waiting + " to become ready");
    assertEquals(running, brokersBeside(waiting));
    say("the upgrade waits for " + drained);
    kubernetes.kubectl().run("uncordon " + drained);
    upgrade.join();
    findStackTraces("upgrades");
  }

  private Map<String, String> brokersBeside(String broker) {
    return release.pods("app=keelmq,statefulset.kubernetes.io/pod-name!=" + broker);
  }

  private void restartAll(String mark) {
    Map<String, String> before = release.pods(SERVERS);

    release.upgrade(
        Stream.of("broker", "nameServer", "stableAddress")
            .map(part -> "--set " + part + ".podAnnotations.upgrade=" + mark)
            .collect(Collectors.joining(" ")));

    release.awaitReady();
    assertTrue(Collections.disjoint(before.values(), release.pods(SERVERS).values()));
  }

  /** Each drain begins at once, so that only the disruption budgets space the restarts. */
  private void drainOtherNodes() {
    for (String node : nodes.subList(1, nodes.size())) {
      kubernetes.kubectl().run(DRAIN + node);
      kubernetes.kubectl().run("uncordon " + node);
      say("drained " + node);
    }
    release.awaitReady();
  }

  /** The leader loses its volume. In production, the volumes get another size before. */
  private void loseVolume() {
    if (release.isProduction) {
      Map<String, String> before = release.pods(SERVERS);
      release.kubectl.run("delete statefulset keelmq --cascade=orphan");
      release.upgrade("--set broker.storage.size=20Gi");
      assertEquals(before, release.pods(SERVERS));
    }
    String leader = release.leader();
    String claim = "pvc data-" + leader;
    String volume = release.kubectl.run("get " + claim + " -o jsonpath={.spec.volumeName}");

    release.kubectl.run("delete " + claim + " --wait=false");
    release.kubectl.run("delete pod " + leader);

    release.awaitReady();
    String now = "jsonpath={.spec.resources.requests.storage},{.spec.volumeName}";
    List<String> fields = List.of(release.kubectl.run("get " + claim + " -o", now).split(",", -1));
    assertEquals(release.isProduction ? "20Gi" : "100Gi", fields.get(0));
    assertNotEquals(volume, fields.get(1));
  }

  /** The leader's machine is silent until Kubernetes has noticed it. */
  private void silenceLeader() throws IOException {
    String silent = nodes.get(2);
    String broker = release.brokerOn(silent);
    if (!release.leader().equals(broker)) {
      release.keelmq("keelmq-0").run("cluster transfer --group g0 --to " + broker);
    }
    long silencedMillis = System.currentTimeMillis();
    kubernetes.silence().run(silent);
    long afterMillis = System.currentTimeMillis();
    try {
      kubernetes.kubectl().run("wait --for condition=Ready=Unknown --timeout 5m node/" + silent);
      say("beside a silent node: " + release.load.progress(afterMillis));
      Commands keelmq = release.keelmq(release.brokerOn(nodes.get(0)));
      keelmq.run("topic create silence --timeout 1m");
      keelmq.run("send --topic silence anchor --timeout 1m");
    } finally {
      kubernetes.resume().run(silent);
    }
    kubernetes.kubectl().run("wait --for condition=Ready --timeout 5m node/" + silent);
    release.awaitReady();
    // The servers of that node have been without DNS, and their probes must not depend on it.
    assertEquals(Set.of("0"), release.restartCounts());
    awaitWork("the node's return");
    outages.add(new Outage(silencedMillis, System.currentTimeMillis()));
  }

  private void finishLoad() {
    release.load.stopSending();
    // Go's SDK gets no checks for minutes after a broken connection.
    Commands keelmq = release.keelmq("keelmq-0");
    for (String line : keelmq.run("tx list --topic go-transaction -o json").lines().toList()) {
      String id = Manifests.text(JsonParser.parseString(line), "held_id");
      keelmq.run("tx resolve --topic go-transaction --commit " + id);
    }
    release.load.finish();
  }

  /** All volumes are lost after the second backup, and an upgrade must not hide that. */
  private void backUpAndRestore() throws IOException {
    for (String job : List.of("full", "incremental")) {
      release.kubectl.run("create job --from cronjob/keelmq-backup " + job);
      release.kubectl.run("wait --for condition=Complete --timeout 5m job/" + job);
    }
    String log = release.kubectl.run("logs job/incremental");
    assertTrue(log.contains("shared with the base"), log);
    release.logs("backups");
    release.kubectl.run("delete job full incremental keelmq-setup --cascade=foreground");

    release.kubectl.run("delete pvc -l app=keelmq --wait=false");
    release.kubectl.run("delete pods -l app=keelmq");
    assertThrows(ClusterFailure.class, () -> release.upgrade("--timeout 10s"));
    release.awaitSetupLine("no cluster is created");
    await(
        () -> release.keelmq("keelmq-0").outcome("cluster status --group g0"),
        status -> status.contains("uninitialized"));
    say("the chart has refused to create an empty cluster");

    release.uninstall();
    release.install("--set=restore.claim=backups");
    String groups = release.keelmq("keelmq-0").run("cluster groups");
    assertEquals(
        release.isProduction ? 2 : 1,
        groups.lines().filter(line -> line.contains("keelmq-0,keelmq-1,keelmq-2")).count(),
        groups);
    findStackTraces("restore");
  }

  /** Leaves the nodes, their ports and their CPUs to the next release, also after a failure. */
  private void remove() throws IOException {
    release.load.close();
    release.load.logFailures();
    release.logs("end");
    kubernetes.kubectl().run("uncordon " + String.join(" ", nodes));
    release.kubectl.run("delete namespace --ignore-not-found " + release.namespace);
  }

  private void awaitWork(String after) throws IOException {
    long nowMillis = System.currentTimeMillis();
    release.load.awaitWork(nowMillis);
    release.load.logFailures();
    say("after " + after + ": " + release.load.progress(nowMillis));
  }

  private void say(String text) {
    Duration elapsed = Duration.ofMillis(System.currentTimeMillis() - beganMillis);
    System.out.printf("%4d s  %s%n", elapsed.toSeconds(), text);
  }
}
