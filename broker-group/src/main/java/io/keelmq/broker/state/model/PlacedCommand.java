package io.keelmq.broker.state.model;

import io.keelmq.v1.log.LogCommand;
import java.util.List;
import java.util.Optional;

/**
 * A command of a log entry, with the positions of its records in that entry.
 *
 * @param runs one for each run of a send; empty for other commands
 * @param bodyPositions the position of each copy of a relocation, in bytes from the start of the
 *     entry; empty for other commands
 */
public record PlacedCommand(LogCommand command, List<Run> runs, List<Integer> bodyPositions) {

  /** A command without records. */
  public PlacedCommand(LogCommand command) {
    this(command, List.of(), List.of());
  }

  /** The origin that the log has for the command. */
  public Optional<CommandOrigin> origin() {
    return command.hasOrigin()
        ? Optional.of(
            new CommandOrigin(command.getOrigin().getId(), command.getOrigin().getSequence()))
        : Optional.empty();
  }
}
