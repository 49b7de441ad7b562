package io.keelmq.broker.simulation.oracle;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** A topic has the number of queues that its owner has asked for, wherever they have moved. */
final class TrueQueues implements Check {
  private final Map<String, Integer> reported = new HashMap<>();

  @Override
  public Optional<String> queuesReported(String topic, int queues) {
    reported.put(topic, queues);
    return Optional.empty();
  }

  @Override
  public Optional<String> missing(Model model, Stage stage) {
    return model.topics.stream()
        .filter(topic -> reported.getOrDefault(topic.name(), 0) != topic.queues())
        .findFirst()
        .map(topic ->
            "topic %s has %s queues, expected %d"
                .formatted(topic.name(), reported.get(topic.name()), topic.queues()));
  }
}
