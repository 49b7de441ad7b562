package io.keelmq.broker;

import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.v1.log.LogCommand;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** One replica of a broker group, as the serving code uses it. Thread-safe; no call blocks. */
public interface Replica {

  /**
   * Appends a command to the log if this replica is the leader. The proposal's {@code done} is
   * called exactly once, possibly before this method returns, and only on a thread that may run
   * short callbacks.
   */
  void propose(Proposal proposal);

  /** The same for a command without an origin and without records. */
  default void propose(LogCommand command, Consumer<ProposalOutcome> done) {
    propose(new Proposal(Optional.empty(), command, List.of(), done));
  }

  /** Proposes each of these, in order. They share an entry as far as they fit. */
  default void proposeAll(List<Proposal> proposals) {
    proposals.forEach(this::propose);
  }

  /**
   * Calls {@code done} when this replica has applied everything that was committed in the group
   * before the call, or with the reason if this was not confirmed in time.
   *
   * @param timeoutMillis at least 1; the call waits for an election within this time
   */
  void readPoint(long timeoutMillis, Consumer<ReadPoint> done);

  /** The leader, as this replica knows it. */
  Leadership leadership();

  /** The state that this replica has applied. */
  StateView state();

  /** The current log time, which also runs between entries. A follower estimates it. */
  long logTimeMillis();

  /** The current log time as a time of day, like the store times of messages. Reads a row. */
  default long loggedClockMillis() {
    return state().timeline().clockMillis(logTimeMillis());
  }

  /**
   * The time of day by a majority of the group's clocks, as far as this replica knows them.
   *
   * @param ownMillis by this machine's clock
   */
  default long clockMillis(long ownMillis) {
    return ownMillis;
  }

  /** The log entries that the state's addresses refer to. */
  MessageLog log();

  /**
   * The bytes of a queue's retained messages, if they are known without reading its runs. Those of
   * dead letters, retries and a run that a purge has cut are not. May read from disk.
   */
  default Optional<Long> queueBytes(long topicId, int queue) {
    return Optional.empty();
  }

  /**
   * Registers a listener for the effects of applied entries. It is called after the rows can be
   * read, and with an empty list when leadership changes. Listeners are called on one thread, in
   * log order, and must return quickly.
   */
  void onApplied(Consumer<List<Effect>> listener);
}
