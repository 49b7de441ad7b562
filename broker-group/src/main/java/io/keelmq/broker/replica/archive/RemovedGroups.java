package io.keelmq.broker.replica.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keelmq.broker.state.model.RemovalStage;
import io.keelmq.broker.state.model.StateRecords.BrokerGroups;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Deletes the objects of removed broker groups, at the leader of the first group. Backups may refer
 * to them, so they stay for the grace time, and while a backup has a hold on their folder. The rows
 * do not say when a group was removed. So that time begins with a note in the group's folder, which
 * the next leader finds too.
 *
 * <p>Owned by the archiver's thread.
 */
record RemovedGroups(Group group, StoreMarker marker, Ownership ownership) {

  /** A removal is final, and its name is not used again. So a replaced leader decides correctly. */
  void sweep() throws IOException {
    BrokerGroups known = group.state().brokerGroups();
    if (known.names().indexOf(group.folder().brokerGroup()) != 0) {
      return;
    }
    List<String> removed = known.at(RemovalStage.REMOVED);
    for (String name : removed) {
      // On a network share, g1 and G1 can be one folder.
      if (known.names().stream().filter(name::equalsIgnoreCase).allMatch(removed::contains)) {
        sweep(new ObjectFolder(group.folder().clusterId(), name));
      }
    }
  }

  private void sweep(ObjectFolder folder) throws IOException {
    marker.require();
    List<String> names = ObjectFolder.namesIn(group.store(), folder.path());
    List<String> contents =
        names.stream()
            .filter(name -> ObjectFolder.versionOf(name).isPresent() || ObjectFolder.isProof(name))
            .toList();
    List<String> notes =
        names.stream().filter(name -> ObjectFolder.removedMillisOf(name).isPresent()).toList();
    if (notes.isEmpty() && !contents.isEmpty()) {
      note(folder);
    } else if (notes.stream().anyMatch(this::isExpired)
        && new Holds(group).on(folder).findAny().isEmpty()
        && ownership.isSole()) {
      group.delete(contents);
      group.delete(notes);
    }
  }

  private boolean isExpired(String note) {
    Optional<Long> millis = ObjectFolder.removedMillisOf(note);
    return group.isOlder(millis.orElseThrow(), group.access().options.grace());
  }

  private void note(ObjectFolder folder) throws IOException {
    group.requireLeadership();
    String note = "This broker group is removed. Its objects stay for archive.grace.\n";
    group.store().put(folder.removalName(group.host().logTimeMillis()), note.getBytes(UTF_8));
  }
}
