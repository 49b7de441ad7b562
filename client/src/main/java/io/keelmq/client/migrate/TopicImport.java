package io.keelmq.client.migrate;

import io.keelmq.client.KeelClient;
import io.keelmq.client.KeelException;
import io.keelmq.client.MessagePlace;
import io.keelmq.client.Producer;
import io.keelmq.client.Receipt;
import io.keelmq.client.StartAt;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.QueueProgress;
import io.keelmq.v1.QueueState;
import io.keelmq.v1.TopicType;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Copies one topic, each queue of the source into a queue of its own. Every copy names its origin,
 * so the topic itself shows where an interrupted import continues. For one thread.
 */
public final class TopicImport {
  /** The property with {@code broker/queue@offset}. */
  public static final String ORIGIN = "keelmq.imported_from";

  /**
   * The property with the offset that a copy must get. At another one, a copy before it is missing
   * or repeated.
   */
  private static final String OFFSET = "keelmq.imported_to";

  /**
   * @param present messages that earlier imports have copied
   * @param missed messages that the source has deleted after an earlier import
   */
  public record Result(long copied, long present, long missed, int groupsMoved) {}

  private final ImportSource source;
  private final KeelClient client;
  private final String topic;
  private List<ImportSource.Queue> queues = List.of();
  private long copied;
  private long present;
  private long missed;
  private long nextOffset;

  public TopicImport(ImportSource source, KeelClient client, String topic) {
    this.source = source;
    this.client = client;
    this.topic = topic;
  }

  /**
   * @param groups of the source; they exist here too
   */
  public Result run(TopicType type, List<ConsumerGroup> groups) throws IOException {
    // Before the queues are measured, so that no group is ahead of what is copied.
    Map<String, Map<Integer, Long>> offsets = offsets(groups, source.queues(topic));
    queues = source.queues(topic);
    if (client.admin().topics().stream().noneMatch(each -> each.getTopic().equals(topic))) {
      client.admin().createTopic(topic, type, queues.size(), Duration.ZERO);
    }
    List<QueueState> targets = targets();
    var starts = new ArrayList<Long>();
    // All queues are checked before the first one is changed.
    for (QueueState target : targets) {
      starts.add(start(target));
    }
    try (Producer producer = client.producer().open()) {
      for (int queue = 0; queue < queues.size(); queue++) {
        nextOffset = targets.get(queue).getEndOffset();
        copy(producer, queue, starts.get(queue));
      }
    }
    List<QueueState> filled = targets();
    for (QueueState target : filled) {
      if (target.getEndOffset() > 0) {
        origin(target.getQueue(), target.getEndOffset() - 1);
      }
    }
    int moved = 0;
    for (var group : offsets.entrySet()) {
      moved += move(group.getKey(), group.getValue(), filled) ? 1 : 0;
    }
    return new Result(copied, present, missed, moved);
  }

  private Map<String, Map<Integer, Long>> offsets(
      List<ConsumerGroup> groups, List<ImportSource.Queue> of) throws IOException {
    var offsets = new TreeMap<String, Map<Integer, Long>>();
    for (ConsumerGroup group : groups) {
      for (int queue = 0; queue < of.size(); queue++) {
        OptionalLong offset = source.offset(group.getConsumerGroup(), of.get(queue));
        if (offset.isPresent()) {
          offsets
              .computeIfAbsent(group.getConsumerGroup(), first -> new TreeMap<>())
              .put(queue, offset.getAsLong());
        }
      }
    }
    return offsets;
  }

  private List<QueueState> targets() throws IOException {
    List<QueueState> targets = client.admin().describeTopic(topic).getQueuesList();
    if (targets.size() != queues.size()) {
      throw new IOException(
          "topic %s has %d queues here and %d in the source: expected the same number"
              .formatted(topic, targets.size(), queues.size()));
    }
    return targets;
  }

