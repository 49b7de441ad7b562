package io.keelmq.broker.replica.backup;

import io.keelmq.broker.archive.ArchiveException;
import io.keelmq.broker.archive.ArchiveException.Kind;
import io.keelmq.broker.archive.ArchiveObject;
import io.keelmq.broker.archive.ArchiveReader;
import io.keelmq.broker.archive.ObjectCheck;
import io.keelmq.broker.archive.ObjectIndex;
import io.keelmq.broker.archive.ObjectStore;
import io.keelmq.broker.memory.MemoryShare;
import io.keelmq.broker.replica.archive.LostMessages;
import io.keelmq.broker.replica.archive.ObjectFolder;
import io.keelmq.broker.replica.archive.Remains;
import io.keelmq.broker.replica.retention.LiveBodies.Body;
import io.keelmq.common.BackupManifest;
import io.keelmq.common.BackupObjects.Report;
import io.keelmq.server.Scheduler;
import io.keelmq.v1.log.ArchivedObject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;

/**
 * Finds out whether a store has every message that a backup needs. For one thread; used once.
 *
 * <p>The rows have the checksum of each object's footer, and brokers have compared that object with
 * their rows. So an object that fits its checksums has all its messages. Only for the others, a
 * second pass over the rows asks the {@link Remains} for each body. The memory is that of one
 * object's index, and of a fixed cache.
 */
final class BackupCheck {
  private static final int MAX_PROBLEMS = 100;
  private static final int MAX_RANGES = 10_000;
  private static final int CACHE_BYTES = 64 << 20;

  /** Opens the store, which the check closes. */
  interface Source {
    ObjectStore open() throws ArchiveException;
  }

  private final SavedArchive archive;
  private final boolean readsAll;
  private final LongConsumer progress;

  /** The first indexes of the objects that have passed. */
  private final Set<Long> sound = new HashSet<>();

  /** By first index. An object that is neither here nor sound could not be reached. */
  private final Map<Long, Remains> remains = new HashMap<>();

  private final Map<String, List<String>> namesByFolder = new HashMap<>();
  private final List<String> problems = new ArrayList<>();
  private Optional<String> storeFailure = Optional.empty();
  private long unreadBytes;

  /**
   * @param readsAll otherwise it reads only the size and the index of each sound object
   * @param progress gets the size of each object after its check
   */
  BackupCheck(SavedArchive archive, boolean readsAll, LongConsumer progress) {
    this.archive = archive;
    this.readsAll = readsAll;
    this.progress = progress;
  }

  /**
   * @param isRead the caller has compared every byte of the objects with its checksum
   */
  Report run(BackupManifest manifest, Source source, boolean isRead) throws IOException {
    var lost = new LostMessages(archive.state(), MAX_RANGES);
    if (!archive.needed().isEmpty()) {
      try (ObjectStore store = source.open();
          var reader = new ArchiveReader(store, Scheduler.SYSTEM, new MemoryShare(CACHE_BYTES))) {
        checkObjects(store, reader);
        collect(lost);
      } catch (ArchiveException e) {
        storeFailure = Optional.of(e.getMessage());
        collect(lost);
      }
    }
    return new Report(
        manifest, archive.needs(), isRead ? 0 : unreadBytes, storeFailure, problems, lost.loss());
  }

  /** Fails unless the store has this object, as far as it is read. */
  static void require(ObjectStore store, ArchivedObject listed, boolean readsAll)
      throws ArchiveException {
    ArchiveObject object = Remains.inStore(listed);
    long bytes = store.size(object.name());
    if (bytes != object.bytes()) {
      throw ArchiveException.damaged(
          object.name(), "it has %d bytes, expected %d".formatted(bytes, object.bytes()));
    }
    if (readsAll) {
      ObjectCheck.verify(store, object, (_, _) -> {});
    } else {
      ObjectIndex.fetch(store, object);
    }
  }

  private void checkObjects(ObjectStore store, ArchiveReader reader) throws ArchiveException {
    for (ArchivedObject object : archive.needed()) {
      try {
        require(store, object, readsAll);
        sound.add(object.getFromIndex());
        unreadBytes += readsAll ? 0 : object.getStoredBytes();
      } catch (ArchiveException e) {
        if (e.kind() == Kind.UNAVAILABLE) {
          throw e;
        }
        remains.put(
            object.getFromIndex(), Remains.of(store, reader, object, neighbours(store, object)));
        if (problems.size() < MAX_PROBLEMS) {
          problems.add(e.getMessage());
        }
      }
      progress.accept(object.getStoredBytes());
    }
    // A store that has lost every object still has its marker.
    if (sound.isEmpty() && namesByFolder.values().stream().allMatch(List::isEmpty)) {
      problems.clear();
      throw ArchiveException.unavailable(
          "it has nothing in the folder %s: it is not mounted, is another store, or the folder was deleted"
              .formatted(String.join(" and ", namesByFolder.keySet())));
    }
  }

  private List<String> neighbours(ObjectStore store, ArchivedObject object)
      throws ArchiveException {
    String folder = ObjectFolder.pathOf(object);
    if (!namesByFolder.containsKey(folder)) {
      namesByFolder.put(folder, Remains.neighbours(store, object));
    }
    return namesByFolder.get(folder);
  }

  private void collect(LostMessages lost) throws IOException {
    if (sound.size() < archive.needed().size()) {
      archive.visitNeeded((object, body) -> {
        if (!sound.contains(object.getFromIndex()) && !hasRemained(object, body)) {
          lost.add(body);
        }
      });
    }
  }

  /** A store that has failed is not asked again, because each call could wait for its limit. */
  private boolean hasRemained(ArchivedObject object, Body body) {
    try {
      return storeFailure.isEmpty()
          && remains.get(object.getFromIndex()).body(body.run()).isPresent();
    } catch (ArchiveException e) {
      storeFailure = Optional.of(e.getMessage());
      return false;
    }
  }
}
