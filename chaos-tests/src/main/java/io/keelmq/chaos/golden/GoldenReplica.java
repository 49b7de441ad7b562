package io.keelmq.chaos.golden;

import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.ReplicaControl.Plan;
import io.keelmq.broker.ReplicaControl.Refused;
import io.keelmq.broker.archive.ArchiveOptions;
import io.keelmq.broker.archive.FileStore;
import io.keelmq.broker.memory.MemoryShare;
import io.keelmq.broker.replica.RaftReplicaOptions;
import io.keelmq.broker.replica.archive.ArchiveAccess;
import io.keelmq.broker.replica.datadir.UnusableFolderException;
import io.keelmq.chaos.kills.LoneReplica;
import io.keelmq.common.HostPort;
import io.keelmq.local.PortPlan;
import io.keelmq.local.Seed;
import io.keelmq.raftlog.SegmentedLogOptions;
import io.keelmq.server.Scheduler;
import io.keelmq.server.SystemScheduler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;

/**
 * The only replica of a golden folder, in this process: a group with one member, so that it needs
 * no other process. Owned by one thread.
 */
final class GoldenReplica extends LoneReplica {

  /** Stored in the folder; no process listens on it. */
  private static final String ADVERTISED = "127.0.0.1:10911";

  private static final Plan PLAN =
      new Plan(
          "golden", "g0", List.of(new Member("n1", ADVERTISED, 1_000_000_001, "127.0.0.1:8081")));

  /** Small, so that a folder of several kilobytes has sealed segments. */
  private static final long SEGMENT_BYTES = 64 << 10;

  private final AtomicReference<Throwable> fatal;

  private GoldenReplica(RaftReplicaOptions options, AtomicReference<Throwable> fatal)
      throws IOException, UnusableFolderException {
    super(options);
    this.fatal = fatal;
  }

  /**
   * Opens the folder, and waits until its replica leads.
   *
   * @param wall the clock to use: with the current time, everything in an old folder would be due
   * @param change of the replica's options
   */
  static GoldenReplica open(
      Path folder, InstantSource wall, UnaryOperator<RaftReplicaOptions> change)
      throws IOException, UnusableFolderException, Refused {
    var fatal = new AtomicReference<Throwable>();
    int port = new PortPlan.Free(Seed.fresh().random()).place(1, 1).get(1).raftPort();
    var options =
        RaftReplicaOptions.of(
                "n1",
                "g0",
                folder,
                new HostPort("127.0.0.1", port),
                new SystemScheduler(wall),
                cause -> fatal.compareAndSet(null, cause))
            .withRaftAdvertised(ADVERTISED)
            .withLog(SEGMENT_BYTES, SegmentedLogOptions.Sync.FSYNC);
    var opened = new GoldenReplica(change.apply(options), fatal);
    if (!opened.replica().status().started()) {
      opened.initialize(PLAN);
    }
    try {
      opened.lead();
    } catch (IllegalStateException e) {
      opened.close();
      opened.requireSound();
      throw e;
    }
    return opened;
  }

  /**
   * The archive of a golden folder, which is in that folder. The caller closes it.
   *
   * @param after empty if no further message may move there
   */
  static ArchiveAccess archiveIn(Path folder, Optional<Duration> after) throws IOException {
    Path bucket = Files.createDirectories(folder.resolve("bucket"));
    var options =
        new ArchiveOptions(
            "file://" + bucket, after, Duration.ofDays(1), () -> new FileStore(bucket));
    return new ArchiveAccess(options, Scheduler.SYSTEM, new MemoryShare(1 << 20));
  }

  /** Fails if the replica has left its group meanwhile. */
  void requireSound() {
    if (fatal.get() != null) {
      throw new IllegalStateException("the replica left its group", fatal.get());
    }
  }
}