  private long start(QueueState target) throws IOException {
    present += target.getEndOffset();
    long first = queues.get(target.getQueue()).firstOffset();
    long next =
        target.getEndOffset() == 0
            ? first
            : origin(target.getQueue(), target.getEndOffset() - 1) + 1;
    if (next > queues.get(target.getQueue()).endOffset()) {
      throw new IOException(
          "topic " + topic + " is shorter in the source than its copy: it was created again there");
    }
    missed += Math.max(0, first - next);
    return Math.max(first, next);
  }

  private void copy(Producer producer, int queue, long start) throws IOException {
    ImportSource.Queue from = queues.get(queue);
    for (long next = start; next < from.endOffset(); ) {
      ImportSource.Page page = source.read(from, next);
      if (page.nextOffset() <= next) {
        throw new IOException(
            "the source gives nothing at %s %s@%d".formatted(topic, from.name(), next));
      }
      store(producer, queue, page.messages());
      next = page.nextOffset();
    }
  }

  /** Stops at the first failure: after a later copy, the next import would skip the message. */
  private void store(Producer producer, int queue, List<ImportSource.Stored> messages)
      throws IOException {
    var receipts = new ArrayList<CompletableFuture<Receipt>>();
    String origin = "";
    try {
      for (ImportSource.Stored stored : messages) {
        origin = queues.get(queue).name() + "@" + stored.offset();
        CompletableFuture<Receipt> receipt =
            producer.send(
                stored
                    .message()
                    .queue(queue)
                    .property(ORIGIN, origin)
                    .property(OFFSET, Long.toString(nextOffset++))
                    .build());
        receipts.add(receipt);
        if (receipt.isCompletedExceptionally()) {
          break;
        }
      }
      receipts.forEach(CompletableFuture::join);
      copied += receipts.size();
    } catch (CompletionException | KeelException | IllegalArgumentException e) {
      throw new IOException(
          "topic %s stops at or before %s: %s".formatted(topic, origin, e.getMessage()), e);
    }
  }

  /** Never moves a group back, because it may consume here already. */
  private boolean move(String group, Map<Integer, Long> inSource, List<QueueState> targets)
      throws IOException {
    Map<Integer, Long> reached =
        client.admin().describeConsumerGroup(group).getQueuesList().stream()
            .filter(queue -> queue.getTopic().equals(topic))
            .collect(
                Collectors.toMap(
                    QueueProgress::getQueue,
                    queue -> Math.max(queue.getCommittedOffset(), queue.getCursorOffset())));
    var moves = new TreeMap<Integer, StartAt>();
    for (var each : inSource.entrySet()) {
      long offset = firstFrom(targets.get(each.getKey()), each.getValue());
      if (offset > reached.getOrDefault(each.getKey(), -1L)) {
        moves.put(each.getKey(), StartAt.offset(offset));
      }
    }
    if (!moves.isEmpty()) {
      client.admin().seek(group, topic, moves);
    }
    return !moves.isEmpty();
  }

  /** The first copy of a message at or after an offset of the source. */
  private long firstFrom(QueueState target, long sourceOffset) throws IOException {
    long low = target.getFirstOffset();
    for (long high = target.getEndOffset(); low < high; ) {
      long middle = low + (high - low) / 2;
      if (origin(target.getQueue(), middle) < sourceOffset) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  private long origin(int queue, long offset) throws IOException {
    String prefix = queues.get(queue).name() + "@";
    return client
        .inspector()
        .get(new MessagePlace(topic, queue, offset))
        .filter(
            found ->
                found.getMessage().getPropertiesOrDefault(OFFSET, "").equals(Long.toString(offset)))
        .map(found -> found.getMessage().getPropertiesOrDefault(ORIGIN, ""))
        .filter(origin -> origin.matches(Pattern.quote(prefix) + "\\d{1,18}"))
        .map(origin -> Long.parseLong(origin.substring(prefix.length())))
        .orElseThrow(
            () ->
                new IOException(
                    "offset %d in queue %d of topic %s is not the expected copy from %s: an import needs the topic for itself, without gaps; delete it to begin again"
                        .formatted(offset, queue, topic, queues.get(queue).name())));
  }
}
