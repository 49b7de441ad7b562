package io.keelmq.broker.replica.replication;

import io.keelmq.broker.Proposal;
import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.state.codec.CommandEncoder;
import io.keelmq.broker.state.model.Command;
import io.keelmq.v1.log.LogCommand;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/** A proposal with its encoded command. Its caller is notified exactly once. */
public final class PendingCommand {

  /** Only a consumer that works through a backlog settles this many messages at once. */
  static final int LARGE_SETTLEMENT = 128;

  private final Proposal proposal;
  private final LogCommand encoded;
  private final int bytes;
  private final long settled;
  private final int weight;
  private final AtomicBoolean completed = new AtomicBoolean();

  /**
   * @throws IllegalArgumentException if the records do not match the runs: no replica could read
   *     such an entry
   */
  public PendingCommand(Proposal proposal) {
    requireRecordsOfRuns(proposal);
    this.proposal = proposal;
    this.encoded = CommandEncoder.encode(proposal.origin(), proposal.command());
    // Includes the tag and length of the command inside the header; inexact by a few bytes.
    this.bytes = encoded.getSerializedSize() + 6 + proposal.recordBytes();
    this.settled = settledMessages(proposal.command());
    this.weight = Math.max(1, sentMessages(proposal.command()));
  }

  private static int sentMessages(Command command) {
    int messages = 0;
    if (command instanceof Command.SendMessages send) {
      for (Command.Run run : send.runs()) {
        messages += run.count();
      }
    }
    return messages;
  }

  private static long settledMessages(Command command) {
    long messages = 0;
    if (command instanceof Command.SettleLeases settle) {
      for (Command.Settlement each : settle.settlements()) {
        messages += each.offsets().size();
      }
    }
    return messages;
  }

  private static void requireRecordsOfRuns(Proposal proposal) {
    long declared = 0;
    if (proposal.command() instanceof Command.SendMessages send) {
      for (Command.Run run : send.runs()) {
        if (run.storedBytes() < 0) {
          throw new IllegalArgumentException("a run of " + run.storedBytes() + " bytes");
        }
        declared += run.storedBytes();
      }
    } else if (proposal.command() instanceof Command.RelocateBodies relocate) {
      declared = relocate.bodies().stream().mapToLong(Command.Body::bytes).sum();
    }
    if (declared != proposal.recordBytes()) {
      throw new IllegalArgumentException(
          "the runs declare %d bytes, the records have %d"
              .formatted(declared, proposal.recordBytes()));
    }
  }

  Proposal proposal() {
    return proposal;
  }

  LogCommand encoded() {
    return encoded;
  }

  /** The approximate size of the command in an entry, within a few bytes. */
  int bytes() {
    return bytes;
  }

  /** What the command counts for in {@link PartialBatches}: its new messages, and at least 1. */
  int weight() {
    return weight;
  }

  static int weightOf(List<PendingCommand> commands) {
    int weight = 0;
    for (PendingCommand command : commands) {
      weight += command.weight;
    }
    return weight;
  }

  /**
   * Whether the command may wait a moment to share its entry. A large settlement frees credit, so
   * the next grant follows it closely.
   */
  boolean mayWait() {
    return settled >= LARGE_SETTLEMENT;
  }

  /** Notifies the caller, unless this has been done. */
  void complete(ProposalOutcome outcome) {
    if (completed.compareAndSet(false, true)) {
      proposal.done().accept(outcome);
    }
  }
}
