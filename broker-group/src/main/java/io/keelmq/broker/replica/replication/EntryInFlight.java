package io.keelmq.broker.replica.replication;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Status;
import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.state.model.Reply;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An entry between the proposer and its outcome. JRaft runs this closure with an error when the
 * entry fails; the apply loop completes it when the entry is applied.
 */
final class EntryInFlight implements Closure {

  private static final Logger LOG = LoggerFactory.getLogger(EntryInFlight.class);

  private final List<PendingCommand> commands;
  private final long bytes;
  private final BiConsumer<EntryInFlight, Runnable> onEnd;
  private final AtomicBoolean ended = new AtomicBoolean();

  /**
   * @param onEnd receives this entry and the task that notifies its callers; called once
   */
  EntryInFlight(
      List<PendingCommand> commands, long bytes, BiConsumer<EntryInFlight, Runnable> onEnd) {
    this.commands = commands;
    this.bytes = bytes;
    this.onEnd = onEnd;
  }

  List<PendingCommand> commands() {
    return commands;
  }

  long bytes() {
    return bytes;
  }

  /**
   * The entry was applied here. Call this on the apply thread, after the entry's rows can be read.
   *
   * @param replies one for each command
   */
  void applied(long index, List<Reply> replies) {
    if (replies.size() != commands.size()) {
      throw new IllegalStateException(
          "entry %d: %d replies for %d commands".formatted(index, replies.size(), commands.size()));
    }
    end(() -> {
      for (int i = 0; i < commands.size(); i++) {
        complete(commands.get(i), new ProposalOutcome.Applied(index, replies.get(i)));
      }
    });
  }

  /** JRaft reports a failure, on one of its pool threads. */
  @Override
  public void run(Status status) {
    if (status.isOk()) {
      // JRaft does this only for entries that do not reach the state machine; ours always do.
      throw new IllegalStateException("JRaft ended a data entry by itself");
    }
    fail(RaftStatuses.outcome(status));
  }

  void fail(ProposalOutcome outcome) {
    end(() -> commands.forEach(command -> complete(command, outcome)));
  }

  private static void complete(PendingCommand command, ProposalOutcome outcome) {
    try {
      command.complete(outcome);
    } catch (RuntimeException e) {
      // The other commands belong to other callers, which must still be notified.
      LOG.error("a caller's callback for the outcome of its command failed", e);
    }
  }

  private void end(Runnable complete) {
    if (ended.compareAndSet(false, true)) {
      onEnd.accept(this, complete);
    }
  }
}
