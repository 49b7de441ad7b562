package io.keelmq.broker.replica.archive;

import io.keelmq.broker.archive.ArchiveException;
import io.keelmq.broker.archive.ArchiveObject;
import io.keelmq.broker.archive.ArchiveReader;
import io.keelmq.broker.archive.ObjectCheck;
import io.keelmq.broker.archive.ObjectStore;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.v1.log.ArchivedObject;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;

/**
 * What the store still has of an object that is damaged or missing: its sound chunks, and the other
 * objects that were written for the same entries. A rewritten object has the bodies that were live
 * at its rewrite, under the same addresses. For one thread; the methods block.
 */
public final class Remains {

  private final ArchiveReader reader;

  /** The object itself comes first. */
  private final List<ArchiveObject> versions = new ArrayList<>();

  private Remains(ArchiveReader reader) {
    this.reader = reader;
  }

  /**
   * @param names of objects in the store, such as the {@link #neighbours} of the object
   * @throws ArchiveException if the store does not answer
   */
  public static Remains of(
      ObjectStore store, ArchiveReader reader, ArchivedObject object, Collection<String> names)
      throws ArchiveException {
    var remains = new Remains(reader);
    remains.versions.add(ObjectList.inStore(object));
    for (String name : names) {
      if (!name.equals(object.getName())
          && ObjectFolder.fromIndexOf(name).equals(Optional.of(object.getFromIndex()))) {
        try {
          remains.versions.add(ObjectCheck.describe(store, name));
        } catch (ArchiveException e) {
          requireAnswer(e);
        }
      }
    }
    return remains;
  }

  /** The same object as the store and the reader know it. */
  public static ArchiveObject inStore(ArchivedObject object) {
    return ObjectList.inStore(object);
  }

  /** All names in the folder of an object. */
  public static List<String> neighbours(ObjectStore store, ArchivedObject object)
      throws ArchiveException {
    return ObjectFolder.namesIn(store, ObjectFolder.pathOf(object));
  }

  /**
   * The body of a row as the log stored it, if a version has it with the row's checksum.
   *
   * @throws ArchiveException if the store does not answer
   */
  public Optional<ByteBuffer> body(StoredRun run) throws ArchiveException {
    for (ArchiveObject version : versions) {
      try {
        ByteBuffer body =
            reader
                .read(version, run.address(), run.storedBytes(), ArchiveReader.Successors.NONE)
                .join();
        if (ArchivedLog.matches(run, body)) {
          return Optional.of(body);
        }
      } catch (CompletionException e) {
        requireAnswer(ArchiveException.of(e));
      }
    }
    return Optional.empty();
  }

  private static void requireAnswer(ArchiveException failure) throws ArchiveException {
    if (failure.kind() == ArchiveException.Kind.UNAVAILABLE) {
      throw failure;
    }
  }
}
