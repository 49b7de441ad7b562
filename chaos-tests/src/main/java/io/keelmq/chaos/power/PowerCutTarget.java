package io.keelmq.chaos.power;

import io.keelmq.chaos.faults.ArmedBroker;
import io.keelmq.chaos.faults.Faults;
import io.keelmq.chaos.faults.PowerDisks;
import io.keelmq.chaos.faults.ReplicaAccess;
import io.keelmq.failpoint.Failpoint;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.NodeStatus.State;
import io.keelmq.local.Waiting;
import io.keelmq.v1.ReplicaStatus;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.ToLongFunction;

/**
 * A stopped replica whose next start has to truncate its log or adopt the leader's, and the
 * failpoint at which it will end on the way. Its disk then has the state of that point. For one
 * thread.
 *
 * @param upTo what the other replicas had committed by then: a replica that has applied it has
 *     passed the failpoint
 */
record PowerCutTarget(Node node, Failpoint failpoint, long upTo) {

  /** Failpoints of a truncation within the active segment. */
  static final Set<Failpoint> TRUNCATE_IN_ACTIVE =
      EnumSet.of(
          Failpoint.TRUNCATE_FLOOR_LOWERED, Failpoint.TRUNCATE_CUT, Failpoint.TRUNCATE_CUT_FORCED);

  /** Failpoints of a truncation that removes the active segment and the end of a sealed one. */
  static final Set<Failpoint> TRUNCATE_IN_SEALED =
      EnumSet.of(
          Failpoint.TRUNCATE_FLOOR_LOWERED,
          Failpoint.TRUNCATE_SEGMENT_GONE,
          Failpoint.TRUNCATE_COPY_WRITTEN,
          Failpoint.TRUNCATE_COPY_FORCED,
          Failpoint.TRUNCATE_SIDECAR_DELETED,
          Failpoint.TRUNCATE_SIDECAR_GONE,
          Failpoint.TRUNCATE_COPY_RENAMED,
          Failpoint.TRUNCATE_COPY_PUBLISHED);

  /**
   * Failpoints of a replica whose log, rows and snapshot are all too old. LOAD_BEGUN and
   * LOAD_CHECKED are left out: its own snapshot passes them at the start.
   */
  static final Set<Failpoint> ADOPT =
      EnumSet.of(
          Failpoint.DOWNLOAD_BEGUN,
          Failpoint.DOWNLOAD_FILE_HERE,
          Failpoint.DOWNLOAD_COMPLETE,
          Failpoint.DOWNLOAD_PUBLISHED,
          Failpoint.ADOPT_CHECKED,
          Failpoint.ADOPT_ANNOUNCED,
          Failpoint.ADOPT_SEGMENT_DELETED,
          Failpoint.ADOPT_SEGMENTS_GONE,
          Failpoint.ADOPT_LINKED,
          Failpoint.ADOPT_TAIL_WRITTEN,
          Failpoint.ADOPT_TAIL_FORCED,
          Failpoint.ADOPT_TAIL_RENAMED,
          Failpoint.ADOPT_FILES_IN,
          Failpoint.ADOPT_DONE,
          Failpoint.LOAD_LOG_ADOPTED,
          Failpoint.SWAP_PREPARED,
          Failpoint.SWAP_OLD_ASIDE,
          Failpoint.SWAP_RENAMED,
          Failpoint.SWAP_PUBLISHED,
          Failpoint.LOAD_ROWS_RESTORED);

  private static final Duration DEADLINE = Duration.ofMinutes(5);

  /** Longer than a leader without followers remains the leader. */
  private static final Duration ALONE = Duration.ofSeconds(5);

  /** The time for a replica to start and reach the failpoint. */
  private static final Duration ON_ITS_WAY = Duration.ofMinutes(2);

