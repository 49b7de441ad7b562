package io.keelmq.broker.serve.api.testing;

import io.keelmq.broker.Proposal;
import io.keelmq.broker.state.model.Command;
import java.nio.ByteBuffer;
import java.util.ArrayList;

/**
 * A log entry with one command.
 *
 * @param command has the positions of its records in {@code bytes}
 */
public record FakeEntry(Command command, ByteBuffer bytes) {

  /** Bytes before an entry's first record, so that a wrong position is not correct by chance. */
  private static final int HEADER_BYTES = 11;

  public static FakeEntry of(Proposal proposal) {
    ByteBuffer bytes = ByteBuffer.allocate(HEADER_BYTES + proposal.recordBytes());
    bytes.position(HEADER_BYTES);
    proposal.records().forEach(records -> bytes.put(records.duplicate()));
    return new FakeEntry(placed(proposal.command()), bytes.flip().asReadOnlyBuffer());
  }

  private static Command placed(Command command) {
    if (command instanceof Command.RelocateBodies relocate) {
      var bodies = new ArrayList<Command.Body>();
      int position = HEADER_BYTES;
      for (Command.Body body : relocate.bodies()) {
        bodies.add(new Command.Body(body.from(), position, body.bytes(), body.runs(), body.held()));
        position += body.bytes();
      }
      return new Command.RelocateBodies(bodies);
    }
    if (!(command instanceof Command.SendMessages send)) {
      return command;
    }
    var runs = new ArrayList<Command.Run>();
    int position = HEADER_BYTES;
    for (Command.Run run : send.runs()) {
      runs.add(
          new Command.Run(
                  run.topic(),
                  run.queue(),
                  run.count(),
                  position,
                  run.bytes(),
                  run.messageIds(),
                  run.placing())
              .storedAs(run.storedBytes())
              .withLiteNames(run.liteNames()));
      position += run.storedBytes();
    }
    return new Command.SendMessages(send.dedup(), runs);
  }
}
