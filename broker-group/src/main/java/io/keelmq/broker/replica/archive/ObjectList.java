package io.keelmq.broker.replica.archive;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;

import io.keelmq.broker.archive.ArchiveObject;
import io.keelmq.broker.state.rows.ArchiveRows;
import io.keelmq.broker.state.rows.ArchiveRows.Retired;
import io.keelmq.v1.ArchiveStatus;
import io.keelmq.v1.log.ArchivedObject;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A group's objects at one version of its archive. Immutable.
 *
 * @param byFirstIndex the objects that rows may refer to
 * @param totals the fields of the status that only this list decides
 * @param objectsByFolder how many objects each folder has
 */
record ObjectList(
    long version,
    long endIndex,
    NavigableMap<Long, ArchivedObject> byFirstIndex,
    List<Retired> retired,
    ArchiveStatus totals,
    Map<String, Long> objectsByFolder) {
  static final ObjectList EMPTY = of(new ArchiveRows.Head(0, 0), List.of(), List.of());

  private static ObjectList of(
      ArchiveRows.Head head, List<ArchivedObject> objects, List<Retired> retired) {
    var byFirstIndex = new TreeMap<Long, ArchivedObject>();
    objects.forEach(object -> byFirstIndex.put(object.getFromIndex(), object));
    return new ObjectList(
        head.version(),
        head.endIndex(),
        byFirstIndex,
        retired,
        ArchiveStatus.newBuilder()
            .setObjects(objects.size())
            .setStoredBytes(objects.stream().mapToLong(ArchivedObject::getStoredBytes).sum())
            .setBodyBytes(objects.stream().mapToLong(ArchivedObject::getBodyBytes).sum())
            .setRetiredObjects(retired.size())
            .setRetiredBytes(retired.stream().mapToLong(Retired::storedBytes).sum())
            .setEndIndex(head.endIndex())
            .build(),
        objects.stream().collect(groupingBy(ObjectFolder::pathOf, counting())));
  }

  /** Returns this list if the rows still have its version. */
  ObjectList updatedFrom(ArchiveRows rows) {
    ObjectList list = this;
    for (var head = rows.head(); head.version() != list.version; head = rows.head()) {
      list = of(head, rows.objects(0, Integer.MAX_VALUE), rows.retired());
    }
    return list;
  }

  Collection<ArchivedObject> objects() {
    return byFirstIndex.values();
  }

  long objectsOutside(ObjectFolder folder) {
    return byFirstIndex.size() - objectsByFolder.getOrDefault(folder.path(), 0L);
  }

  Optional<ArchivedObject> objectOf(long index) {
    return Optional.ofNullable(byFirstIndex.floorEntry(index))
        .map(Map.Entry::getValue)
        .filter(object -> index < object.getToIndex());
  }

  /** The objects that have this entry or later ones. */
  Collection<ArchivedObject> from(long index) {
    return byFirstIndex
        .tailMap(objectOf(index).map(ArchivedObject::getFromIndex).orElse(index), true)
        .values();
  }

  Optional<ArchivedObject> named(String name) {
    return forSameEntries(name).filter(object -> object.getName().equals(name));
  }

  /** The object that begins where the one with this name began. */
  Optional<ArchivedObject> forSameEntries(String name) {
    return ObjectFolder.fromIndexOf(name).map(byFirstIndex::get);
  }

  boolean has(ArchivedObject object) {
    return object.equals(byFirstIndex.get(object.getFromIndex()));
  }

  /** The same object as the store and the reader know it. */
  static ArchiveObject inStore(ArchivedObject object) {
    return new ArchiveObject(
        object.getName(), object.getStoredBytes(), object.getFooterBytes(), object.getChecksum());
  }
}
