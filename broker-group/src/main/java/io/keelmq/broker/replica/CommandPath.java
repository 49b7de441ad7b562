package io.keelmq.broker.replica;

import com.alipay.sofa.jraft.entity.Task;
import io.keelmq.broker.memory.MemoryUse;
import io.keelmq.broker.replica.membership.LeadershipView;
import io.keelmq.broker.replica.replication.ApplyLoop;
import io.keelmq.broker.replica.replication.DeadlineTicker;
import io.keelmq.broker.replica.replication.Proposer;
import io.keelmq.broker.replica.replication.SkippedEntries;
import io.keelmq.broker.state.model.Effect;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** The way of a command through a running replica: proposed to Raft, committed, and applied. */
final class CommandPath {

  final Proposer proposer;

  /** Proposes the commands that let log time pass. */
  final DeadlineTicker ticker;

  final SkippedEntries skipped = new SkippedEntries();
  final ApplyLoop applyLoop;

  /**
   * @param raft appends an entry, or fails it
   * @param awaitsClocks whether commands have to wait
   * @param onApplied receives the effects of applied commands, in log order
   */
  CommandPath(
      RaftReplicaOptions options,
      ReplicaFolder folder,
      ReplicaParts parts,
      Consumer<Task> raft,
      LeadershipView leadership,
      StorageWatch storage,
      BooleanSupplier awaitsClocks,
      Consumer<List<Effect>> onApplied) {
    this.proposer =
        new Proposer(
            options.name(),
            raft,
            parts.clock(),
            parts.replies(),
            parts.view(),
            options.memory().share(MemoryUse.PROPOSALS),
            storage::refusal,
            awaitsClocks,
            options.scheduler());
    this.ticker =
        new DeadlineTicker(
            parts.clock(),
            options.nanos(),
            () -> leadership.current().isLeader(),
            proposer::propose);
    this.applyLoop =
        new ApplyLoop(
            folder.state(),
            folder.store(),
            folder.log(),
            parts.clock(),
            parts.replies(),
            skipped,
            parts.terms(),
            parts.messages(),
            options.version(),
            folder.rowProof().rowSums(),
            parts.restorer(),
            onApplied);
  }
}
