package io.keelmq.broker.serve.api.testing;

import io.keelmq.broker.Proposal;
import io.keelmq.broker.state.model.PlacedCommand;
import io.keelmq.broker.state.testing.TestCommands;
import java.nio.ByteBuffer;

/**
 * A log entry with one command.
 *
 * @param command has the positions of its records in {@code bytes}
 */
public record FakeEntry(PlacedCommand command, ByteBuffer bytes) {

  /** Bytes before an entry's first record, so that a wrong position is not correct by chance. */
  private static final int HEADER_BYTES = 11;

  public static FakeEntry of(Proposal proposal) {
    ByteBuffer bytes = ByteBuffer.allocate(HEADER_BYTES + proposal.recordBytes());
    bytes.position(HEADER_BYTES);
    proposal.records().forEach(records -> bytes.put(records.duplicate()));
    return new FakeEntry(
        TestCommands.placed(proposal.command(), HEADER_BYTES), bytes.flip().asReadOnlyBuffer());
  }
}
