package io.keelmq.local.kubernetes;

import io.keelmq.common.Durations;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.LocalProgram;
import io.keelmq.local.Waiting;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands of {@code kubernetes-job}. For one thread. */
@Command(
    name = "kubernetes-job",
    description = "The steps of the Helm chart's Job that need Kubernetes: see docs/kubernetes.md.")
public final class KubernetesJob {

  private static final String NAME_SERVERS = "-ns";
  private static final Duration POLL = Duration.ofSeconds(1);

  /** A drained machine can be away for hours. */
  private static final Duration LIMIT = Duration.ofDays(1);

  private interface Step {
    /** Returns whether it is done. */
    boolean attempt() throws IOException;
  }

  private final Supplier<ApiServer> api;
  private final Consumer<String> out;
  private boolean isNew;

  KubernetesJob(Supplier<ApiServer> api, Consumer<String> out) {
    this.api = api;
    this.out = out;
  }

  public static void main(String[] args) {
    LocalProgram.main(
        new KubernetesJob(() -> ApiServer.ofThisPod(System.getenv()), System.out::println), args);
  }

  @Command(
      name = "create",
      description = "Runs a command that creates the cluster, unless the release has had one.")
  int create(
      @Option(names = "--restored", description = "a restore has created the first claim")
          boolean restored,
      @Parameters(index = "0", paramLabel = "RELEASE") String name,
      @Parameters(index = "1..*", arity = "1..*", paramLabel = "COMMAND") List<String> command)
      throws IOException, InterruptedException {
    ApiServer kubernetes = api.get();
    var release = new ReleaseHistory(kubernetes, name);
    var brokers = new Servers(kubernetes, name, withoutRepeats());
    var nameServers = new Servers(kubernetes, name + NAME_SERVERS, withoutRepeats());
    repeat(() -> {
      brokers.replaceStopped();
      nameServers.replaceStopped();
      isNew = !release.hasCluster() && (restored || !release.hasOlderClaim(brokers.pods()));
      return true;
    });
    if (isNew) {
      int exitCode = new ProcessBuilder(command).inheritIO().start().waitFor();
      if (exitCode != 0) {
        return exitCode;
      }
    } else {
      out.accept(
          "no cluster is created, because this release or its volume claims have had one. If the"
              + " volumes are empty, restore a backup, or run `keelmq cluster init` in a broker's pod");
    }
    repeat(() -> {
      release.recordCluster();
      return true;
    });
    return 0;
  }

  @Command(
      name = "update",
      description = "Restarts the outdated servers, and waits until all are ready.")
  void update(@Parameters(paramLabel = "RELEASE") String name) {
    ApiServer kubernetes = api.get();
    var brokers = new Servers(kubernetes, name, withoutRepeats());
    var nameServers = new Servers(kubernetes, name + NAME_SERVERS, withoutRepeats());
    repeat(() -> {
      boolean hasNameServers = nameServers.continueUpdate();
      return brokers.continueUpdate() && hasNameServers;
    });
    out.accept("all servers are ready and up to date");
  }

  private void repeat(Step step) {
    Consumer<String> log = withoutRepeats();
    long beganNanos = System.nanoTime();
    while (System.nanoTime() - beganNanos < LIMIT.toNanos()) {
      try {
        if (step.attempt()) {
          return;
        }
      } catch (IOException e) {
        log.accept("waiting: " + e.getMessage());
      }
      Waiting.pause(POLL);
    }
    throw new ClusterFailure(
        ClusterFailure.Kind.UNAVAILABLE, "the wait has not ended in " + Durations.text(LIMIT));
  }

  /** A wait takes one line, however long it lasts. */
  private Consumer<String> withoutRepeats() {
    var last = new AtomicReference<>("");
    return line -> {
      if (!line.equals(last.getAndSet(line))) {
        out.accept(line);
      }
    };
  }
}
