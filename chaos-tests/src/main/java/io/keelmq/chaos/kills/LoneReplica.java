package io.keelmq.chaos.kills;

import io.keelmq.broker.Proposal;
import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.ReplicaControl.Plan;
import io.keelmq.broker.ReplicaControl.Refused;
import io.keelmq.broker.replica.RaftReplica;
import io.keelmq.broker.replica.RaftReplicaOptions;
import io.keelmq.broker.replica.datadir.UnusableFolderException;
import io.keelmq.broker.state.model.CommandOrigin;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.local.Waiting;
import io.keelmq.v1.log.LogCommand;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/**
 * The only replica of a group, in this process. A call that fails throws {@link
 * IllegalStateException}. Owned by one thread.
 */
public class LoneReplica implements AutoCloseable {

  static final Duration DEADLINE = Duration.ofMinutes(3);

  private final RaftReplica replica;

  protected LoneReplica(RaftReplicaOptions options) throws IOException, UnusableFolderException {
    this.replica = RaftReplica.open(options);
  }

  public final RaftReplica replica() {
    return replica;
  }

  /** Initializes the group, or continues an interrupted initialization. */
  protected final void initialize(Plan plan) throws Refused {
    replica.prepare(plan);
    replica.start(plan.clusterId());
  }

  /** Waits until the replica leads. */
  public final void lead() {
    if (!Waiting.until(DEADLINE, () -> replica.leadership().isLeader())) {
      throw new IllegalStateException("the replica is not the leader: " + replica.status());
    }
  }

  public final <R extends Reply> R apply(
      Class<R> expected, LogCommand command, ByteBuffer... records) {
    return apply(Optional.empty(), expected, command, records);
  }

  /** Proposes a command and returns the reply after it was applied. */
  public final <R extends Reply> R apply(
      Optional<CommandOrigin> origin,
      Class<R> expected,
      LogCommand command,
      ByteBuffer... records) {
    var done = new CompletableFuture<ProposalOutcome>();
    replica.propose(new Proposal(origin, command, List.of(records), done::complete));
    ProposalOutcome outcome = await(done);
    if (outcome instanceof ProposalOutcome.Applied applied
        && expected.isInstance(applied.reply())) {
      return expected.cast(applied.reply());
    }
    throw new IllegalStateException(command + " ended with " + outcome);
  }

  public final void snapshot() {
    await(replica.snapshotNow());
  }

  @Override
  public final void close() {
    replica.close();
  }

  private static <T> T await(CompletableFuture<T> future) {
    try {
      return future.orTimeout(DEADLINE.toSeconds(), TimeUnit.SECONDS).join();
    } catch (CompletionException e) {
      throw new IllegalStateException("a call of the replica failed", e.getCause());
    }
  }
}
