package io.keelmq.deploy;

import static io.keelmq.deploy.Manifests.container;
import static io.keelmq.deploy.Manifests.find;
import static io.keelmq.deploy.Manifests.get;
import static io.keelmq.deploy.Manifests.list;
import static io.keelmq.deploy.Manifests.text;
import static io.keelmq.deploy.Manifests.texts;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonElement;
import io.keelmq.chaos.network.Network;
import io.keelmq.local.Distribution;
import io.keelmq.local.Node;
import io.keelmq.local.SystemCommand;
import io.keelmq.testing.Progress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * A stand-in for Kubernetes. Each pod is a host of a {@link Network}, and runs its container's
 * command with its account, variables and mounts. The distribution stands in for the image. A
 * Service with an address of its own leads to its first pod. Owned by one thread.
 */
final class Pods {

  /** A host without a pod, for clients. */
  static final String APPLICATION = "application";

  private static final String DOMAIN = Manifests.NAMESPACE + ".svc.cluster.local";

  /** As in deploy/Dockerfile. */
  private static final String IMAGE_USER = "10001";

  private static final String IMAGE_FOLDER = "/var/lib/keelmq";

  /**
   * Takes pairs of a source and a mount point, then "--" and a command. It runs in a mount
   * namespace of its own, where the empty file systems keep new mount points off the machine.
   */
  private static final String MOUNT_AND_RUN =
      """
      mount -t tmpfs -o mode=755 none /run
      mount -t tmpfs -o mode=755 none /var/lib
      while [ "$1" != -- ]; do
        target=$(readlink -m "$2")
        case $target in /run/* | /var/lib/*)
          if [ -d "$1" ]; then mkdir -p "$target"; else install -D /dev/null "$target"; fi
        esac
        mount --bind "$1" "$target"
        shift 2
      done
      shift
      exec "$@"
      """;

  private record Pod(String name, String host, JsonElement workload) {}

  private final Path folder;
  private final Path distribution;
  private final Manifests manifests;
  private final Volumes volumes;
  private final Map<String, Pod> pods;
  private final Network network;
  private final ClusterDns dns = new ClusterDns();
  private final Map<String, Process> processes = new HashMap<>();

  private Pods(
      Path folder,
      Path distribution,
      Manifests manifests,
      Volumes volumes,
      Map<String, Pod> pods,
      Network network) {
    this.folder = folder;
    this.distribution = distribution;
    this.manifests = manifests;
    this.volumes = volumes;
    this.pods = pods;
    this.network = network;
  }

  /** Creates the network and its names, but starts no pod. */
  static Pods create(Path folder, Path distribution, Manifests manifests, Volumes volumes)
      throws IOException {
    var pods = new LinkedHashMap<String, Pod>();
    var hosts = new ArrayList<>(List.of(APPLICATION));
    for (String kind : List.of("StatefulSet", "Deployment")) {
      for (JsonElement workload : manifests.all(kind)) {
        for (int i = 0; i < get(workload, "spec.replicas").getAsInt(); i++) {
          // The name of a pod can be too long for a network interface.
          var pod =
              new Pod(text(workload, "metadata.name") + "-" + i, "h" + hosts.size(), workload);
          pods.put(pod.name(), pod);
          hosts.add(pod.host());
        }
      }
    }
    var created =
        new Pods(folder, distribution, manifests, volumes, pods, Network.create(folder, hosts));
    created.startDns();
    return created;
  }

  List<String> names() {
    return List.copyOf(pods.keySet());
  }

