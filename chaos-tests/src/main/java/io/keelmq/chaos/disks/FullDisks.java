package io.keelmq.chaos.disks;

import io.keelmq.chaos.faults.Faults;
import io.keelmq.chaos.faults.Tmpfs;
import io.keelmq.chaos.run.ChaosPlan;
import io.keelmq.chaos.workload.WorkloadOptions;
import io.keelmq.client.KeelClient;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.OpsProbe;
import io.keelmq.local.Seed;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The disks of the replicas: small file systems in memory, which only root can mount. While
 * messages are sent, a file fills the disk of one replica or of all, and is then deleted. The
 * replicas must recover without being restarted. With little free space the leader refuses
 * messages; with none a replica's writes fail. For one thread.
 */
public final class FullDisks {

  private static final Duration PROGRESS = Duration.ofSeconds(60);
  public static final int MEBIBYTES = 96;

  /** Less than disk.min.free, but enough for the messages in flight. */
  private static final long LITTLE_BYTES = 4 << 20;

  /** More than a broker writes in a run. */
  private static final int LOG_LINES = 100_000;

  private static final String FULL = "the disk is full: the replica closes";
  private static final String OPEN_AGAIN = "the replica is open again";
  private static final String REFUSALS = "keelmq_disk_full_refusals_total";

  private final Tmpfs disks;
  private final DiskFigures figures;

  public FullDisks(Tmpfs disks, DiskFigures figures) {
    this.disks = disks;
    this.figures = figures;
  }

  public static ClusterOptions settings(ClusterOptions options) {
    return options.withBrokerSettings(Map.of("log.segment.bytes", "4MiB", "disk.min.free", "8MiB"));
  }

  public static ChaosPlan plan(Seed seed) {
    var workload = new WorkloadOptions(2, 8, 4, 512, 1_024, 150, 512, Duration.ofSeconds(60));
    return new ChaosPlan("full-disk", seed, workload, 1_000, 0);
  }

  /** Fills the disk of a follower, of the leader and of all, and frees the space each time. */
  public void run(Faults faults) {
    faults.awaitMoreOks(100, PROGRESS);
    followerIsFull(faults);
    leaderIsLow(faults);
    leaderRunsIntoTheWall(faults);
    allAreLow(faults);
    allRunIntoTheWall(faults);
  }

  private void followerIsFull(Faults faults) {
    Node node = faults.cluster().node("n2");
    faults.makeLeader(faults.cluster().node("n1"));
    int before = lines(faults.cluster(), node, FULL);

    disks.fillUpTo(node, 0);
    faults.await(
        node.id() + " is full", PROGRESS, () -> lines(faults.cluster(), node, FULL) > before);
    faults.note(node.id() + " is full");
    faults.awaitMoreOks(200, PROGRESS);
    disks.free();
    long began = System.nanoTime();
    faults.cluster().awaitReady(List.of(node), LocalCluster.START_DEADLINE);
    figures.since(began, "free space for a follower until it was back");
    faults.awaitMoreOks(50, PROGRESS);
  }

  private void leaderIsLow(Faults faults) {
    Node node = faults.cluster().node("n2");
    faults.makeLeader(node);
    disks.fillUpTo(node, LITTLE_BYTES);
    awaitRefusals(faults, node);
    requireReadsAndAdmin(faults.cluster());
    disks.free();
    resumes(faults, "free space for a leader that was low until writes resumed");
  }

  private void leaderRunsIntoTheWall(Faults faults) {
    Node node = faults.cluster().node("n2");
    faults.makeLeader(node);
    int before = lines(faults.cluster(), node, FULL);
    double refused = OpsProbe.metric(node, REFUSALS);

    disks.fillUpTo(node, 0);
    long began = System.nanoTime();
    faults.await(
        "the leader notices its full disk",
        PROGRESS,
        () ->
            lines(faults.cluster(), node, FULL) > before
                || OpsProbe.metric(node, REFUSALS) > refused);
    figures.since(began, "a full leader until it noticed");
    disks.free();
    resumes(faults, "free space for a leader that was full until writes resumed");
    awaitAllOpen(faults);
  }

  private void allAreLow(Faults faults) {
    faults.cluster().brokers().forEach(node -> disks.fillUpTo(node, LITTLE_BYTES));
    awaitRefusals(faults, faults.cluster().leader());
    requireReadsAndAdmin(faults.cluster());
    disks.free();
    resumes(faults, "free space for all, who were low, until writes resumed");
  }

  /** A force that fails on a full disk is as serious as any other: the affected replicas close. */
  private void allRunIntoTheWall(Faults faults) {
    LocalCluster cluster = faults.cluster();
    faults.cluster().brokers().forEach(node -> disks.fillUpTo(node, 0));
    faults.await(
        "all notice their full disks",
        PROGRESS,
        () -> cluster.brokers().stream().allMatch(node -> isClosed(cluster, node) || isLow(node)));
    faults.note(
        "closed: " + cluster.brokers().stream().filter(node -> isClosed(cluster, node)).toList());
    disks.free();
    resumes(faults, "free space for all, who were full, until writes resumed");
    awaitAllOpen(faults);
  }

  private void awaitAllOpen(Faults faults) {
    LocalCluster cluster = faults.cluster();
    faults.await(
        "every replica opens again",
        PROGRESS,
        () -> cluster.brokers().stream().noneMatch(node -> isClosed(cluster, node)));
    cluster.awaitReady(cluster.brokers(), LocalCluster.START_DEADLINE);
  }

  private void resumes(Faults faults, String what) {
    long began = System.nanoTime();
    faults.awaitMoreOks(1, PROGRESS);
    figures.since(began, what);
    faults.note(what);
    faults.awaitMoreOks(50, PROGRESS);
  }

  private static void awaitRefusals(Faults faults, Node leader) {
    double before = OpsProbe.metric(leader, REFUSALS);
    faults.await(
        leader.id() + " refuses sends", PROGRESS, () -> OpsProbe.metric(leader, REFUSALS) > before);
    faults.note(leader.id() + " refuses sends");
  }

  private static void requireReadsAndAdmin(LocalCluster cluster) {
    try (var client = KeelClient.connect(cluster.endpoints())) {
      String topic = "made-while-full-" + System.nanoTime();
      client.admin().createTopic(topic, 1);
      if (client.admin().topics().stream().noneMatch(made -> made.getTopic().equals(topic))) {
        throw new IllegalStateException(topic + " was made while disks are low, and is not there");
      }
    }
  }

  private static boolean isClosed(LocalCluster cluster, Node node) {
    return lines(cluster, node, FULL) > lines(cluster, node, OPEN_AGAIN);
  }

  private static boolean isLow(Node node) {
    return OpsProbe.ifAnswered(node, "keelmq_disk_low").orElse(0) == 1;
  }

  private static int lines(LocalCluster cluster, Node node, String text) {
    return (int) cluster.tail(node, LOG_LINES).stream().filter(l -> l.contains(text)).count();
  }
}
