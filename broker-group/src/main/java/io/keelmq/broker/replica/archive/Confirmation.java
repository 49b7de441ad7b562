package io.keelmq.broker.replica.archive;

import io.keelmq.broker.state.rows.ArchiveRows.Retired;
import io.keelmq.v1.ArchiveStatus;
import io.keelmq.v1.log.StoreRecord;

/**
 * Records how far a majority of the voters has read the objects. Until then, no replica drops its
 * segments, and the leader forgets no replaced object. Owned by the archiver's thread.
 */
record Confirmation(Group group, ArchiveChecks checks) {

  /** A step of the leader. */
  void step() {
    StoreRecord known = group.storeRecord();
    ObjectList list = group.list();
    if (known.getMarker() == 0
        || (known.getConfirmedVersion() == list.version()
            && known.getConfirmedIndex() == list.endIndex())) {
      return;
    }
    var own =
        ArchiveStatus.newBuilder()
            .setCheckedIndex(checks.checkedIndex())
            .setCheckedVersion(checks.checkedVersion())
            .build();
    // Two replicas that have read different objects for the same entries are no majority.
    long replaced = lastReplacement(list, known.getConfirmedIndex());
    long index =
        group
            .others()
            .reachedByMajority(
                own,
                status -> status.getCheckedVersion() > replaced ? status.getCheckedIndex() : 0);
    long version = group.others().reachedByMajority(own, ArchiveStatus::getCheckedVersion);
    if (index > known.getConfirmedIndex() || version > known.getConfirmedVersion()) {
      group.changeStore(store ->
          store
              .setConfirmedIndex(Math.max(index, store.getConfirmedIndex()))
              .setConfirmedVersion(Math.max(version, store.getConfirmedVersion())));
    }
  }

  /**
   * The last version at which an object with this entry or later ones was replaced; -1 if none was.
   */
  private static long lastReplacement(ObjectList list, long index) {
    return list.retired().stream()
        .filter(retired ->
            list.forSameEntries(retired.name())
                .filter(object -> object.getToIndex() > index)
                .isPresent())
        .mapToLong(Retired::lastVersion)
        .max()
        .orElse(-1);
  }
}
