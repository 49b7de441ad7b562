package io.keelmq.broker.replica.archive;

import io.keelmq.broker.archive.ArchiveException;
import io.keelmq.broker.archive.ObjectCheck;
import io.keelmq.broker.archive.ObjectIndex;
import io.keelmq.failpoint.Failpoint;
import io.keelmq.v1.log.ArchivedObject;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.IntConsumer;

/**
 * Compares objects with this replica's own rows, and decides up to where it may delete its
 * segments. Owned by the archiver's thread, but any thread may call {@link #problemOf} and {@link
 * #checkedIndex}.
 */
final class ArchiveChecks {
  /** An operator may have restored a damaged object. */
  private static final Duration RECHECK = Duration.ofMinutes(10);

  private final Group group;
  private final Pace pace;

  private volatile long checkedIndex;
  private long checkedVersion;
  private long recheckedMillis;

  ArchiveChecks(Group group, Pace pace) {
    this.group = group;
    this.pace = pace;
  }

  /** No body in an earlier entry needs this replica's log. */
  long checkedIndex() {
    return checkedIndex;
  }

  /** Checks the objects that readers have failed on, and those that replace local segments. */
  void run() throws IOException {
    ObjectList list = group.list();
    Troubles troubles = group.troubles();
    troubles.keepOnly(list);
    for (ArchivedObject object : troubles.suspects()) {
      troubles.checked(object, problemOf(object, pace::passed));
    }
    if (group.isOlder(recheckedMillis, RECHECK)) {
      recheckedMillis = group.host().logTimeMillis();
      for (ArchivedObject object : troubles.damaged()) {
        troubles.checked(object, problemOf(object, pace::passed));
      }
    }

    if (checkedVersion != list.version()) {
      checkReplacements(list);
      checkedVersion = list.version();
    }
    checkedIndex = Math.max(checkedIndex, Math.min(group.log().physicalFirst(), list.endIndex()));
    for (ArchivedObject object : list.from(checkedIndex)) {
      if (troubles.damaged().contains(object) || group.log().last() < object.getToIndex()) {
        return;
      }
      // The leader has read every byte, so the index is enough.
      Optional<String> problem = problemIn(() -> requireCovered(object, checkedIndex));
      if (problem.isPresent()) {
        troubles.checked(object, problem);
        return;
      }
      Failpoint.ARCHIVE_CHECKED.hit();
      checkedIndex = object.getToIndex();
    }
  }

  /**
   * Reads a whole object.
   *
   * @param progress gets the size of each body that it has checked
   * @return empty if it is sound, and has the body of each row in its range
   * @throws IOException if the store does not answer
   */
  Optional<String> problemOf(ArchivedObject object, IntConsumer progress) throws IOException {
    return problemIn(() -> {
      ObjectIndex index =
          ObjectCheck.verify(
              group.store(),
              ObjectList.inStore(object),
              (address, body) -> progress.accept(body.remaining()));
      requireCovered(object, index, object.getFromIndex(), progress);
    });
  }

  /** A leader with another store is found while the replaced objects still exist. */
  private void checkReplacements(ObjectList list) throws IOException {
    for (ArchivedObject object : list.objects()) {
      if (object.getToIndex() <= checkedIndex
          && ObjectFolder.versionOf(object.getName()).orElse(0L) >= checkedVersion) {
        problemIn(() -> requireCovered(object, object.getFromIndex()))
            .ifPresent(problem -> group.troubles().checked(object, Optional.of(problem)));
      }
    }
  }

  /**
   * @param fromIndex may be before the object, where no row must be left
   */
  private void requireCovered(ArchivedObject object, long fromIndex) throws IOException {
    requireCovered(
        object,
        ObjectIndex.fetch(group.store(), ObjectList.inStore(object)),
        fromIndex,
        pace::passed);
  }

  private void requireCovered(
      ArchivedObject object, ObjectIndex index, long fromIndex, IntConsumer progress)
      throws IOException {
    group
        .bodies()
        .visit(
            fromIndex,
            object.getToIndex(),
            body -> {
              if (!index.contains(body.run().address(), body.run().storedBytes())) {
                throw ArchiveException.damaged(object.getName(), "it lacks " + body);
              }
              progress.accept(body.run().storedBytes());
            });
  }

  private static Optional<String> problemIn(Archiver.Task check) throws IOException {
    try {
      check.run();
      return Optional.empty();
    } catch (ArchiveException e) {
      if (e.kind() == ArchiveException.Kind.UNAVAILABLE) {
        throw e;
      }
      return Optional.of(e.getMessage());
    }
  }
}
