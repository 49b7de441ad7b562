package io.keelmq.broker.replica;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.core.ElectionPriority;
import com.alipay.sofa.jraft.entity.PeerId;
import io.keelmq.broker.Leadership;
import io.keelmq.broker.ReplicaControl.DiskTrouble;
import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.memory.MemoryUse;
import io.keelmq.broker.replica.datadir.BrokerGroupDisks;
import io.keelmq.broker.replica.datadir.LogScrub;
import io.keelmq.broker.replica.datadir.RecentForces;
import io.keelmq.broker.replica.datadir.ReserveFile;
import io.keelmq.broker.replica.datadir.StorageHealth;
import io.keelmq.broker.replica.datadir.StorageLimits;
import io.keelmq.broker.replica.datadir.VoteStorage;
import io.keelmq.broker.replica.jraft.TailDoubt;
import io.keelmq.broker.replica.membership.Roster;
import io.keelmq.broker.replica.membership.TransferTargets;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors the disk of a replica that takes part in its group, and reports to Raft. The {@link
 * Pulse} calls it, because the replica's timer sometimes waits for the log, and the disk must be
 * checked just then. What may wait for the disk or for Raft runs on a thread of its own.
 */
final class StorageWatch {

  private static final Logger LOG = LoggerFactory.getLogger(StorageWatch.class);

  private static final int BEATS_PER_POLL = 4;

  /** For a disk that this replica does not write to. */
  private static final int BEATS_OF_MEASUREMENT = 20;

  private static final int SPARE_SHARE = 8;

  /**
   * @param appendedBytes the log's count just before the disk had this much free space
   */
  private record Measurement(long appendedBytes, long freeBytes) {}

  private final RaftReplicaOptions options;
  private final ReplicaFolder folder;
  private final PeerId self;
  private final Supplier<Node> node;
  private final Supplier<Leadership> leadership;
  private final ReserveFile reserve;
  private final LogScrub scrub;
  private final StorageHealth health;
  private final RecentForces forces = new RecentForces();
  private final BrokerGroupDisks disks;
  private final TransferTargets successors;
  private final ExecutorService thread;

  /** For {@link Pulse}, which knows it by its identity. */
  private final Runnable beat = this::beat;

  /** Null until it is found. */
  private volatile SharedDisk disk;

  private volatile Measurement measured = new Measurement(0, 0);

  /** The one that {@link #health} has. */
  private volatile Measurement evaluated = measured;

  private volatile long diskBytes;
  private volatile boolean measuring;

  /** Used by the pulse. */
  private long beats;

  private long measuredAtBytes;

  /**
   * @param node throws {@link IllegalStateException} while there is no node
   * @param onDamage receives damage that the scrub finds
   */
  StorageWatch(
      RaftReplicaOptions options,
      ReplicaFolder folder,
      Supplier<Node> node,
      BrokerGroupView group,
      Consumer<Throwable> onDamage) {
    this.options = options;
    this.folder = folder;
    this.self = folder.identity().orElseThrow().peerId();
    this.node = node;
    this.leadership = group.leadership::current;
    this.successors = group.successors;
    Roster roster = group.roster;
    this.reserve = new ReserveFile(options.dataFolder());
    // In a group of one no other replica can lead instead.
    StorageLimits limits =
        roster.voters().size() > 1
            ? options.storage()
            : options.storage().withStandAfter(Duration.ZERO);
    this.health = new StorageHealth(limits, options.nanos(), new OfNode());
    this.disks =
        new BrokerGroupDisks(
            health,
            () ->
                roster.voters().stream()
                    .map(Member::node)
                    .filter(name -> !name.equals(options.node()))
                    .toList(),
            options.nanos());
    this.scrub =
        new LogScrub(
            options.scrub(),
            folder.log(),
            options.dataFolder().resolve(ReplicaFolder.LOG_FOLDER),
            folder.store(),
            options.name(),
            () -> roster.voters().size() > 1,
            onDamage,
            options.scheduler());
    this.thread = options.scheduler().pool("storage-watch-" + options.name(), 1, Integer.MAX_VALUE);
  }

  void start() {
    reserve.make();
    measure();
    poll();
    options.pulse().add(beat);
    scrub.start();
  }

  void stop() {
    options.pulse().remove(beat);
    if (disk != null) {
      disk.leave(folder.log());
    }
    thread.shutdownNow();
    scrub.stop();
  }

  VoteStorage votes(Path metaFolder, TailDoubt doubt) {
    return new VoteStorage(
        metaFolder, reserve, self, () -> health.mayTakeOver() && doubt.isSettled());
  }

  LogScrub scrub() {
    return scrub;
  }

  StorageHealth health() {
    return health;
  }

  /** See {@link RecentForces#usual}. */
  Duration syncTime() {
    return forces.usual();
  }

  /** Another replica of the group has reported a problem with its disk. */
  void heard(String replica, DiskTrouble trouble) {
    switch (trouble) {
      case LOW -> disks.isLow(replica);
      case NOT_STANDING -> successors.doesNotStand(replica, false);
      case ON_PROBATION -> successors.doesNotStand(replica, true);
    }
  }

