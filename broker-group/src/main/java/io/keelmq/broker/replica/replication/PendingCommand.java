package io.keelmq.broker.replica.replication;

import io.keelmq.broker.Proposal;
import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.state.codec.LogEntryBytes;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.RelocatedBody;
import io.keelmq.v1.log.RunHeader;
import io.keelmq.v1.log.SettleLeases;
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
    this.encoded = LogEntryBytes.logged(proposal.origin(), proposal.command());
    // Includes the tag and length of the command inside the header; inexact by a few bytes.
    this.bytes = encoded.getSerializedSize() + 6 + proposal.recordBytes();
    this.settled = settledMessages(proposal.command());
    this.weight = Math.max(1, sentMessages(proposal.command()));
  }

  private static int sentMessages(LogCommand command) {
    int messages = 0;
    for (RunHeader run : command.getSendMessages().getRunsList()) {
      messages += run.getCount();
    }
    return messages;
  }

  private static long settledMessages(LogCommand command) {
    long messages = 0;
    if (command.hasSettleLeases()) {
      for (SettleLeases.Settlement each : command.getSettleLeases().getSettlementsList()) {
        messages += OffsetSet.sizeOf(each.getOffsets());
      }
    }
    return messages;
  }

  private static void requireRecordsOfRuns(Proposal proposal) {
    long declared = 0;
    if (proposal.command().hasSendMessages()) {
      for (RunHeader run : proposal.command().getSendMessages().getRunsList()) {
        if (run.getRecordBytes() < 0) {
          throw new IllegalArgumentException("a run of " + run.getRecordBytes() + " bytes");
        }
        declared += run.getRecordBytes();
      }
    } else if (proposal.command().hasRelocateBodies()) {
      declared =
          proposal.command().getRelocateBodies().getBodiesList().stream()
              .mapToLong(RelocatedBody::getRecordBytes)
              .sum();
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
    return proposal.mayWait() || settled >= LARGE_SETTLEMENT;
  }

  /** Notifies the caller, unless this has been done. */
  void complete(ProposalOutcome outcome) {
    if (completed.compareAndSet(false, true)) {
      proposal.done().accept(outcome);
    }
  }
}
