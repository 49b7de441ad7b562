package io.keelmq.chaos.disks;

import io.keelmq.chaos.faults.Faults;
import io.keelmq.chaos.run.ChaosPlan;
import io.keelmq.chaos.workload.WorkloadOptions;
import io.keelmq.local.ClusterFolder;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.OpsProbe;
import io.keelmq.local.Seed;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Makes forces of the log fail once or block, as a file for each broker says, while messages are
 * sent. The replicas must recover without being restarted. For one thread.
 */
public final class FailingDisks {

  /** For the brokers. */
  public static final Map<String, String> SETTINGS = Map.of("disk.stall", "1s");

  private static final Duration PROGRESS = Duration.ofSeconds(60);
  private static final String REPAIRS = "keelmq_disk_repairs_total";

  private final Path dir;
  private final DiskFigures figures;

  /**
   * @param dir of the cluster
   */
  public FailingDisks(Path dir, DiskFigures figures) {
    this.dir = dir;
    this.figures = figures;
  }

  public ClusterOptions settings(ClusterOptions options) {
    Map<String, List<String>> faults =
        Stream.of("n1", "n2", "n3")
            .collect(
                Collectors.toMap(
                    node -> node,
                    node -> List.of("-D" + FaultyBroker.FAULT_FILE + "=" + fault(node))));
    return options
        .withBrokerSettings(SETTINGS)
        .withBrokerMain(FaultyBroker.class)
        .withNodeJvm(faults);
  }

  public static ChaosPlan plan(Seed seed, int rounds) {
    var workload = new WorkloadOptions(2, 8, 4, 64, 512, 200, 512, Duration.ofSeconds(60));
    return new ChaosPlan("disk-error", seed, workload, 500, 2 * rounds);
  }

  /** One force of the leader fails; after that, one of the next leader blocks. */
  public void run(Faults faults) {
    faults.awaitMoreOks(100, PROGRESS);
    failOnce(faults);
    stall(faults);
  }

  private void failOnce(Faults faults) {
    LocalCluster cluster = faults.cluster();
    Node leader = cluster.leader();
    double repairs = OpsProbe.metric(leader, REPAIRS);
    faults.disturb("EIO on " + leader.id());
    write(fault(leader.id()), "eio");
    moves(faults, leader, "a force of the leader that failed until another replica led");
    faults.awaitMoreOks(100, PROGRESS);
    long began = System.nanoTime();
    faults.await(
        leader.id() + " opens its folder again",
        PROGRESS,
        () -> shows(leader, REPAIRS, repairs + 1));
    cluster.awaitReady(List.of(leader), LocalCluster.START_DEADLINE);
    figures.since(began, "another leader until the failed one was back");
    faults.awaitMoreOks(100, PROGRESS);
  }

  private void stall(Faults faults) {
    Node leader = faults.cluster().leader();
    faults.disturb("stall of " + leader.id());
    write(fault(leader.id()), "stall");
    moves(faults, leader, "a force of the leader that stalls until another replica led");
    // An ordinary election can come before the replica has noticed the stall.
    faults.await(
        leader.id() + " may not lead while its disk stalls",
        PROGRESS,
        () -> shows(leader, "keelmq_may_lead", 0));
    faults.awaitMoreOks(100, PROGRESS);
    ClusterFolder.deleteTree(fault(leader.id()));
    long began = System.nanoTime();
    faults.await(
        leader.id() + " may lead again", PROGRESS, () -> shows(leader, "keelmq_may_lead", 1));
    figures.since(began, "the end of the stall until the replica might lead again");
    faults.awaitMoreOks(100, PROGRESS);
  }

  private void moves(Faults faults, Node from, String figure) {
    long began = System.nanoTime();
    faults.await(
        "another leader than " + from.id(),
        PROGRESS,
        () ->
            faults.cluster().brokers().stream()
                .filter(node -> !node.equals(from))
                .anyMatch(node -> shows(node, "keelmq_leader", 1)));
    figures.since(began, figure);
  }

  /** An ops page that is requested this often may refuse. */
  private static boolean shows(Node node, String metric, double value) {
    OptionalDouble now = OpsProbe.ifAnswered(node, metric);
    return now.isPresent() && now.getAsDouble() == value;
  }

  /** The file that says how the disk of a broker fails. */
  public Path fault(String node) {
    return dir.resolve("fault-" + node);
  }

  private static void write(Path file, String text) {
    try {
      Path next = Files.writeString(file.resolveSibling("fault.tmp"), text);
      Files.move(next, file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
