package io.keelmq.broker.replica;

import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.broker.state.model.StateRecords.BrokerGroups;
import io.keelmq.common.DamagedBackupException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/**
 * The catalogue as the backup of a broker group has it. It decides which backups form a cluster.
 *
 * <p>A group with an older copy than the first group catches up after the restore. One with a newer
 * copy would ignore changes, because versions are log indexes of the first group, which uses them
 * again. Immutable.
 *
 * @param group whose backup this is
 * @param version the newest one that the group knows anything of
 */
record SavedCatalogue(String group, BrokerGroups groups, long version) {

  static SavedCatalogue of(String group, StateView state) {
    // A group copies topics before it records how far it has followed.
    long version =
        state.topics().stream()
            .flatMap(topic -> topic.spread().stream())
            .mapToLong(Spread::version)
            .reduce(state.catalogueVersion(), Math::max);
    return new SavedCatalogue(group, state.brokerGroups(), version);
  }

  /**
   * The groups to restore, the first group first. Groups that were removed before the first one was
   * saved are not among them.
   *
   * @param saved of different groups of one cluster
   * @param without groups that may be missing
   * @throws DamagedBackupException if the backups do not fit together
   */
  static List<String> toRestore(List<SavedCatalogue> saved, Set<String> without)
      throws DamagedBackupException {
    SavedCatalogue first = first(saved);
    for (SavedCatalogue other : saved) {
      if (other.version > first.version) {
        throw new DamagedBackupException(
            "the backup of group %s has version %d of the catalogue, that of the first group, %s, only %d: use a later backup of the first group"
                .formatted(other.group, other.version, first.group, first.version));
      }
      if (!other.equals(first) && !first.groups.names().contains(other.group)) {
        throw new DamagedBackupException(
            "the catalogue in the backup of group %s does not list group %s"
                .formatted(first.group, other.group));
      }
    }
    if (!first.groups.names().containsAll(without)) {
      throw new IllegalArgumentException(
          "cannot leave out %s: the catalogue lists the groups %s"
              .formatted(without, first.groups.names()));
    }
    var wanted = new ArrayList<>(first.groups.staying());
    wanted.removeAll(without);
    for (String name : wanted) {
      if (saved.stream().noneMatch(each -> each.group.equals(name))) {
        throw new DamagedBackupException(
            "the backup of group %s is missing: name its folder too, or give up its messages with --without %s"
                .formatted(name, name));
      }
    }
    return wanted.isEmpty() ? List.of(first.group) : wanted;
  }

  /** A group without a list is the only one, or was saved before it copied the catalogue. */
  private static SavedCatalogue first(List<SavedCatalogue> saved) throws DamagedBackupException {
    return saved.stream()
        .filter(each -> each.groups.self() == 0)
        .max(Comparator.comparingInt(each -> each.groups.names().size()))
        .orElseThrow(() ->
            new DamagedBackupException(
                "the backup of the first group is missing, which has the catalogue"));
  }
}
