package io.keelmq.broker.replica.archive;

import io.keelmq.broker.archive.ArchiveException;
import io.keelmq.broker.archive.ObjectStore;
import io.keelmq.v1.ArchiveStatus;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proves that the store which a replica reaches is the group's own.
 *
 * <p>A wrong store can look like a sound and empty one. The mount point of a share that is not
 * mounted is an empty folder. A leader would write the only copy of messages to its own disk there,
 * and would call all earlier objects missing.
 *
 * <p>So the group's folder has a marker, an object with a random number in its name. The leader
 * writes it before the first object, and records the number in the log when a majority has found
 * it. A store without that marker is unavailable. A marker that a leader has left below a mount
 * point is never recorded, and so proves nothing later.
 *
 * <p>Below the feature level of the marker, every store counts as the right one. Thread-safe.
 */
public final class StoreMarker {

  private static final Logger LOG = LoggerFactory.getLogger(StoreMarker.class);

  private static final byte[] CONTENT =
      "This is the archive of a broker group. Brokers do not use it without this file.\n"
          .getBytes(StandardCharsets.UTF_8);

  /** Leaders that were interrupted can have left several. */
  private static final int MAX_REPORTED = 16;

  /** A step takes about a second, and the other replicas look for the marker in each. */
  private static final int PATIENT_STEPS = 20;

  private final Group group;
  private volatile List<Long> found = List.of();

  /** Owned by the archiver's thread. */
  private int unsettledSteps;

  StoreMarker(Group group) {
    this.group = group;
  }

  /** Whether the store has any marker in this folder. */
  public static boolean isIn(ObjectStore store, ObjectFolder folder) throws ArchiveException {
    return !markersIn(store, folder).isEmpty();
  }

  /** The markers that the last look has found. */
  List<Long> found() {
    return found;
  }

  /** Whether the store may get objects, provided that {@link #require} accepts it. */
  boolean isSettled() {
    return !group.provesStore() || group.storeRecord().getMarker() != 0;
  }

  /** Looks at the store, and throws unless it is the right one as far as the group knows. */
  void require() throws ArchiveException {
    if (!group.provesStore()) {
      return;
    }
    long recorded = group.storeRecord().getMarker();
    Optional<String> lack = recorded == 0 ? lackBeforeRecord() : lackOf(recorded);
    if (lack.isPresent()) {
      throw ArchiveException.unavailable(
          "%s lacks %s, so it may not be the store of this group: mount the share, or correct archive.url"
              .formatted(group.access().options.url(), lack.get()));
    }
  }

  /** A step of the leader toward a recorded marker. */
  void settle() throws ArchiveException {
    if (isSettled()) {
      return;
    }
    require();
    if (found.isEmpty()) {
      write();
    }
    var own = ArchiveStatus.newBuilder().addAllMarkers(found).build();
    for (long marker : own.getMarkersList()) {
      if (group
              .others()
              .reachedByMajority(own, status -> status.getMarkersList().contains(marker) ? 1 : 0)
          == 1) {
        group.changeStore(store -> store.getMarker() == 0 ? store.setMarker(marker) : store);
        LOG.info(
            "a majority has found the marker of the archive, object={}",
            group.folder().markerName(marker));
        return;
      }
    }
    if (++unsettledSteps > PATIENT_STEPS) {
      throw ArchiveException.unavailable(
          "most brokers do not find the marker that this one has in %s: mount the same share on all, or give them the same archive.url"
              .formatted(group.access().options.url()));
    }
  }

  /** Writes the recorded marker, or a new one if there is none. */
  void write() throws ArchiveException {
    long recorded = group.storeRecord().getMarker();
    long marker =
        recorded != 0 ? recorded : ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
    group.requireLeadership();
    group.store().put(group.folder().markerName(marker), CONTENT);
    require();
  }

  /** Looks whether the store has the marker that {@link #write} would write. */
  boolean isPresent() throws ArchiveException {
    long recorded = group.storeRecord().getMarker();
    return recorded == 0 ? isIn(group.store(), group.folder()) : lackOf(recorded).isEmpty();
  }

  private Optional<String> lackOf(long marker) throws ArchiveException {
    String name = group.folder().markerName(marker);
    try {
      group.store().get(name, 0, 1);
      found = List.of(marker);
      return Optional.empty();
    } catch (ArchiveException e) {
      found = List.of();
      if (e.kind() == ArchiveException.Kind.UNAVAILABLE) {
        throw e;
      }
      return Optional.of("the marker " + name);
    }
  }

  /** Without a record, only what is in the store already can show that it is the right one. */
  private Optional<String> lackBeforeRecord() throws ArchiveException {
    found = markersIn(group.store(), group.folder());
    if (!found.isEmpty()) {
      return Optional.empty();
    }
    ObjectList list = group.list();
    if (!list.objects().isEmpty()) {
      return hasObjects(list) ? Optional.empty() : Optional.of("most of the group's objects");
    }
    Optional<ObjectFolder> first =
        group
            .others()
            .peers()
            .firstGroup()
            .map(name -> new ObjectFolder(group.folder().clusterId(), name));
    return first.isEmpty() || isIn(group.store(), first.get())
        ? Optional.empty()
        : Optional.of("the marker of the first broker group in " + first.get().path());
  }

  /**
   * An earlier version may have written some objects below a mount point, but only one of the two
   * places can have more than half of them. The source of a restored cluster may have rewritten an
   * object, or deleted all; then its marker shows that this is its store.
   */
  private boolean hasObjects(ObjectList list) throws ArchiveException {
    var firstIndexes = new HashSet<Long>();
    for (String path : list.objectsByFolder().keySet()) {
      for (String name : ObjectFolder.namesIn(group.store(), path)) {
        if (ObjectFolder.markerOf(name).isPresent()) {
          return true;
        }
        ObjectFolder.fromIndexOf(name)
            .filter(list.byFirstIndex()::containsKey)
            .ifPresent(firstIndexes::add);
      }
    }
    return 2 * firstIndexes.size() > list.objects().size();
  }

  private static List<Long> markersIn(ObjectStore store, ObjectFolder folder)
      throws ArchiveException {
    return store.list(folder.path(), folder.beforeNotes()).stream()
        .flatMap(name -> ObjectFolder.markerOf(name).stream())
        .limit(MAX_REPORTED)
        .toList();
  }
}
