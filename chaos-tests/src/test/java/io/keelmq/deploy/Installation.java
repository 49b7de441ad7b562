package io.keelmq.deploy;

import static io.keelmq.deploy.Commands.await;

import com.google.gson.JsonParser;
import io.keelmq.sdk.PodLoad;
import io.keelmq.sdk.PodLoad.Program;
import io.keelmq.sdk.SdkVerdict.Outage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A release of the chart in a namespace of its own, with the commands of docs/kubernetes.md and a
 * pod for applications. Owned by one thread at a time.
 */
final class Installation {

  static final int OUTSIDE_PORT = 30876;

  /** HAProxy's pause before its stop, and its {@code hard-stop-after}. */
  private static final Duration BALANCER_STOP = Duration.ofSeconds(10);

  private static final Duration STOP_INEXACTNESS = Duration.ofSeconds(4);

  private static final String CHART = Engine.DEPLOY.resolve("helm").toString();

  /**
   * Both releases fit on one machine with two cores. The requests are also the pods' shares of the
   * CPU, so a starting broker must not outweigh the applications and the name servers.
   */
  private static final String SMALL_MACHINE =
      "--set=broker.resources.requests.cpu=200m,nameServer.resources.requests.cpu=150m,"
          + "stableAddress.resources.requests.cpu=150m,"
          + "broker.env[0].name=KEELMQ_JAVA_OPTS,broker.env[0].value=-XX:TieredStopAtLevel=1";

  private static final String PRODUCTION =
      """
      users: { enabled: true, applications: applications }
      tls: { enabled: true }
      zones: { enabled: true }
      stableAddress: { enabled: true }
      outside: { enabled: true, type: NodePort, host: %s, nameServerPort: %d, brokerPort: 30081 }
      broker: { groups: [g1], storage: { size: 10Gi } }
      """;

  private static final String OWN_OBJECTS =
      """
      apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: { name: backups }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
      ---
      apiVersion: v1
      kind: Pod
      metadata: { name: %s }
      spec:
        nodeName: %s
        terminationGracePeriodSeconds: 0
        securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
        containers:
          - name: programs
            image: %s
            imagePullPolicy: IfNotPresent
            command: [sleep, infinity]
            resources: { requests: { cpu: 400m } }
            securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
      """;

  final String namespace;
  final boolean isProduction;
  final Commands kubectl;
  final PodLoad load;

  private final Kubernetes kubernetes;
  private final Commands helm;
  private final Path folder;
  private final Secrets secrets;

  /**
   * @param isProduction whether it has users, TLS, zones, the stable address, access from outside
   *     and two broker groups. Otherwise its servers have the default values, except for their CPU
   */
  Installation(Kubernetes kubernetes, boolean isProduction, Path logs) throws IOException {
    this.kubernetes = kubernetes;
    this.isProduction = isProduction;
    namespace = isProduction ? "keelmq-production" : "keelmq-defaults";
    folder = Files.createDirectories(logs.resolve(namespace));
    kubectl = kubernetes.kubectl().with("--namespace " + namespace);
    helm = kubernetes.helm().with("--namespace " + namespace);
    secrets = new Secrets(kubectl, folder);
    Map<String, String> credentials =
        Map.of(
            "ACCESS_KEY", Secrets.APPLICATION,
            "SECRET", Secrets.APPLICATION_SECRET,
            "JAVA_TOOL_OPTIONS", "-Dtls.enable=true");
    load = new PodLoad(kubectl.beginning(), isProduction ? credentials : Map.of(), folder);
  }

  /**
   * Creates what the operator provides.
   *
   * @param node runs the applications, and its address leads to the release from outside
   */
  void prepare(String node, List<Program> programs) throws IOException {
    kubernetes.createNamespace(namespace);
    Stream<String> rules =
        Stream.of("Topic:*", "Group:*")
            .filter(any -> isProduction)
            .map(resource ->
                "{rule: '%s', user: %s, actions: [Pub, Sub]}"
                    .formatted(resource, Secrets.APPLICATION));
    Files.writeString(
        folder.resolve("values.yaml"),
        """
        image: %s
        backup: { claim: backups, schedule: 0 0 29 2 *, keep: 1 }
        definitions: %s
        %s\
        """
            .formatted(
                kubernetes.image(),
                Stream.concat(programs.stream().flatMap(Program::definitions), rules).toList(),
                isProduction ? PRODUCTION.formatted(address(node), OUTSIDE_PORT) : ""));
    if (isProduction) {
      secrets.createUsers();
      secrets.createAuthority();
      issueCertificates(".*");
    }
    String objects = OWN_OBJECTS.formatted(PodLoad.POD, node, kubernetes.image());
    await(() -> kubectl.run("get serviceaccount default"), any -> true);
    kubectl.run("create -f", Files.writeString(folder.resolve("own.yaml"), objects).toString());
  }

