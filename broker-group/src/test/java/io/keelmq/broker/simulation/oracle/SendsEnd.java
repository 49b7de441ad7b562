package io.keelmq.broker.simulation.oracle;

import java.util.Optional;

/** Without faults, every message is acknowledged that its producer has not given up. */
final class SendsEnd implements Check {

  @Override
  public Optional<String> missing(Model model, Stage stage) {
    return model.topics.stream()
        .flatMap(topic -> topic.messages.stream())
        .filter(message -> message.acknowledgedAt == Model.NEVER && !message.isGivenUp)
        .findFirst()
        .map(message -> message + " is not acknowledged");
  }
}
