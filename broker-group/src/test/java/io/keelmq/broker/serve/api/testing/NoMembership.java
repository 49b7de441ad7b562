package io.keelmq.broker.serve.api.testing;

import io.keelmq.broker.Membership;
import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.ReplicaControl.Refused;
import io.keelmq.broker.state.model.CommandOrigin;
import io.keelmq.v1.GroupReplica;
import io.keelmq.v1.JoinReplicaRequest;
import io.keelmq.v1.JoinReplicaResponse;
import io.keelmq.v1.log.LogCommand;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The membership of a group that no replica joins or leaves. */
public class NoMembership implements Membership {

  private static final String WHY = "this group's members are fixed";

  @Override
  public CompletableFuture<ProposalOutcome> arrive(JoinReplicaRequest arrival) {
    return CompletableFuture.failedFuture(refused());
  }

  @Override
  public JoinReplicaResponse place(JoinReplicaRequest arrival) throws Refused {
    throw refused();
  }

  @Override
  public CompletableFuture<ProposalOutcome> change(
      CommandOrigin origin, LogCommand change, boolean force) {
    return CompletableFuture.failedFuture(refused());
  }

  @Override
  public CompletableFuture<List<GroupReplica>> standings() {
    return CompletableFuture.completedFuture(List.of());
  }

  @Override
  public Optional<JoinReplicaRequest> arrival() {
    return Optional.empty();
  }

  @Override
  public void take(JoinReplicaResponse place) throws Refused {
    throw refused();
  }

  @Override
  public void notTaken(String why) {
    throw new IllegalStateException("it asked for nothing");
  }

  private static Refused refused() {
    return new Refused(Refused.Reason.PRECONDITION, WHY);
  }
}
