package io.keelmq.broker.replica;

import io.keelmq.broker.Proposal;
import io.keelmq.broker.replica.membership.LeadershipView;
import io.keelmq.broker.replica.retention.DeadBytes;
import io.keelmq.broker.replica.retention.LeaderRetention;
import io.keelmq.broker.replica.retention.RowLedger;
import io.keelmq.broker.replica.snapshot.SnapshotCounters;
import io.keelmq.broker.replica.snapshot.Snapshots;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * What retention needs to know about this replica and its group to free disk space. Thread-safe.
 */
record ReplicaDiskSpace(
    RaftReplicaOptions options,
    ReplicaParts parts,
    LeadershipView leadership,
    StorageWatch storage,
    Snapshots snapshots,
    SnapshotCounters counters)
    implements LeaderRetention.Host {

  LeaderRetention retention(
      ReplicaFolder folder,
      RowLedger ledger,
      DeadBytes dead,
      Consumer<Proposal> proposer,
      Executor background) {
    return new LeaderRetention(
        options.retention(),
        folder.log(),
        options.segmentBytes(),
        folder.store().committed(),
        ledger,
        parts.view(),
        parts.messages(),
        dead,
        this,
        proposer,
        background,
        options.nanos());
  }

  @Override
  public boolean mayPropose() {
    return leadership.current().isLeader() && options.retention().allowed().test(parts.view());
  }

  @Override
  public boolean isLowOnSpace() {
    return storage.isLowOnSpace();
  }

  @Override
  public OptionalLong spareBytes() {
    return storage.spareBytes();
  }

  @Override
  public boolean isMissingBytes() {
    return storage.isMissingBytes();
  }

  @Override
  public long bytesToTrim() {
    // Read in this order, so that space freed by a snapshot in between is not counted as missing.
    long waiting = counters.freedBytes.get() + counters.lentBytes;
    long missing = storage.missingBytes();
    if (missing > 0) {
      return Math.max(0, missing - waiting);
    }
    return waiting == 0 && isLowOnSpace() ? 1 : 0;
  }

  @Override
  public boolean isStopped() {
    return snapshots.isStopped();
  }
}
