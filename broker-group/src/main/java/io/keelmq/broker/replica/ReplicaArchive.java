package io.keelmq.broker.replica;

import io.keelmq.broker.Proposal;
import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.ReplicaControl;
import io.keelmq.broker.ReplicaControl.Refused;
import io.keelmq.broker.replica.archive.Archiver;
import io.keelmq.broker.replica.archive.ObjectFolder;
import io.keelmq.broker.replica.membership.LeadershipView;
import io.keelmq.broker.replica.retention.LiveBodies;
import io.keelmq.v1.ArchiveStatus;
import io.keelmq.v1.VerifyArchiveRequest;
import io.keelmq.v1.VerifyArchiveResponse;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** The {@link Archiver} of a running replica, with its threads. Thread-safe. */
final class ReplicaArchive implements Archiver.Host {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaArchive.class);

  private static final int MAX_WAITING_VERIFICATIONS = 4;

  /** A call to the store may take longer. Its thread then changes nothing more. */
  private static final long STOP_MILLIS = 500;

  private final ReplicaParts parts;
  private final LeadershipView leadership;
  private final StorageWatch disk;
  private final Consumer<Proposal> proposer;

  /** Empty without {@code archive.url}. */
  private final Optional<Archiver> archiver;

  private final ExecutorService thread;
  private final ExecutorService verifications;
  private final AtomicBoolean busy = new AtomicBoolean();

  private volatile boolean stopped;

  ReplicaArchive(
      RaftReplicaOptions options,
      ReplicaFolder folder,
      ReplicaParts parts,
      LeadershipView leadership,
      StorageWatch disk,
      LiveBodies bodies,
      Consumer<Proposal> proposer) {
    this.parts = parts;
    this.leadership = leadership;
    this.disk = disk;
    this.proposer = proposer;
    ReplicaControl.Plan plan = folder.identity().orElseThrow().plan();
    this.archiver =
        options
            .archive()
            .map(access ->
                new Archiver(
                    this,
                    new ObjectFolder(plan.clusterId(), plan.brokerGroup()),
                    parts.archived(),
                    folder.log(),
                    parts.view(),
                    bodies));
    this.thread = options.scheduler().pool("archive-" + options.name(), 1, 1);
    this.verifications =
        options.scheduler().pool("archive-verify-" + options.name(), 1, MAX_WAITING_VERIFICATIONS);
  }

  @Override
  public boolean leads() {
    return !stopped && leadership.current().isLeader();
  }

  @Override
  public boolean isUrgent() {
    return stopped || disk.isAnyShort();
  }

  @Override
  public long logTimeMillis() {
    return parts.clock().now();
  }

  @Override
  public ProposalOutcome propose(Proposal proposal) {
    var outcome = new CompletableFuture<ProposalOutcome>();
    proposer.accept(
        new Proposal(proposal.origin(), proposal.command(), proposal.records(), outcome::complete));
    return outcome.join();
  }

  /** See {@link Archiver#checkedIndex}. A replica that cannot read the archive keeps its log. */
  long checkedIndex() {
    return archiver.map(Archiver::checkedIndex).orElse(0L);
  }

  /** Called once a round by the timer. */
  void check() {
    if (archiver.isEmpty() || !busy.compareAndSet(false, true)) {
      return;
    }
    try {
      thread.execute(this::run);
    } catch (RejectedExecutionException e) {
      LOG.debug("the replica is closing, nothing is archived", e);
    }
  }

  Optional<ArchiveStatus> status() {
    return Archiver.status(parts.archived(), archiver);
  }

  CompletableFuture<VerifyArchiveResponse> verify(VerifyArchiveRequest request) {
    var result = new CompletableFuture<VerifyArchiveResponse>();
    try {
      verifications.execute(() -> {
        try {
          result.complete(
              archiver
                  .orElseThrow(() -> refused("this broker has no archive.url"))
                  .verify(request));
        } catch (Refused | RuntimeException e) {
          result.completeExceptionally(e);
        }
      });
    } catch (RejectedExecutionException e) {
      result.completeExceptionally(refused("too many verifications wait: try again later"));
    }
    return result;
  }

  /** Interrupts no thread, because that would close the file of the log that it reads. */
  void stop() throws InterruptedException {
    stopped = true;
    verifications.shutdown();
    thread.shutdown();
    if (!thread.awaitTermination(STOP_MILLIS, TimeUnit.MILLISECONDS)) {
      LOG.debug("the replica closes during a call to the archive");
    }
  }

  private void run() {
    try {
      archiver.orElseThrow().run();
    } catch (RuntimeException e) {
      // A store or log that fails has already notified its owner.
      LOG.atLevel(stopped ? Level.DEBUG : Level.WARN).log("nothing was archived: {}", e.toString());
    } finally {
      busy.set(false);
    }
  }

  private static Refused refused(String why) {
    return new Refused(Refused.Reason.PRECONDITION, why);
  }
}