  void start(String name) throws IOException {
    Pod pod = pods.get(name);
    volumes.create(name, pod.workload());
    var words = new ArrayList<>(texts(container(pod.workload()), "command"));
    words.addAll(texts(container(pod.workload()), "args"));
    Map<String, String> variables = variables(pod);
    words.replaceAll(word -> expand(word, variables));
    processes.put(
        name,
        new ProcessBuilder(inside(pod, words))
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log(name).toFile()))
            .start());
  }

  /** Waits until a probe of the container, such as {@code readinessProbe}, succeeds. */
  void await(String name, String probe) {
    Pod pod = pods.get(name);
    JsonElement container = container(pod.workload());
    JsonElement request = get(container, probe + ".httpGet");
    JsonElement port =
        list(container, "ports").stream()
            .filter(each -> text(each, "name").equals(text(request, "port")))
            .findFirst()
            .orElseThrow();
    String scheme = find(request, "scheme").map(JsonElement::getAsString).orElse("HTTP");
    String url =
        "%s://%s:%s%s"
            .formatted(
                scheme.toLowerCase(Locale.ROOT),
                network.address(pod.host()),
                text(port, "containerPort"),
                text(request, "path"));
    Progress.until(
        () -> {
          assertTrue(processes.get(name).isAlive(), () -> name + " has ended: see " + log(name));
          // Kubernetes does not verify the certificate either.
          return SystemCommand.run("curl", "-fsS", "--insecure", "--noproxy", "*", url)
              .replaceAll("after \\d+ ms", "");
        },
        String::isEmpty);
  }

  /** Kills a pod. As in Kubernetes, it has another address at its next start. */
  void kill(String name) throws IOException {
    processes.remove(name).destroyForcibly().onExit().join();
    network.renew(pods.get(name).host());
    publish();
  }

  /** Drops all packets between the two sides. */
  void cut(List<String> side, List<String> otherSide) {
    network.cut(hosts(side), hosts(otherSide));
  }

  /** Like {@code kubectl exec}. */
  String exec(String name, String command) {
    return SystemCommand.output(inside(pods.get(name), List.of(command.split(" ", -1))));
  }

  /** Runs a command at {@link #APPLICATION}. */
  String application(String command) {
    List<String> words = enter(APPLICATION, List.of(), Map.of());
    words.addAll(List.of(command.split(" ", -1)));
    return SystemCommand.output(words);
  }

  private void startDns() throws IOException {
    String bridge = network.address(APPLICATION).replaceFirst("\\d+$", "1");
    Files.writeString(
        folder.resolve("pod-resolv.conf"),
        "nameserver %s\nsearch %s svc.cluster.local cluster.local\noptions ndots:5\n"
            .formatted(bridge, DOMAIN));
    publish();
    dns.start(bridge);
  }

  private void publish() throws IOException {
    for (JsonElement service : manifests.all("Service")) {
      String name = text(service, "metadata.name") + "." + DOMAIN;
      JsonElement selector = get(service, "spec.selector");
      List<Pod> selected =
          pods.values().stream()
              .filter(pod -> get(pod.workload(), "spec.template.metadata.labels").equals(selector))
              .toList();
      dns.put(name, network.address(selected.get(0).host()));
      if (find(service, "spec.clusterIP").isPresent()) {
        for (Pod pod : selected) {
          dns.put(pod.name() + "." + name, network.address(pod.host()));
        }
      }
    }
  }

  private List<String> inside(Pod pod, List<String> command) {
    var mounts = new ArrayList<String>();
    list(container(pod.workload()), "volumeMounts").stream()
        // The sources may be in the machine's /tmp, so the pod's own comes last.
        .sorted(Comparator.comparing(mount -> text(mount, "mountPath").equals("/tmp")))
        .forEachOrdered(
            mount -> {
              mounts.add(volumes.of(pod.name(), text(mount, "name")).toString());
              mounts.add(text(mount, "mountPath"));
            });
    String user =
        find(pod.workload(), "spec.template.spec.securityContext.runAsUser")
            .map(JsonElement::getAsString)
            .orElse(IMAGE_USER);
    List<String> words = enter(pod.host(), mounts, variables(pod));
    words.addAll(List.of("setpriv", "--reuid=" + user, "--regid=" + user, "--clear-groups"));
    words.addAll(List.of("env", "--chdir=" + (mounts.contains(IMAGE_FOLDER) ? IMAGE_FOLDER : "/")));
    words.addAll(command);
    return words;
  }

  /** The beginning of a command that runs on a host, in the same process. */
  private List<String> enter(String host, List<String> mounts, Map<String, String> variables) {
    var words = new ArrayList<>(Node.enter(host));
    words.addAll(List.of("unshare", "--mount", "sh", "-ec", MOUNT_AND_RUN, "mount"));
    words.addAll(List.of(folder.resolve("pod-resolv.conf").toString(), "/etc/resolv.conf"));
    words.addAll(List.of(distribution.toString(), "/run/image"));
    words.addAll(mounts);
    words.addAll(List.of("--", "env", "--ignore-environment"));
    words.add("PATH=/run/image/bin:" + System.getenv("PATH"));
    words.add("JAVA_HOME=" + System.getProperty("java.home"));
    words.add("KEELMQ_JAVA_OPTS=" + String.join(" ", Distribution.QUICK_START));
    variables.forEach((name, value) -> words.add(name + "=" + value));
    return words;
  }

  private static Map<String, String> variables(Pod pod) {
    Map<String, String> fields =
        Map.of("metadata.name", pod.name(), "metadata.namespace", Manifests.NAMESPACE);
    var variables = new LinkedHashMap<String, String>();
    for (JsonElement variable : list(container(pod.workload()), "env")) {
      variables.put(
          text(variable, "name"),
          find(variable, "value")
              .map(value -> expand(value.getAsString(), variables))
              .orElseGet(() -> fields.get(text(variable, "valueFrom.fieldRef.fieldPath"))));
    }
    return variables;
  }

  private static String expand(String text, Map<String, String> variables) {
    String expanded = text;
    for (Map.Entry<String, String> variable : variables.entrySet()) {
      expanded = expanded.replace("$(" + variable.getKey() + ")", variable.getValue());
    }
    return expanded;
  }

  private List<String> hosts(List<String> names) {
    return names.stream()
        .map(name -> name.equals(APPLICATION) ? name : pods.get(name).host())
        .toList();
  }

  private Path log(String name) {
    return folder.resolve(name + ".log");
  }
}
