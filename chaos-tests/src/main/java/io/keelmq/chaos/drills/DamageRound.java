package io.keelmq.chaos.drills;

import io.grpc.StatusRuntimeException;
import io.keelmq.chaos.faults.DamageKind;
import io.keelmq.chaos.faults.DamageKind.Done;
import io.keelmq.chaos.faults.Faults;
import io.keelmq.chaos.faults.ReplicaAccess;
import io.keelmq.common.Json;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.OpsProbe;
import io.keelmq.local.Waiting;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReplicaStatus;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One replica is stopped, some of its files are damaged, and it is started again. Without help it
 * must repair the damage, become a voter again, and return no wrong data until then. For one
 * thread.
 */
final class DamageRound {

  /** For scrubs of the whole log in a few seconds, on a log of several megabytes. */
  static final String SCRUB_RATE = "64MiB";

  static final String SCRUB_PAUSE = "200ms";

  private static final Duration STOP = Duration.ofSeconds(20);
  private static final Duration DEADLINE = Duration.ofMinutes(10);

  /** This many passes that began after the start have read all files. */
  private static final long PASSES = 2;

  /**
   * The result of one round.
   *
   * @param found from the replica's metrics, like the next two
   * @param wrong messages read meanwhile that differed from what was sent
   * @param refusedReads reads refused meanwhile
   */
  record Outcome(
      List<Done> damages,
      boolean newIncarnation,
      long found,
      long repairs,
      long rebuiltSidecars,
      long wrong,
      long refusedReads,
      long millis) {
    Json json() {
      return new Json()
          .putTexts("damage", damages.stream().map(Object::toString).toList())
          .put("new_incarnation", newIncarnation)
          .put("found", found)
          .put("repairs", repairs)
          .put("rebuilt_sidecars", rebuiltSidecars)
          .put("refused_reads", refusedReads)
          .put("wrong", wrong)
          .put("back_ms", millis);
    }
  }

  private DamageRound() {}

  /**
   * @throws IllegalStateException if it has not recovered in time
   */
  static Outcome run(
      Faults faults,
      String topic,
      Node node,
      List<DamageKind> kinds,
      DamageKind.How how,
      Random random) {
    LocalCluster cluster = faults.cluster();
    String before = peerId(node);
    cluster.stopNode(node, STOP);
    Path folder = cluster.dataDir(node);
    var damages = new ArrayList<Done>();
    for (DamageKind kind : kinds) {
      kind.damage(folder, how, random).ifPresent(damages::add);
    }
    faults.count(how + " " + kinds);
    faults.note("damaged " + node.id() + ": " + damages);
    long began = System.nanoTime();
    faults.start(node);
    var wrong = new AtomicLong();
    long refused = 0;
    while (!isBack(node)) {
      if (System.nanoTime() - began > DEADLINE.toNanos()) {
        throw new IllegalStateException(
            node.id() + " has not recovered after " + damages + ": " + cluster.tail(node, 30));
      }
      refused += read(node, topic, wrong) ? 0 : 1;
      Waiting.pause(Duration.ofMillis(500));
    }
    long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
    faults.note(node.id() + " has recovered");
    return new Outcome(
        List.copyOf(damages),
        !peerId(node).equals(before),
        metric(node, "keelmq_damage_found_total"),
        metric(node, "keelmq_damage_repairs_total"),
        metric(node, "keelmq_rebuilt_sidecars_total"),
        wrong.get(),
        refused,
        millis);
  }

  /** Whether it is a voter, and all its data has been read since its start. */
  private static boolean isBack(Node node) {
    Optional<ReplicaStatus> status = ReplicaAccess.statusIfAnswered(node);
    if (status.isEmpty() || !status.get().getReady()) {
      return false;
    }
    ReplicaRole role = status.get().getRole();
    return (role == ReplicaRole.FOLLOWER || role == ReplicaRole.LEADER)
        && metric(node, "keelmq_scrub_passes_total") >= PASSES
        && metric(node, "keelmq_damage_waiting") == 0
        && metric(node, "keelmq_scrub_damage_total") == 0;
  }

  /**
   * @return whether the read reached the end
   */
  private static boolean read(Node node, String topic, AtomicLong wrong) {
    try (var replica = new ReplicaAccess(node)) {
      replica.read(topic, stored -> wrong.addAndGet(stored.intact() ? 0 : 1));
      return true;
    } catch (StatusRuntimeException | IllegalStateException | UncheckedIOException e) {
      return false;
    }
  }

  private static String peerId(Node node) {
    return ReplicaAccess.statusIfAnswered(node).map(ReplicaStatus::getPeerId).orElse("");
  }

  /** 0 if its ops page does not respond. */
  private static long metric(Node node, String name) {
    return (long) OpsProbe.ifAnswered(node, name).orElse(0);
  }
}
