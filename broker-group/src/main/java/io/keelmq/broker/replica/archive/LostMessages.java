package io.keelmq.broker.replica.archive;

import io.keelmq.broker.replica.retention.LiveBodies;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.v1.Loss;
import io.keelmq.v1.LostRange;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Collects the rows whose bodies are lost, and describes them for an operator. For one thread. */
public final class LostMessages {

  private final StateView state;
  private final int maxRanges;
  private final Loss.Builder loss = Loss.newBuilder();

  /** The ranges that the next row may continue, by topic id and queue. */
  private final Map<List<Long>, LostRange.Builder> last = new HashMap<>();

  /**
   * @param maxRanges further ranges are only counted
   */
  public LostMessages(StateView state, int maxRanges) {
    this.state = state;
    this.maxRanges = maxRanges;
  }

  /** The rows of a queue should come in the order of their offsets. */
  public void add(LiveBodies.Body body) {
    // The rows of a deleted topic are removed over time, and no consumer waits for them.
    Optional<Topic> topic = state.topic(body.topicId());
    if (topic.isEmpty()) {
      return;
    }
    StoredRun run = body.run();
    loss.setMessages(loss.getMessages() + run.count());
    List<Long> queue = List.of(body.topicId(), (long) body.queue());
    LostRange.Builder range = last.get(queue);
    if (range != null
        && (body.isPending()
            || range.getFirstOffset() + range.getMessages() == run.firstOffset())) {
      range.setMessages(range.getMessages() + run.count());
    } else if (loss.getRangesCount() < maxRanges) {
      last.put(
          queue,
          loss.addRangesBuilder()
              .setTopic(topic.get().name())
              .setQueue(body.isPending() ? -1 : body.queue())
              .setFirstOffset(body.isPending() ? 0 : run.firstOffset())
              .setMessages(run.count()));
    }
  }

  public long messages() {
    return loss.getMessages();
  }

  public Loss loss() {
    return loss.build();
  }
}