  /**
   * Lets the leader write entries that no other replica has, then lets the others continue without
   * it.
   *
   * @param disks contain its log
   */
  static PowerCutTarget truncate(Faults faults, PowerDisks disks) {
    LocalCluster cluster = faults.cluster();
    cluster.awaitReady(cluster.brokers(), DEADLINE);
    Node leader = cluster.leader();
    List<Node> others = othersThan(leader, cluster);
    Path log = disks.replica(leader).resolve("log");
    boolean beyondASegment = faults.draw(0, 2) == 1;
    // Killed, not paused: paused replicas would later read what the leader has already sent them.
    faults.kill(others);
    Path active = lastSegment(log);
    long bytes = active.toFile().length();
    Waiting.until(
        ALONE,
        () ->
            !lastSegment(log).equals(active)
                || (!beyondASegment && lastSegment(log).toFile().length() > bytes));
    faults.kill(leader);
    OptionalLong kept = lastIndex(others, disks);
    faults.startAll(others, DEADLINE);
    // Entries of a newer term, which conflict with those of the old leader.
    faults.awaitMoreOks(50, DEADLINE);
    return at(leader, onTheWay(kept, SegmentTail.firstIndex(lastSegment(log))), others, faults);
  }

  /**
   * The failpoints that a truncation reaches.
   *
   * @param kept the last entry to keep, if it is known
   * @param active where the last segment begins
   */
  static Set<Failpoint> onTheWay(OptionalLong kept, long active) {
    if (kept.isEmpty()) {
      return EnumSet.of(Failpoint.TRUNCATE_FLOOR_LOWERED);
    }
    return kept.getAsLong() < active ? TRUNCATE_IN_SEALED : TRUNCATE_IN_ACTIVE;
  }

  /**
   * The last entry of any of these stopped replicas: the one that has it will lead.
   *
   * @return empty if one of them has just sealed its last segment
   */
  private static OptionalLong lastIndex(List<Node> nodes, PowerDisks disks) {
    List<SegmentTail> tails =
        nodes.stream()
            .map(node -> SegmentTail.of(disks.replica(node).resolve("log")))
            .flatMap(Optional::stream)
            .toList();
    return tails.size() == nodes.size()
        ? tails.stream().mapToLong(SegmentTail::lastIndex).max()
        : OptionalLong.empty();
  }

  /** Stops a replica until the other replicas' logs begin after the end of its own. */
  static PowerCutTarget adopt(Faults faults) {
    LocalCluster cluster = faults.cluster();
    cluster.awaitReady(cluster.brokers(), DEADLINE);
    Node behind = faults.drawOne(cluster.brokers());
    List<Node> others = othersThan(behind, cluster);
    faults.kill(behind);
    faults.awaitMoreOks(300, DEADLINE);
    long end = most(others, ReplicaStatus::getLogLastIndex);
    others.forEach(node -> faults.dropLogUpTo(end, node, DEADLINE));
    return at(behind, ADOPT, others, faults);
  }

  private static PowerCutTarget at(
      Node node, Set<Failpoint> failpoints, List<Node> others, Faults faults) {
    Failpoint drawn = faults.drawOne(List.copyOf(failpoints));
    return new PowerCutTarget(node, drawn, most(others, ReplicaStatus::getCommittedIndex));
  }

  /**
   * Starts the replica and waits until it has ended, or has continued without reaching the
   * failpoint.
   *
   * @return whether it ended there; if not, it may still be running
   */
  boolean isHit(Faults faults) {
    LocalCluster cluster = faults.cluster();
    var armed = new ArmedBroker(cluster, node, failpoint, 1);
    faults.note("start " + node.id() + ", which must die at " + failpoint);
    cluster.startNode(node, armed.jvmOptions());
    Waiting.until(ON_ITS_WAY, () -> !armed.isRunning() || isPast(cluster));
    boolean hit = !armed.isRunning() && armed.hasLoggedIt();
    faults.note(node.id() + (hit ? " died at " : " did not die at ") + failpoint);
    return hit;
  }

  private boolean isPast(LocalCluster cluster) {
    return cluster.status(node).state() == State.READY
        && ReplicaAccess.statusIfAnswered(node)
            .filter(it -> it.getAppliedIndex() >= upTo)
            .isPresent();
  }

  private static List<Node> othersThan(Node node, LocalCluster cluster) {
    var others = new ArrayList<>(cluster.brokers());
    others.remove(node);
    return others;
  }

  private static long most(List<Node> nodes, ToLongFunction<ReplicaStatus> what) {
    return nodes.stream().map(ReplicaAccess::statusOf).mapToLong(what).max().orElse(0);
  }

  private static Path lastSegment(Path log) {
    return SegmentTail.segments(log).last();
  }
}
