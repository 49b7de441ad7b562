package io.keelmq.broker.serve.cluster;

import io.keelmq.broker.Leadership;
import io.keelmq.broker.MessageLog;
import io.keelmq.broker.Proposal;
import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.ReadPoint;
import io.keelmq.broker.Replica;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.route.RouteTable;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.ReplicaRoute;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A broker group without a replica on this broker. It looks like a follower that knows its leader
 * from the name servers, so calls that only the leader can serve are forwarded there. It has no
 * state. Thread-safe.
 */
record RemoteBrokerGroup(String name, KnownRoutes routes) implements Replica {

  @Override
  public void propose(Proposal proposal) {
    proposal
        .done()
        .accept(new ProposalOutcome.NotProposed(ProposalOutcome.Reason.NOT_LEADER, notHere()));
  }

  @Override
  public void readPoint(long timeoutMillis, Consumer<ReadPoint> done) {
    done.accept(new ReadPoint.NotReached(notHere()));
  }

  private String notHere() {
    return "broker group " + name + " has no replica on this broker";
  }

  @Override
  public Leadership leadership() {
    Optional<BrokerGroupRoute> group = routes.table().group(name);
    Optional<ReplicaRoute> leader =
        group
            .flatMap(RouteTable::leaderOf)
            .filter(replica -> !replica.getClientAddress().isEmpty());
    return new Leadership(
        Leadership.Role.FOLLOWER,
        group.map(BrokerGroupRoute::getTerm).orElse(0L),
        leader.map(ReplicaRoute::getNode),
        leader.map(ReplicaRoute::getClientAddress));
  }

  @Override
  public StateView state() {
    throw new IllegalStateException(notHere());
  }

  @Override
  public long logTimeMillis() {
    throw new IllegalStateException(notHere());
  }

  @Override
  public MessageLog log() {
    throw new IllegalStateException(notHere());
  }

  @Override
  public void onApplied(Consumer<List<Effect>> listener) {
    throw new IllegalStateException(notHere());
  }
}
