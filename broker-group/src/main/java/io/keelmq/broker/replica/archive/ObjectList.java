package io.keelmq.broker.replica.archive;

import io.keelmq.broker.archive.ArchiveObject;
import io.keelmq.broker.state.rows.ArchiveRows;
import io.keelmq.broker.state.rows.ArchiveRows.Retired;
import io.keelmq.v1.log.ArchivedObject;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A group's objects at one version of its archive. Immutable.
 *
 * @param byFirstIndex the objects that rows may refer to
 */
record ObjectList(
    long version,
    long endIndex,
    NavigableMap<Long, ArchivedObject> byFirstIndex,
    List<Retired> retired) {
  static final ObjectList EMPTY = new ObjectList(0, 0, Collections.emptyNavigableMap(), List.of());

  /** Returns this list if the rows still have its version. */
  ObjectList updatedFrom(ArchiveRows rows) {
    ObjectList list = this;
    for (var head = rows.head(); head.version() != list.version; head = rows.head()) {
      var objects = new TreeMap<Long, ArchivedObject>();
      rows.objects(0, Integer.MAX_VALUE)
          .forEach(object -> objects.put(object.getFromIndex(), object));
      list = new ObjectList(head.version(), head.endIndex(), objects, rows.retired());
    }
    return list;
  }

  Collection<ArchivedObject> objects() {
    return byFirstIndex.values();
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

  boolean has(ArchivedObject object) {
    return object.equals(byFirstIndex.get(object.getFromIndex()));
  }

  /** The same object as the store and the reader know it. */
  static ArchiveObject inStore(ArchivedObject object) {
    return new ArchiveObject(
        object.getName(), object.getStoredBytes(), object.getFooterBytes(), object.getChecksum());
  }
}
