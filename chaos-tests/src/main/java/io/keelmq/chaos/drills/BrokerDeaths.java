package io.keelmq.chaos.drills;

import io.keelmq.chaos.faults.ArmedBroker;
import io.keelmq.chaos.faults.Faults;
import io.keelmq.chaos.kills.Outcome;
import io.keelmq.failpoint.Failpoint;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.Seed;
import io.keelmq.local.Waiting;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * A broker of a group under load loses its data, dies at a failpoint during its recovery, is
 * started again, and must become a voter again without help. The history of the run shows whether
 * any acknowledged message was lost. For one thread.
 */
final class BrokerDeaths {

  static final String SCENARIO = "broker";

  /** Failpoints while a snapshot is downloaded and installed; no other rig reaches these. */
  private static final Set<Failpoint> DOWNLOAD_AND_LOAD =
      EnumSet.range(Failpoint.DOWNLOAD_BEGUN, Failpoint.LOAD_ROWS_RESTORED);

  /** Failpoints while damaged data is quarantined. */
  private static final Set<Failpoint> SET_ASIDE =
      EnumSet.range(Failpoint.ASIDE_FOLDER_MADE, Failpoint.ASIDE_MOVED);

  /** Failpoints that other rigs also reach, repeated here where they matter most. */
  private static final Set<Failpoint> ON_THE_WAY =
      EnumSet.of(
          Failpoint.INCARNATION_GIVEN,
          Failpoint.INCARNATION_TAKEN,
          Failpoint.IDENTITY_PUBLISHED,
          Failpoint.ADOPT_ANNOUNCED,
          Failpoint.ADOPT_FILES_IN,
          Failpoint.SWAP_PREPARED,
          Failpoint.SWAP_OLD_ASIDE,
          Failpoint.SWAP_PUBLISHED);

  /**
   * Failpoints that are first reached when an empty folder is opened, and again during the
   * installation of the snapshot.
   */
  private static final Set<Failpoint> SECOND_TIME =
      EnumSet.range(Failpoint.INHERITED_WRITTEN, Failpoint.INHERITED_PUBLISHED);

  private static final Duration DEADLINE = Duration.ofMinutes(5);
  private static final Duration STOP = Duration.ofSeconds(20);
  private static final String VOTE = "raft-meta/vote";

  private BrokerDeaths() {}

  static Set<Failpoint> failpoints() {
    var all = EnumSet.copyOf(DOWNLOAD_AND_LOAD);
    all.addAll(SET_ASIDE);
    all.addAll(ON_THE_WAY);
    return all;
  }

  /** A cluster that takes snapshots and truncates the start of its log frequently. */
  static ClusterOptions cluster(Path dir, Seed seed) {
    return ClusterOptions.onFreePorts(dir, seed)
        .withBrokerSettings(Map.of("log.segment.bytes", "1MiB", "snapshot.bytes", "1MiB"));
  }

  /** Drops the beginning of every log, so that a new replica needs a snapshot. */
  static void awaitSnapshots(Faults faults) {
    faults.awaitMoreOks(800, DEADLINE);
    for (Node broker : faults.cluster().brokers()) {
      faults.dropLogUpTo(0, broker, DEADLINE);
    }
  }

  static Outcome run(Faults faults, Node node, Failpoint failpoint) {
    long began = System.nanoTime();
    LocalCluster cluster = faults.cluster();
    faults.count("dies at " + failpoint);
    faults.note(node.id() + " loses its data, and must die at " + failpoint);
    var problems = new ArrayList<String>();
    int hit = SECOND_TIME.contains(failpoint) ? 2 : 1;
    var armed = new ArmedBroker(cluster, node, failpoint, hit);
    // After a leader change there is briefly no leader, and then no replica may lose its data.
    cluster.awaitReady(cluster.brokers(), DEADLINE);
    faults.disturb();
    if (SET_ASIDE.contains(failpoint)) {
      cluster.stopNode(node, STOP);
      delete(cluster.dataDir(node).resolve(VOTE));
      cluster.startNode(node, armed.jvmOptions());
    } else {
      cluster.wipe(node, STOP, armed.jvmOptions());
    }
    boolean ended = Waiting.until(DEADLINE, () -> !armed.isRunning());
    boolean died = ended && armed.hasLoggedIt();
    if (ended) {
      faults.start(node);
    }
    faults.awaitVoter(node, DEADLINE);
    long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
    if (ended && !died) {
      problems.add("the broker did not end at the failpoint: " + cluster.tail(node, 10));
    }
    return new Outcome(SCENARIO, failpoint, hit, died, problems, millis);
  }

  private static void delete(Path file) {
    try {
      Files.delete(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
