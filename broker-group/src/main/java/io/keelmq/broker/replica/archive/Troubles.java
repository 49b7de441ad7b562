package io.keelmq.broker.replica.archive;

import io.keelmq.broker.archive.ArchiveException;
import io.keelmq.v1.ArchiveStatus;
import io.keelmq.v1.log.ArchivedObject;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What is wrong with the archive, as far as one replica knows. Thread-safe. */
final class Troubles {
  private static final Logger LOG = LoggerFactory.getLogger(Troubles.class);

  /** Of each kind of object. Further ones are found again when there is space. */
  static final int MAX_OBJECTS = 100;

  /** A use of the store. Each can fail while the others work. */
  enum Work {
    CHECK,
    UPLOAD,
    CLEANUP,
    READ
  }

  private final Map<Work, String> errors = new EnumMap<>(Work.class);
  private final Map<ArchivedObject, String> failedReads = new LinkedHashMap<>();
  private final Set<ArchivedObject> suspects = new LinkedHashSet<>();
  private final Map<ArchivedObject, String> damaged = new LinkedHashMap<>();

  synchronized void failed(Work work, String why) {
    if (errors.put(work, why) == null) {
      LOG.warn("a use of the archive failed, and is repeated, work={}: {}", work, why);
    }
  }

  synchronized void succeeded(Work work) {
    if (errors.remove(work) != null) {
      LOG.info("the archive works again, work={}", work);
    }
  }

  /** A reader may have an outdated address, so only a check can call the object damaged. */
  synchronized void readFailed(ArchivedObject object, ArchiveException failure) {
    failedReads.put(object, failure.getMessage());
    if (failedReads.size() > MAX_OBJECTS) {
      failedReads.remove(failedReads.keySet().iterator().next());
    }
    if (failure.kind() == ArchiveException.Kind.UNAVAILABLE) {
      failed(Work.READ, failure.getMessage());
    } else if (!damaged.containsKey(object) && suspects.size() + damaged.size() < MAX_OBJECTS) {
      suspects.add(object);
    }
  }

  synchronized void wasRead(ArchivedObject object) {
    failedReads.remove(object);
  }

  synchronized Optional<String> readFailure(ArchivedObject object) {
    return Optional.ofNullable(failedReads.get(object));
  }

  synchronized boolean hasFailed(Work work) {
    return errors.containsKey(work);
  }

  synchronized List<ArchivedObject> suspects() {
    return List.copyOf(suspects);
  }

  /**
   * @param problem empty if the object is sound
   */
  synchronized void checked(ArchivedObject object, Optional<String> problem) {
    suspects.remove(object);
    if (problem.isEmpty()) {
      damaged.remove(object);
      failedReads.remove(object);
    } else if (damaged.size() < MAX_OBJECTS && damaged.put(object, problem.get()) == null) {
      LOG.error("{}. Its messages cannot be read: restore it, or purge them", problem.get());
    }
  }

  synchronized List<ArchivedObject> damaged() {
    return List.copyOf(damaged.keySet());
  }

  /** Whether a check has found it damaged, or so many others that it gets no check. */
  synchronized boolean mayBeDamaged(ArchivedObject object) {
    return damaged.containsKey(object) || damaged.size() == MAX_OBJECTS;
  }

  /** Forgets the objects that are retired. */
  synchronized void keepOnly(ObjectList list) {
    for (var objects : List.of(failedReads.keySet(), suspects, damaged.keySet())) {
      objects.removeIf(object -> !list.has(object));
    }
  }

  synchronized void report(ArchiveStatus.Builder status) {
    status.setLastError(errors.values().stream().findFirst().orElse(""));
    damaged.forEach(
        (object, why) -> status.addDamagedBuilder().setName(object.getName()).setProblem(why));
  }
}
