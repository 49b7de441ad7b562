package io.keelmq.broker.state.machine;

import io.keelmq.broker.state.model.Topic;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The topics whose settings meet a condition. It reads only the topics that have changed. For one
 * thread at a time.
 */
public final class TopicSelection {

  private final Predicate<Topic> condition;
  private final Map<String, Topic> selected = new TreeMap<>();
  private Optional<ChangedRows> source = Optional.empty();
  private long position;

  /**
   * @param condition always gives the same answer for the same settings
   */
  public TopicSelection(Predicate<Topic> condition) {
    this.condition = condition;
  }

  /** By name. The state may be that of another replica than in the call before. */
  public List<Topic> in(StateView state) {
    ChangedRows changes = state.changes();
    long next = changes.position();
    Optional<List<String>> names =
        source.filter(changes::equals).flatMap(same -> same.topicsAfter(position));
    if (names.isPresent()) {
      for (String name : names.get()) {
        selected.remove(name);
        state.topic(name).ifPresent(this::offer);
      }
    } else {
      selected.clear();
      state.topics().forEach(this::offer);
    }
    source = Optional.of(changes);
    position = next;
    return List.copyOf(selected.values());
  }

  private void offer(Topic topic) {
    if (condition.test(topic)) {
      selected.put(topic.name(), topic);
    }
  }
}
