package io.keelmq.broker.replica.archive;

import io.keelmq.broker.archive.ArchiveException;
import io.keelmq.broker.archive.ObjectCheck;
import io.keelmq.broker.archive.ObjectIndex;
import io.keelmq.broker.archive.ObjectStore;
import io.keelmq.broker.replica.retention.LiveBodies;
import io.keelmq.v1.log.ArchivedObject;
import java.io.IOException;
import java.util.Optional;
import java.util.function.IntConsumer;

/**
 * Compares objects with the rows that refer to their entries. Thread-safe. The methods block, and
 * throw an {@link IOException} if the store does not answer.
 */
public record ObjectComparison(ObjectStore store, LiveBodies bodies) {

  /**
   * Reads a whole object.
   *
   * @param progress gets the size of each body that it has checked
   * @return the problem; empty if the object is sound, and has the body of each row in its range
   */
  public Optional<String> byAllBytes(ArchivedObject object, IntConsumer progress)
      throws IOException {
    return problemIn(() -> {
      ObjectIndex index =
          ObjectCheck.verify(
              store, ObjectList.inStore(object), (_, body) -> progress.accept(body.remaining()));
      requireCovered(object, index, object.getFromIndex(), progress);
    });
  }

  /**
   * Like {@link #byAllBytes}, but it reads only the end of the object, which has its index.
   *
   * @param fromIndex the first entry whose rows count. It may be before the object, where no row
   *     must be left
   */
  public Optional<String> byIndex(ArchivedObject object, long fromIndex, IntConsumer progress)
      throws IOException {
    return problemIn(() ->
        requireCovered(
            object, ObjectIndex.fetch(store, ObjectList.inStore(object)), fromIndex, progress));
  }

  private void requireCovered(
      ArchivedObject object, ObjectIndex index, long fromIndex, IntConsumer progress)
      throws IOException {
    bodies.visit(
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
