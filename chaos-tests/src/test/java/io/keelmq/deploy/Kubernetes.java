package io.keelmq.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.sdk.CachedTool;
import io.keelmq.testing.Tools;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A Kubernetes with three worker nodes: the one that the environment names, as docs/testing.md
 * describes, or else one of {@code .ci/engines}. The user's default one is never touched.
 *
 * @param silence takes a node, and makes it silent until {@code resume}
 */
record Kubernetes(
    Commands kubectl,
    Commands helm,
    String image,
    Commands silence,
    Commands resume,
    Optional<Engine> engine)
    implements AutoCloseable {

  static Kubernetes open(Path logs) throws IOException, InterruptedException {
    Tools.require("openssl");
    String helm = CachedTool.folder("helm").resolve("bin/helm").toString();
    String kubeconfig = System.getenv("KEELMQ_TEST_KUBECONFIG");
    if (kubeconfig != null) {
      return new Kubernetes(
          Commands.of(Tools.require("kubectl").toString(), "--kubeconfig", kubeconfig),
          Commands.of(helm, "--kubeconfig", kubeconfig),
          variable("KEELMQ_TEST_IMAGE"),
          Commands.of("sh", "-c", variable("KEELMQ_TEST_SILENCE"), "sh"),
          Commands.of("sh", "-c", variable("KEELMQ_TEST_RESUME"), "sh"),
          Optional.empty());
    }
    Tools.require("containerd");
    String kubectl = CachedTool.folder("kubernetes").resolve("bin/kubectl").toString();
    Engine engine = Engine.start("kubernetes", logs);
    var inside = Commands.of(engine.program().toString(), "run", engine.folder().toString());
    return new Kubernetes(
        inside.with("env", kubectl),
        inside.with("env", helm),
        Engine.IMAGE,
        inside.with("sh -c", "ip link set \"$1\" down", "sh"),
        inside.with("sh -c", "ip link set \"$1\" up", "sh"),
        Optional.of(engine));
  }

  List<String> nodes() {
    List<String> nodes =
        kubectl
            .run("get nodes -l !node-role.kubernetes.io/control-plane -o name")
            .lines()
            .map(name -> name.substring("node/".length()))
            .toList();
    assertEquals(3, nodes.size(), "worker nodes: " + nodes);
    return nodes;
  }

  /** Creates a namespace with the strictest Pod Security, and returns kubectl in it. */
  Commands createNamespace(String name) {
    kubectl.run("create namespace " + name);
    kubectl.run("label namespace " + name + " pod-security.kubernetes.io/enforce=restricted");
    return kubectl.with("--namespace " + name);
  }

  @Override
  public void close() throws IOException {
    if (engine.isPresent()) {
      engine.get().close();
    }
  }

  private static String variable(String name) {
    return Objects.requireNonNull(System.getenv(name), "KEELMQ_TEST_KUBECONFIG needs " + name);
  }
}
