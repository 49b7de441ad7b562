package io.keelmq.broker.replica.archive;

import io.keelmq.broker.Proposal;
import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.ReplicaControl.Refused;
import io.keelmq.broker.archive.ArchiveException;
import io.keelmq.broker.replica.archive.Troubles.Work;
import io.keelmq.broker.replica.retention.LiveBodies;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.raftlog.SegmentedLog;
import io.keelmq.server.Scheduler;
import io.keelmq.v1.ArchiveStatus;
import io.keelmq.v1.VerifyArchiveRequest;
import io.keelmq.v1.VerifyArchiveResponse;
import io.keelmq.v1.log.ArchivedObject;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The work of one replica on the archive. Each replica checks the objects that replace its
 * segments. The leader also uploads and deletes objects. A step blocks on the store and on
 * proposals, so it has a thread of its own, and nothing else waits for it.
 *
 * <p>Thread-safe. The fields that are neither final nor volatile are owned by the step.
 */
public final class Archiver {
  private static final Logger LOG = LoggerFactory.getLogger(Archiver.class);

  /** The pause after a failure doubles from one step to this many. */
  private static final int MAX_PAUSE_STEPS = 16;

  private static final int MAX_LISTED = 1_000;

  /** The replica. */
  public interface Host {
    /** Whether it leads, and is not closing. */
    boolean leads();

    /** Whether the work must not rest: a disk of the group is short of space, or it is closing. */
    boolean isUrgent();

    long logTimeMillis();

    /** Returns the outcome when it is known, instead of passing it to the proposal. */
    ProposalOutcome propose(Proposal proposal);
  }

  interface Task {
    void run() throws IOException;
  }

  private final Group group;
  private final Pace pace;
  private final ArchiveChecks checks;
  private final DueSegments segments;
  private final Uploads uploads;
  private final Sweep sweep;
  private final Cleanup cleanup;
  private final Map<Work, Integer> failures = new EnumMap<>(Work.class);
  private final Map<Work, Long> pausedUntil = new EnumMap<>(Work.class);

  private volatile DueSegments.Due due = DueSegments.Due.NOTHING;

  private long steps;
  private boolean hasMore;

  /**
   * @param messages must have an {@link ArchiveAccess}
   */
  public Archiver(
      Host host,
      ObjectFolder folder,
      ArchivedLog messages,
      SegmentedLog log,
      StateView state,
      LiveBodies bodies) {
    this.group =
        new Group(host, folder, messages.access.orElseThrow(), messages, log, state, bodies);
    Scheduler scheduler = group.access().scheduler;
    this.pace =
        new Pace(
            scheduler::nanoTime,
            scheduler::sleep,
            () -> log.stats().appendedBytes(),
            host::isUrgent);
    this.checks = new ArchiveChecks(group, pace);
    this.segments = new DueSegments(group);
    this.uploads = new Uploads(group, checks, pace);
    this.sweep = new Sweep(group);
    this.cleanup = new Cleanup(group, uploads, sweep);
  }

  /** No body in an earlier entry needs this replica's log. */
  public long checkedIndex() {
    return checks.checkedIndex();
  }

  /** Does the work that is due. Called about once a round, by one thread at a time. */
  public void run() {
    do {
      // A backlog can keep this loop running for days, and pauses must end meanwhile.
      steps++;
      hasMore = false;
      pace.beginStep();
      step();
    } while (hasMore && group.host().leads());
  }

  /** Empty if the broker has no archive and the group has no objects. */
  public static Optional<ArchiveStatus> status(ArchivedLog messages, Optional<Archiver> archiver) {
    ObjectList list = messages.list();
    if (archiver.isEmpty() && list.objects().isEmpty()) {
      return Optional.empty();
    }
    ArchiveStatus.Builder status = list.totals().toBuilder();
    archiver.ifPresentOrElse(
        its -> its.report(list, status), () -> status.setLastError(ArchivedLog.NO_URL));
    return Optional.of(status.build());
  }

