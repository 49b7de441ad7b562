package io.keelmq.broker.replica.archive;

import io.keelmq.broker.archive.ArchiveException;
import io.keelmq.broker.state.rows.ArchiveRows.Retired;
import io.keelmq.v1.log.ChangeArchive;
import java.util.HashSet;
import java.util.List;

/**
 * Deletes the objects in the group's folder that are not in its rows, and never will be: forgotten
 * ones, and those of interrupted uploads. An object can only be added at the version in its name.
 * So rows of a later version decide that, even those of a leader that was replaced.
 *
 * <p>Owned by the archiver's thread.
 */
final class Sweep {
  private final Group group;

  private boolean isRequested = true;

  Sweep(Group group) {
    this.group = group;
  }

  void request() {
    isRequested = true;
  }

  void runIfRequested() throws ArchiveException {
    if (isRequested && sweep(group.list())) {
      // This thread has no upload under way. An earlier one, whoever made it, ends with the
      // version.
      group.change(group.list(), ChangeArchive.newBuilder());
      sweep(group.list());
    }
    isRequested = false;
  }

  /** Returns whether an object is left that could still be added. */
  private boolean sweep(ObjectList list) throws ArchiveException {
    var known = new HashSet<String>();
    list.objects().forEach(object -> known.add(object.getName()));
    list.retired().stream().map(Retired::name).forEach(known::add);
    List<String> names = group.namesIn(group.folder());
    group.delete(
        names.stream()
            .filter(name -> versionOf(name) < list.version() && !known.contains(name))
            .toList());
    return names.stream().anyMatch(name -> versionOf(name) == list.version());
  }

  private static long versionOf(String name) {
    return ObjectFolder.versionOf(name).orElse(Long.MAX_VALUE);
  }
}
