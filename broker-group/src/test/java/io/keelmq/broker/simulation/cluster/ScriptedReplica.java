package io.keelmq.broker.simulation.cluster;

import com.alipay.sofa.jraft.storage.snapshot.Snapshot;
import io.grpc.Status;
import io.keelmq.broker.Leadership;
import io.keelmq.broker.Membership;
import io.keelmq.broker.MessageLog;
import io.keelmq.broker.Proposal;
import io.keelmq.broker.ReadPoint;
import io.keelmq.broker.Replica;
import io.keelmq.broker.ReplicaControl;
import io.keelmq.broker.ReplicaControl.Plan;
import io.keelmq.broker.ReplicaControl.Refused;
import io.keelmq.broker.ReplicaControl.SnapshotStatus;
import io.keelmq.broker.RowEvidence;
import io.keelmq.broker.SnapshotCopy;
import io.keelmq.broker.serve.api.testing.NoMembership;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.StateRecords.DigestAt;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** One member of a {@link ScriptedGroup}. Its operations have fixed results. */
public final class ScriptedReplica implements Replica, ReplicaControl {

  private final ScriptedGroup group;
  private final int node;
  private final SimulatedReplica replica;
  private volatile Optional<Plan> plan = Optional.empty();

  ScriptedReplica(ScriptedGroup group, int node, SimulatedReplica replica) {
    this.replica = replica;
    this.group = group;
    this.node = node;
  }

  @Override
  public void propose(Proposal proposal) {
    group.propose(replica, proposal);
  }

  @Override
  public void readPoint(long timeoutMillis, Consumer<ReadPoint> done) {
    group.readPoint(() -> replica.readPoint(timeoutMillis, done));
  }

  @Override
  public Leadership leadership() {
    return group.leadership(node);
  }

  @Override
  public StateView state() {
    return replica.state();
  }

  @Override
  public long logTimeMillis() {
    return group.shownTimeMillis();
  }

  @Override
  public MessageLog log() {
    return new MessageLog() {
      @Override
      public Optional<ByteBuffer> recordsInMemory(StoredRun run) {
        return replica.log().recordsInMemory(run);
      }

      @Override
      public Optional<ByteBuffer> entry(long index) {
        return group.isMissing(index) ? Optional.empty() : replica.log().entry(index);
      }

      @Override
      public Optional<ByteBuffer> records(StoredRun run) {
        return group.isMissing(run.logIndex()) ? Optional.empty() : replica.log().records(run);
      }

      @Override
      public Optional<ByteBuffer> stored(StoredRun run) {
        return group.isMissing(run.logIndex()) ? Optional.empty() : replica.log().stored(run);
      }

      @Override
      public boolean isArchived(long index) {
        return replica.log().isArchived(index);
      }

      @Override
      public Optional<String> archiveFailure(long index) {
        return replica.log().archiveFailure(index);
      }

      @Override
      public Optional<String> archiveDamage(StoredRun run) {
        return replica.log().archiveDamage(run);
      }
    };
  }

  @Override
  public void onApplied(Consumer<List<Effect>> listener) {
    replica.onApplied(listener);
  }

  @Override
  public void prepare(Plan wanted) throws Refused {
    if (plan.isPresent() && !plan.get().equals(wanted)) {
      throw new Refused(Refused.Reason.IDENTITY_MISMATCH, "prepared for another plan");
    }
    plan = Optional.of(wanted);
  }

  @Override
  public void start(String clusterId) throws Refused {
    if (plan.isEmpty()) {
      throw new Refused(Refused.Reason.NOT_INITIALIZED, "not prepared");
    }
  }

  @Override
  public CompletableFuture<Leadership> transferLeadership(Optional<String> to) {
    if (group.leader() != node) {
      return CompletableFuture.failedFuture(
          new Refused(Refused.Reason.PRECONDITION, "does not lead"));
    }
    Optional<Integer> next = group.nodeNamed(to, node);
    if (next.isEmpty()) {
      return CompletableFuture.failedFuture(
          new Refused(Refused.Reason.PRECONDITION, "nobody can take over"));
    }
    group.elect(next.get());
    return CompletableFuture.completedFuture(leadership());
  }

  @Override
  public CompletableFuture<SnapshotCopy> lendSnapshot() {
    return CompletableFuture.failedFuture(
        new Refused(Refused.Reason.PRECONDITION, "this replica has no snapshot yet"));
  }

  @Override
  public CompletableFuture<Snapshot> snapshotNow() {
    return group.leader() == node
        ? CompletableFuture.completedFuture(new Snapshot(7, 4_096, 3))
        : CompletableFuture.failedFuture(
            new Refused(Refused.Reason.PRECONDITION, "nothing was applied"));
  }

  @Override
  public SnapshotStatus snapshotStatus() {
    return new SnapshotStatus(7, 4_096, false, true);
  }

  @Override
  public void leave(Throwable why) {
    group.left(node, why);
  }

  @Override
  public RowEvidence rowEvidence() {
    return new RowEvidence() {
      @Override
      public long inheritedUpTo() {
        return 0;
      }

      @Override
      public void confirm(long upTo) {
        // There is nothing to confirm.
      }

      @Override
      public List<DigestAt> sums() {
        return List.of(new DigestAt(1, 0x5a));
      }

      @Override
      public long sumsTaken() {
        return 1;
      }

      @Override
      public long lastSumMillis() {
        return 1;
      }
    };
  }

  @Override
  public Status status() {
    return new Status(
        plan,
        true,
        "127.0.0.1:1:1",
        1,
        1,
        1,
        1,
        1,
        List.of(),
        true,
        "",
        LevelRange.OF_THIS_VERSION);
  }

  /** The members never change. */
  @Override
  public Membership membership() {
    return new NoMembership();
  }
}