  /** Returns the last certificate that it has issued. */
  String issueCertificates(String pods) throws IOException {
    secrets.issueCertificates(
        helm.run("template keelmq -s templates/certificates.yaml", CHART, values()), pods);
    return Files.readString(folder.resolve("tls.crt")).strip();
  }

  /** Returns the address that the notes give to applications. */
  String install(String... options) {
    return helm.with("install keelmq", CHART, values(), SMALL_MACHINE)
        .run("--wait --timeout 10m", options)
        .lines()
        .filter(line -> line.endsWith(".svc:9876"))
        .findFirst()
        .orElseThrow()
        .strip();
  }

  void upgrade(String options) {
    helm.run("upgrade keelmq --reuse-values --timeout 15m " + options, CHART);
  }

  /** Removes the release with its data, and keeps the backups. */
  void uninstall() {
    kubectl.run("delete job keelmq-setup --cascade=foreground");
    helm.run("uninstall keelmq --wait --cascade foreground");
    kubectl.run("delete pvc -l app=keelmq");
  }

  /** Runs {@code keelmq} in a broker's pod. */
  Commands keelmq(String pod) {
    return kubectl.with("exec " + pod + " -c keelmq -- keelmq");
  }

  String address(String node) {
    return kubectl.run(
        "get node " + node + " -o jsonpath={.status.addresses[?(@.type==\"InternalIP\")].address}");
  }

  String brokerOn(String node) {
    return kubectl.run(
        "get pods -l app=keelmq -o jsonpath={.items[0].metadata.name} --field-selector",
        "spec.nodeName=" + node);
  }

  String leader() {
    String status = keelmq("keelmq-0").run("cluster status --group g0 -o json");
    return Manifests.text(
        Manifests.list(JsonParser.parseString(status), "groups").get(0), "leader_node");
  }

  /** The ids of the pods that are not being deleted, by their names. */
  Map<String, String> pods(String selector) {
    return kubectl
        .run(
            "get pods --no-headers",
            "--selector=" + selector,
            "--output=custom-columns=:metadata.name,:metadata.uid,:metadata.deletionTimestamp")
        .lines()
        .map(line -> line.split(" +", -1))
        .filter(columns -> columns[2].equals("<none>"))
        .collect(Collectors.toMap(columns -> columns[0], columns -> columns[1]));
  }

  Set<String> restartCounts() {
    String counts = "jsonpath={.items[*].status.containerStatuses[*].restartCount}";
    return Set.copyOf(List.of(kubectl.run("get pods -o " + counts).split(" ", -1)));
  }

  void awaitReady() {
    String servers = "app in (keelmq,keelmq-ns)";
    await(() -> pods(servers).size(), count -> count == 5);
    kubectl.run("wait --for condition=Ready --timeout 5m pods -l", servers);
    if (isProduction) {
      kubectl.run("rollout status --timeout 5m deployment/keelmq-stable");
    }
  }

  void awaitSetupLine(String text) {
    await(() -> kubectl.run("logs job/keelmq-setup"), log -> log.contains(text));
  }

  /** The moments at which a stopping HAProxy has ended its connections. */
  List<Outage> balancerStops() {
    return kubectl
        .run(
            "get events --field-selector reason=Killing --no-headers",
            "--output=custom-columns=:involvedObject.name,:firstTimestamp")
        .lines()
        .filter(line -> line.startsWith("keelmq-stable-"))
        .map(line -> Instant.parse(line.split(" +", -1)[1]).plus(BALANCER_STOP))
        .map(stop -> new Outage(stop.toEpochMilli(), stop.plus(STOP_INEXACTNESS).toEpochMilli()))
        .toList();
  }

  Stream<String> bodies(List<String> topics) {
    return kubectl
        .run(
            "exec keelmq-0 -c keelmq -- bash -ec",
            "for topic in %s; do keelmq read --topic $topic --from earliest --raw --timeout 1m; done"
                .formatted(String.join(" ", topics)))
        .lines();
  }

  /** The logs of the release's present pods. They are also kept in a file with this name. */
  String logs(String name) throws IOException {
    String logs =
        kubectl.outcome(
            "logs -l app.kubernetes.io/name=keelmq --all-containers --prefix --tail -1 --ignore-errors");
    Files.writeString(
        folder.resolve(name + ".log"),
        String.join(
            "\n\n", kubectl.outcome("get pods,pvc -o wide"), kubectl.outcome("events"), logs));
    return logs;
  }

  private String values() {
    return "--values=" + folder.resolve("values.yaml");
  }
}
