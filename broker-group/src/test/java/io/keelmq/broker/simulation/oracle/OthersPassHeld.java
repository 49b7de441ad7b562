package io.keelmq.broker.simulation.oracle;

import java.util.Optional;

/**
 * A message that a consumer does not finish delays no other message, except the later ones of its
 * message group in a FIFO group.
 */
final class OthersPassHeld implements Check {

  @Override
  public Optional<String> missing(Model model, Stage stage) {
    return model.subscriptions.stream()
        .filter(group -> stage == Stage.HOLDING)
        .flatMap(group ->
            group
                .open()
                .filter(message -> !group.isBlocked(message))
                .map(message ->
                    "%s does not get %s while it holds another message".formatted(group, message)))
        .findFirst();
  }
}
