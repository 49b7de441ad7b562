package io.keelmq.broker.simulation.oracle;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Every queue of the dead letter topic has the retention that the operator has set last. */
final class TrueRetention implements Check {
  private final Map<Integer, Long> reported = new TreeMap<>();
  private long wanted;

  @Override
  public Optional<String> retentionSet(long millis) {
    wanted = millis;
    return Optional.empty();
  }

  @Override
  public Optional<String> retentionReported(int queue, long millis) {
    reported.put(queue, millis);
    return Optional.empty();
  }

  @Override
  public Optional<String> missing(Model model, Stage stage) {
    return reported.entrySet().stream()
        .filter(queue -> queue.getValue() != wanted)
        .findFirst()
        .map(queue ->
            "dead letter queue %d has retention %d ms, expected %d"
                .formatted(queue.getKey(), queue.getValue(), wanted));
  }
}
