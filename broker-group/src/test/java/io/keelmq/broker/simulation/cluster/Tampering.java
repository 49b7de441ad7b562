package io.keelmq.broker.simulation.cluster;

import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.state.machine.BrokerState;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.v1.log.LogCommand;

/** Plants a fault in the cluster. By default, nothing is changed. */
public interface Tampering {

  Tampering NONE = new Tampering() {};

  /** Replaces a command before it enters the log. */
  default LogCommand command(LogCommand proposed) {
    return proposed;
  }

  /** Replaces the outcome that the proposer of a command gets. */
  default ProposalOutcome outcome(LogCommand proposed, ProposalOutcome outcome) {
    return outcome;
  }

  /** Turns the rows of a backup into those of a new cluster. */
  default void restore(Tables rows, long nowMillis) {
    BrokerState.beginNewCluster(rows, nowMillis, () -> {});
  }

  /** Replaces a request or a response on the network with one of the same type. */
  default Object message(Object sent) {
    return sent;
  }
}
