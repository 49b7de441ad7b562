package io.keelmq.broker.replica.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keelmq.broker.state.model.RemovalStage;
import io.keelmq.broker.state.model.StateRecords.BrokerGroups;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Deletes the objects of removed broker groups, at the leader of the first group. Backups may refer
 * to them, so they stay for the grace time. The rows do not say when a group was removed. So that
 * time begins with a marker in the group's folder, which the next leader finds too.
 *
 * <p>Owned by the archiver's thread.
 */
record RemovedGroups(Group group) {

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
    List<String> names = group.namesIn(folder);
    List<String> objects =
        names.stream().filter(name -> ObjectFolder.versionOf(name).isPresent()).toList();
    List<String> markers =
        names.stream().filter(name -> ObjectFolder.markedMillisOf(name).isPresent()).toList();
    if (markers.stream().anyMatch(this::isExpired)) {
      group.delete(objects);
      group.delete(markers);
    } else if (markers.isEmpty() && !objects.isEmpty()) {
      mark(folder);
    }
  }

  private boolean isExpired(String marker) {
    Optional<Long> millis = ObjectFolder.markedMillisOf(marker);
    return group.isOlder(millis.orElseThrow(), group.access().options.grace());
  }

  private void mark(ObjectFolder folder) throws IOException {
    group.requireLeadership();
    String note = "This broker group is removed. Its objects stay for archive.grace.\n";
    group.store().put(folder.markerName(group.host().logTimeMillis()), note.getBytes(UTF_8));
  }
}
