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
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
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
 * default values and one for production share three nodes, and go through the same steps under the
 * load of three clients each. {@code -Dsteps=upgrade,backup} selects steps.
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

  private interface Action {
    void on(Installation release) throws Exception;
  }

  /** The test's applications stay on their node. */
  private static final String DRAIN =
      "drain --delete-emptydir-data --pod-selector app.kubernetes.io/name=keelmq --timeout 10m ";

  private static final String SERVERS =
      "app.kubernetes.io/component!=setup,app.kubernetes.io/name=keelmq";

  private final List<Installation> releases = new ArrayList<>();
  private final Map<Installation, String> addresses = new ConcurrentHashMap<>();
  private final List<Outage> outages = new ArrayList<>();

  /** Faults after which the test goes on. */
  private final List<String> broken = new CopyOnWriteArrayList<>();

  private Path logs;
  private Kubernetes kubernetes;
  private List<String> nodes;
  private long beganMillis;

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
  void theChartKeepsEveryMessage() throws Exception {
    Set<Step> steps = steps();
    releases.add(new Installation(kubernetes, false, logs));
    releases.add(new Installation(kubernetes, true, logs));
    try {
      install();
      for (Step step : steps) {
        switch (step) {
          case ACCESS -> onBoth(this::useOtherAddresses);
          case UPGRADE -> onBoth(release -> restartAll(release, "first"));
          case DRAINED_UPGRADE -> upgradeBesideDrainedNode();
          case DRAINS -> drainOtherNodes();
          case VOLUME -> onBoth(this::loseVolume);
          case SILENCE -> silenceLeaders();
          case BACKUP -> {
            // It follows the load.
            continue;
          }
        }
        awaitWork(step.name());
      }
      onBoth(this::finishLoad);
      if (steps.contains(Step.BACKUP)) {
        onBoth(this::backUpAndRestore);
        say("restored");
      }
      onBoth(release ->
          broken.addAll(release.load.judge(release::bodies, outages, release.balancerStops())));
      assertEquals(List.of(), broken);
    } finally {
      onBoth(this::remove);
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

  private void install() throws Exception {
    List<Program> programs =
        List.of(Program.javaSdk(), Program.javaRemoting(), Program.go("go", "go"));
    onBoth(release -> {
      release.prepare(
          nodes.get(0), Stream.concat(programs.stream(), Stream.of(visitor(release))).toList());
      addresses.put(release, release.install());
      say(release.namespace + " is installed");
      findStackTraces(release, "install");
      for (Program program : programs) {
        release.load.start(program, addresses.get(release));
      }
    });
    awaitWork("install");
    onBoth(this::consultDoctor);
  }

  private void consultDoctor(Installation release) {
    try {
      release.keelmq("keelmq-0").run(release.isProduction ? "doctor --production" : "doctor");
    } catch (ClusterFailure e) {
      broken.add(release.namespace + ": " + e.getMessage());
    }
  }

  private void findStackTraces(Installation release, String after) throws IOException {
    release
        .logs(after)
        .lines()
        .filter(line -> line.contains("\tat "))
        .findFirst()
        .ifPresent(line -> broken.add("a stack trace after " + after + ": " + line));
  }

  private static Program visitor(Installation release) throws Exception {
    return release.isProduction
        ? Program.go("outside", "go")
        : Program.go(SdkLoad.REMOTING_GO, SdkLoad.REMOTING_GO);
  }

  private void useOtherAddresses(Installation release) throws Exception {
    if (!release.isProduction) {
      release.load.visit(visitor(release), "http://" + addresses.get(release));
      return;
    }
    release.load.visit(
        visitor(release), release.address(nodes.get(0)) + ":" + Installation.OUTSIDE_PORT);

    Commands inBroker = release.kubectl.with("exec keelmq-1 -c keelmq --");
    assertEquals("/run/keelmq/tls/tls.key", inBroker.run("find /run/keelmq -name tls.key"));
    String renewed = release.issueCertificates("keelmq-1");
    // A change of the pod makes the kubelet read its Secrets at once.
    release.kubectl.run("annotate pod keelmq-1 renewed=true");
    await(() -> inBroker.run("cat /run/keelmq/tls/tls.crt"), renewed::equals);
  }

  /** The upgrade begins while the first node is drained, and must wait for it. */
  private void upgradeBesideDrainedNode() {
    String drained = nodes.get(0);
    var waiting = new HashMap<Installation, String>();
    releases.forEach(release -> waiting.put(release, release.brokerOn(drained)));
    kubernetes.kubectl().run(DRAIN + drained);
    var running = new ConcurrentHashMap<Installation, Map<String, String>>();
    onBoth(release -> {
      release.kubectl.run("delete job keelmq-setup --cascade=foreground");
      running.put(release, others(release, waiting.get(release)));
    });
    CompletableFuture<Void> upgrades = startOnBoth(release -> restartAll(release, "second"));
    onBoth(release -> {
      release.awaitSetupLine("waiting for " + waiting.get(release) + " to become ready");
      assertEquals(running.get(release), others(release, waiting.get(release)));
    });
    say("the upgrades wait for " + drained);
    kubernetes.kubectl().run("uncordon " + drained);
    upgrades.join();
    onBoth(release -> findStackTraces(release, "upgrades"));
  }

  private static Map<String, String> others(Installation release, String broker) {
    return release.pods("app=keelmq,statefulset.kubernetes.io/pod-name!=" + broker);
  }

  private static void restartAll(Installation release, String mark) {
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
    onBoth(Installation::awaitReady);
  }

  /** The leader loses its volume. In production, the volumes get another size before. */
  private void loseVolume(Installation release) {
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

  /** The machine of both leaders is silent until Kubernetes has noticed it. */
  private void silenceLeaders() {
    String silent = nodes.get(2);
    onBoth(release -> {
      String broker = release.brokerOn(silent);
      if (!release.leader().equals(broker)) {
        release.keelmq("keelmq-0").run("cluster transfer --group g0 --to " + broker);
      }
    });
    long silencedMillis = System.currentTimeMillis();
    kubernetes.silence().run(silent);
    long afterMillis = System.currentTimeMillis();
    try {
      kubernetes.kubectl().run("wait --for condition=Ready=Unknown --timeout 5m node/" + silent);
      onBoth(release -> {
        say(release.namespace + " beside a silent node: " + release.load.progress(afterMillis));
        Commands keelmq = release.keelmq(release.brokerOn(nodes.get(0)));
        keelmq.run("topic create silence --timeout 1m");
        keelmq.run("send --topic silence anchor --timeout 1m");
      });
    } finally {
      kubernetes.resume().run(silent);
    }
    kubernetes.kubectl().run("wait --for condition=Ready --timeout 5m node/" + silent);
    onBoth(Installation::awaitReady);
    // The servers of that node have been without DNS, and their probes must not depend on it.
    onBoth(release -> assertEquals(Set.of("0"), release.restartCounts()));
    awaitWork("the node's return");
    outages.add(new Outage(silencedMillis, System.currentTimeMillis()));
  }

  private void finishLoad(Installation release) {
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
  private void backUpAndRestore(Installation release) throws IOException {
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
    say(release.namespace + " has refused to create an empty cluster");

    release.uninstall();
    release.install("--set=restore.claim=backups");
    String groups = release.keelmq("keelmq-0").run("cluster groups");
    assertEquals(
        release.isProduction ? 2 : 1,
        groups.lines().filter(line -> line.contains("keelmq-0,keelmq-1,keelmq-2")).count(),
        groups);
    findStackTraces(release, "restore");
  }

  private void remove(Installation release) throws IOException {
    release.load.close();
    release.load.logFailures();
    release.logs("end");
    if (kubernetes.engine().isEmpty()) {
      release.kubectl.run("delete namespace --ignore-not-found " + release.namespace);
    }
  }

  private void awaitWork(String after) {
    long nowMillis = System.currentTimeMillis();
    onBoth(release -> {
      release.load.awaitWork(nowMillis);
      release.load.logFailures();
      say(release.namespace + " after " + after + ": " + release.load.progress(nowMillis));
    });
  }

  private void onBoth(Action action) {
    startOnBoth(action).join();
  }

  private CompletableFuture<Void> startOnBoth(Action action) {
    return CompletableFuture.allOf(
        releases.stream()
            .map(release ->
                CompletableFuture.runAsync(
                    () -> run(action, release), task -> new Thread(task).start()))
            .toArray(CompletableFuture<?>[]::new));
  }

  private void run(Action action, Installation release) {
    try {
      action.on(release);
    } catch (Exception | AssertionError e) {
      // Only the first failure of the two releases ends the test.
      say(release.namespace + " has failed: " + e);
      throw new CompletionException(release.namespace, e);
    }
  }

  private void say(String text) {
    Duration elapsed = Duration.ofMillis(System.currentTimeMillis() - beganMillis);
    System.out.printf("%4d s  %s%n", elapsed.toSeconds(), text);
  }
}
