package io.keelmq.broker.simulation.oracle;

import java.util.Optional;

/**
 * After a restore, no consumer gets a message again that its group had committed in the backup.
 * {@link NothingLost} requires that it gets all later ones which the restored cluster has.
 */
final class ResumedAfterRestore implements Check {

  @Override
  public Optional<String> received(Received received) {
    return received.messages().stream()
        .filter(message -> message.isCommittedInBackup)
        .findFirst()
        .map(message -> "%s starts over at %s".formatted(received.by(), message));
  }
}
