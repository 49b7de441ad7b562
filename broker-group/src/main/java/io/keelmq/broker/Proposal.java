package io.keelmq.broker;

import io.keelmq.broker.state.model.CommandOrigin;
import io.keelmq.v1.log.LogCommand;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * A command to be appended to the log.
 *
 * @param command without an origin
 * @param records the records of the command's runs, in the order of the runs; empty for commands
 *     without payload. Only the proposer reads them. The caller must not change them until {@code
 *     done} is called
 * @param done called with the outcome; see {@link Replica#propose}
 * @param term the only term in which the command may be proposed, because the leader of that term
 *     decided on it. Absent if the term does not matter
 * @param mayWait whether the command may wait a few milliseconds to share the entry of another one,
 *     because no further work waits for its outcome
 */
public record Proposal(
    Optional<CommandOrigin> origin,
    LogCommand command,
    List<ByteBuffer> records,
    Consumer<ProposalOutcome> done,
    OptionalLong term,
    boolean mayWait) {

  public Proposal {
    records = List.copyOf(records);
  }

  public Proposal(
      Optional<CommandOrigin> origin,
      LogCommand command,
      List<ByteBuffer> records,
      Consumer<ProposalOutcome> done,
      OptionalLong term) {
    this(origin, command, records, done, term, /* mayWait= */ false);
  }

  public Proposal(
      Optional<CommandOrigin> origin,
      LogCommand command,
      List<ByteBuffer> records,
      Consumer<ProposalOutcome> done) {
    this(origin, command, records, done, OptionalLong.empty());
  }

  /** Whether the command must not be proposed in this term. */
  public boolean isOfAnotherTerm(long other) {
    return term.isPresent() && term.getAsLong() != other;
  }

  /** Size of the command's payload in the log. */
  public int recordBytes() {
    int bytes = 0;
    for (ByteBuffer part : records) {
      bytes += part.remaining();
    }
    return bytes;
  }
}