  /** Blocks on the store. Any thread may call it. */
  public VerifyArchiveResponse verify(VerifyArchiveRequest request) throws Refused {
    ObjectList list = group.list();
    var response = VerifyArchiveResponse.newBuilder();
    for (ArchivedObject object : list.from(request.getFromIndex())) {
      if (response.getObjectsCount() == (request.getListOnly() ? MAX_LISTED : 1)) {
        return response.setNextIndex(object.getFromIndex()).build();
      }
      response
          .addObjectsBuilder()
          .setName(object.getName())
          .setFromIndex(object.getFromIndex())
          .setToIndex(object.getToIndex())
          .setStoredBytes(object.getStoredBytes())
          .setBodyBytes(object.getBodyBytes())
          .setInherited(!group.folder().owns(object))
          .setProblem(request.getListOnly() ? "" : verify(object).orElse(""));
    }
    return response.build();
  }

  private Optional<String> verify(ArchivedObject object) throws Refused {
    try {
      Optional<String> problem =
          checks.problemOf(object, bytes -> {}).filter(any -> group.list().has(object));
      group.troubles().checked(object, problem);
      return problem;
    } catch (IOException | LiveBodies.NotCounted e) {
      throw new Refused(Refused.Reason.PRECONDITION, e.getMessage() + ": try again later");
    }
  }

  private void report(ObjectList list, ArchiveStatus.Builder status) {
    DueSegments.Due now = due;
    status
        .setUrl(group.access().options.url())
        .setInheritedObjects(list.objectsOutside(group.folder()))
        .setLagBytes(now.bytes())
        .setLagMillis(now.lagMillis());
    group.troubles().report(status);
  }

  private void step() {
    attempt(Work.CHECK, checks::run);
    if (group.troubles().hasFailed(Work.READ)) {
      // The reader that failed may be gone, and the report must end with the outage.
      attempt(Work.READ, () -> group.store().list(group.folder().path(), "z"));
    }
    if (!group.state().allows(Feature.ARCHIVE)) {
      return;
    }
    Optional<Duration> after = group.access().options.after();
    after.ifPresent(this::findDue);
    if (!group.host().leads()) {
      cleanup.forget();
      group.troubles().succeeded(Work.UPLOAD);
      group.troubles().succeeded(Work.CLEANUP);
      return;
    }
    after.ifPresent(age -> attempt(Work.UPLOAD, () -> upload(age)));
    attempt(
        Work.CLEANUP,
        () -> {
          hasMore |= cleanup.step();
          sweep.runIfRequested();
        });
  }

  private void findDue(Duration after) {
    try {
      due = segments.find(group.list(), after);
    } catch (LiveBodies.NotCounted e) {
      due = DueSegments.Due.NOTHING;
    }
  }

  private void upload(Duration after) throws IOException {
    // After a failure, a store that is still down costs one request, not a written object.
    sweep.runIfRequested();
    hasMore |= uploads.next(group.list(), due, after);
  }

  private void attempt(Work work, Task task) {
    if (steps < pausedUntil.getOrDefault(work, 0L)) {
      return;
    }
    try {
      task.run();
      failures.remove(work);
      group.troubles().succeeded(work);
    } catch (LiveBodies.NotCounted e) {
      // This repeats until all rows are counted, so the sweep is left to the next cycle.
      LOG.debug("work on the archive waits: {}", e.getMessage());
    } catch (Group.Abandoned e) {
      LOG.debug("work on the archive has ended early: {}", e.getMessage());
      sweep.request();
    } catch (IOException e) {
      int pause = failures.merge(work, 1, (last, one) -> Math.min(MAX_PAUSE_STEPS, 2 * last));
      pausedUntil.put(work, steps + pause);
      sweep.request();
      group.troubles().failed(work, e instanceof ArchiveException ? e.getMessage() : e.toString());
    }
  }
}