  /** The disk problems that the leader has to know. */
  Set<DiskTrouble> troubles() {
    var troubles = EnumSet.noneOf(DiskTrouble.class);
    if (health.isLow()) {
      troubles.add(DiskTrouble.LOW);
    }
    if (!health.mayTakeOver()) {
      troubles.add(DiskTrouble.NOT_STANDING);
    } else if (!health.mayStand()) {
      troubles.add(DiskTrouble.ON_PROBATION);
    }
    return troubles;
  }

  /** Whether a disk has so little free space that the oldest messages must be deleted. */
  boolean isLowOnSpace() {
    return options.retention().trimsForWantOfDisk() && isAnyShort();
  }

  /** Whether this disk is below the limit for trims, or any disk below the one for sends. */
  boolean isAnyShort() {
    return isMissingBytes() || disks.isAnyLow();
  }

  /** Whether this replica's disk has so little free space. */
  boolean isMissingBytes() {
    return missingBytes(health.freeBytes()) > 0;
  }

  /**
   * This replica's part of the bytes missing to the required free space, read from the disk now; 0
   * if none are missing.
   */
  long missingBytes() {
    try {
      return disk().partOf(missingBytes(disk().freeBytes()), folder.log());
    } catch (IOException e) {
      LOG.debug("the disk could not be checked, using the last result", e);
      return missingBytes(health.freeBytes());
    }
  }

  private long missingBytes(long freeBytes) {
    return Math.max(0, options.retention().trimBelow(diskBytes) - freeBytes);
  }

  /** Whether to take a snapshot, to free log files that only the last snapshot still uses. */
  boolean wantsSnapshot() {
    return isLowOnSpace() || health.isLow();
  }

  /**
   * While message bodies are refused: how many bytes may still be written at a time to free disk
   * space. It is a fraction of the free space, so that some always remains, and at most that
   * fraction of the low-disk limit, for replicas with less free space than this one.
   */
  OptionalLong spareBytes() {
    return refusal().isEmpty()
        ? OptionalLong.empty()
        : OptionalLong.of(Math.min(health.freeBytes(), health.lowBelow()) / spareShare());
  }

  private int spareShare() {
    SharedDisk shared = disk;
    // All replicas on the disk together use half of that space at most.
    return Math.max(SPARE_SHARE, 2 * (shared == null ? 1 : shared.replicas()));
  }

  /** See {@link BrokerGroupDisks#refusal}. A burst can fill the disk between two measurements. */
  Optional<String> refusal() {
    long appendedSince = folder.log().stats().appendedBytes() - evaluated.appendedBytes();
    return disks.refusal(appendedSince + options.memory().share(MemoryUse.PROPOSALS).usedBytes());
  }

  private void beat() {
    beats++;
    if (beats % BEATS_PER_POLL != 0) {
      return;
    }
    poll();
    long written = folder.log().stats().appendedBytes();
    boolean changing = written != measuredAtBytes || health.isLow();
    if (!measuring && (changing || beats % BEATS_OF_MEASUREMENT == 0)) {
      measuredAtBytes = written;
      measuring = true;
      thread.execute(this::measure);
    }
  }

  private void poll() {
    if (diskBytes == 0) {
      // The disk was not measured yet. A free space of 0 bytes would refuse all sends.
      return;
    }
    forces.poll(folder.log().stats().forces(), folder.log().stats().forceNanos());
    Leadership now = leadership.get();
    Measurement last = measured;
    health.evaluate(
        new StorageHealth.Sample(
            now.isLeader(),
            now.isLeader() || now.leaderAddress().isPresent(),
            folder.log().stats().runningForceNanos(),
            last.freeBytes(),
            diskBytes));
    evaluated = last;
  }

  private void measure() {
    try {
      diskBytes = disk().totalBytes();
      measured = new Measurement(folder.log().stats().appendedBytes(), disk().freeBytes());
    } catch (IOException | RuntimeException e) {
      // The root of a thread: the next measurement may succeed.
      LOG.warn("the disk could not be checked", e);
    } finally {
      measuring = false;
    }
  }

  private SharedDisk disk() throws IOException {
    if (disk == null) {
      disk = SharedDisk.of(options.dataFolder());
      disk.join(folder.log());
    }
    return disk;
  }

  private final class OfNode implements StorageHealth.Remedies {

    /** Raft may hold the lock that this needs. */
    @Override
    public void transferLeadership() {
      thread.execute(() ->
          LOG.warn(
              "asked another replica to take over, status={}", successors.transferLeadership()));
    }

    /**
     * JRaft reads the priority from the node's own id, not from a copy of it. The priority does not
     * affect whether two ids are equal.
     */
    @Override
    public void stand(boolean may) {
      int priority = may ? ElectionPriority.Disabled : ElectionPriority.NotElected;
      try {
        PeerId live = node.get().getNodeId().getPeerId();
        if (live.getPriority() != priority) {
          live.setPriority(priority);
        }
      } catch (IllegalStateException e) {
        LOG.debug("Raft is not running yet, the next check sets the priority", e);
      }
    }
  }
}
