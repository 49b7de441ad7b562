package io.keelmq.broker.simulation.clients;

import io.keelmq.broker.simulation.oracle.Subscription;
import io.keelmq.v1.ConsumerGroupKind;

/** An application that changes between a Remoting consumer and one with leases. */
public final class ConvertedMember implements Member {
  private final Subscription group;
  private final Member byOffsets;
  private final Member byLeases;
  private boolean leases;
  private boolean converting;

  public ConvertedMember(Client client, String name, Subscription group) {
    this.group = group;
    this.byOffsets = new RemotingConsumer(client, group);
    this.byLeases = new StreamConsumer(client, name, group, 0, false);
  }

  /** Stays away until the operator has converted its group. */
  public void convert(Operator operator) {
    if (!converting && group.hasStarted()) {
      leave();
      converting = true;
      leases = !leases;
      operator.convert(
          group,
          leases ? ConsumerGroupKind.LEASE : ConsumerGroupKind.OFFSET,
          () -> converting = false);
    }
  }

  @Override
  public void join() {
    if (!converting) {
      (leases ? byLeases : byOffsets).join();
    }
  }

  @Override
  public void leave() {
    byLeases.leave();
    byOffsets.leave();
  }
}
