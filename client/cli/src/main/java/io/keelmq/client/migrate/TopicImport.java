package io.keelmq.client.migrate;

import io.keelmq.client.KeelClient;
import io.keelmq.client.MessagePlace;
import io.keelmq.client.Producer;
import io.keelmq.client.StartAt;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.QueueProgress;
import io.keelmq.v1.QueueState;
import io.keelmq.v1.TopicType;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Copies one topic, each queue of the source into a queue of its own. Every copy names its origin,
 * so the topic itself shows where an interrupted import continues. For one thread.
 */
public final class TopicImport {
  /** Each worker has one page and one unpacked message in memory. */
  private static final int WORKERS = 8;

  private static final long BUFFER_BYTES = 32 << 20;

  /** How long a copy may wait for buffer space, and then for its receipt. */
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /**
   * @param present messages that earlier imports have copied
   * @param missed messages that the source has deleted before this import reached them
   * @param skipped messages that were refused or unreadable
   */
  public record Result(long copied, long present, long missed, long skipped, int groupsMoved) {}

  private final ImportSource source;
  private final KeelClient client;
  private final String topic;
  private final ImportReport report;
  private List<ImportSource.Queue> queues = List.of();

  public TopicImport(ImportSource source, KeelClient client, String topic, ImportReport report) {
    this.source = source;
    this.client = client;
    this.topic = topic;
    this.report = report;
  }

  /**
   * @param groups of the source; they exist here too
   */
  public Result run(TopicType type, List<ConsumerGroup> groups) throws IOException {
    // Before the queues are measured, so that no group is ahead of what is copied.
    Map<String, Map<String, Long>> offsets = source.offsets(topic);
    queues = source.queues(topic);
    if (client.admin().topics().stream().noneMatch(each -> each.getTopic().equals(topic))) {
      client.admin().createTopic(topic, type, queues.size(), Duration.ZERO);
    }
    try (var lock = new ImportLock(client, topic, report)) {
      lock.take();
      List<QueueState> before = targets();
      List<QueueCopy> copies = copy(before);
      List<QueueState> filled = targets();
      for (QueueState target : filled) {
        if (target.getEndOffset() > 0) {
          origin(target.getQueue(), target.getEndOffset() - 1);
        }
      }
      int moved = 0;
      for (ConsumerGroup group : groups) {
        Map<String, Long> inSource = offsets.get(group.getConsumerGroup());
        if (inSource != null) {
          noteLag(group, inSource);
          moved += move(group.getConsumerGroup(), inSource, filled) ? 1 : 0;
        }
      }
      reportNew(copies);
      return new Result(
          copies.stream().mapToLong(QueueCopy::copied).sum(),
          before.stream().mapToLong(QueueState::getEndOffset).sum(),
          copies.stream().mapToLong(QueueCopy::missed).sum(),
          copies.stream().mapToLong(QueueCopy::skipped).sum(),
          moved);
    }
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

  private List<QueueCopy> copy(List<QueueState> targets) throws IOException {
    try (Producer producer =
        client
            .producer()
            .bufferBytes(BUFFER_BYTES)
            .maxBlock(PATIENCE)
            .deliveryTimeout(PATIENCE)
            .open()) {
      var copies = new ArrayList<QueueCopy>();
      // All queues are checked before the first one is changed.
      for (QueueState target : targets) {
        copies.add(
            new QueueCopy(
                source, queues.get(target.getQueue()), start(target), target, producer, report));
      }
      runSideBySide(copies);
      return copies;
    }
  }

  private long start(QueueState target) throws IOException {
    ImportSource.Queue from = queues.get(target.getQueue());
    if (target.getEndOffset() == 0) {
      return from.firstOffset();
    }
    long next = origin(target.getQueue(), target.getEndOffset() - 1) + 1;
    if (next > from.endOffset()) {
      throw new IOException(
          "topic " + topic + " is shorter in the source than its copy: it was created again there");
    }
    return next;
  }

  /** A queue that fails does not stop the others. */
  private static void runSideBySide(List<QueueCopy> copies) throws IOException {
    var failures = new ConcurrentLinkedQueue<IOException>();
    ExecutorService workers = Executors.newFixedThreadPool(WORKERS);
    try {
      CompletableFuture.allOf(
              copies.stream()
                  .map(copy -> CompletableFuture.runAsync(() -> runOne(copy, failures), workers))
                  .toArray(CompletableFuture<?>[]::new))
          .join();
    } finally {
      workers.shutdown();
    }
    if (!failures.isEmpty()) {
      throw new IOException(
          failures.stream().map(IOException::getMessage).sorted().collect(Collectors.joining("\n")),
          failures.peek());
    }
  }

  private static void runOne(QueueCopy copy, Collection<IOException> failures) {
    try {
      copy.run();
    } catch (IOException e) {
      failures.add(e);
    }
  }

  private void reportNew(List<QueueCopy> copies) throws IOException {
    long arrived =
        source.queues(topic).stream().mapToLong(ImportSource.Queue::endOffset).sum()
            - copies.stream().mapToLong(QueueCopy::nextOffset).sum();
    if (arrived > 0) {
      report.omitted(
          new Omission(
              Omission.Kind.NEW,
              arrived,
              "topic " + topic,
              "arrived during the import: stop the producers, and import again"));
    }
  }

  private void noteLag(ConsumerGroup group, Map<String, Long> inSource) {
    long lag = 0;
    for (ImportSource.Queue queue : queues) {
      long offset = inSource.getOrDefault(queue.name(), 0L);
      lag += Math.max(0, queue.endOffset() - Math.max(queue.firstOffset(), offset));
    }
    if (lag > 0) {
      report.note(
          "group %s has a lag of %d in topic %s: %s"
              .formatted(
                  group.getConsumerGroup(),
                  lag,
                  topic,
                  group.getFifo()
                      ? "new messages can overtake these, so let it consume them in the source"
                      : "it gets these messages here"));
    }
  }

  /** Never moves a group back, because it may consume here already. */
  private boolean move(String group, Map<String, Long> inSource, List<QueueState> targets)
      throws IOException {
    Map<Integer, Long> reached =
        client.admin().describeConsumerGroup(group).getQueuesList().stream()
            .filter(queue -> queue.getTopic().equals(topic))
            .collect(
                Collectors.toMap(
                    QueueProgress::getQueue,
                    queue -> Math.max(queue.getCommittedOffset(), queue.getCursorOffset())));
    var moves = new TreeMap<Integer, StartAt>();
    long ahead = 0;
    for (QueueState target : targets) {
      int queue = target.getQueue();
      long offset = firstFrom(target, inSource.getOrDefault(queues.get(queue).name(), 0L));
      if (offset > reached.getOrDefault(queue, -1L)) {
        moves.put(queue, StartAt.offset(offset));
      } else {
        ahead += reached.get(queue) - offset;
      }
    }
    if (ahead > 0) {
      report.note(
          "group %s is ahead of the source by %d in topic %s, and is not moved back"
              .formatted(group, ahead, topic));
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
                found
                    .getMessage()
                    .getPropertiesOrDefault(QueueCopy.OFFSET, "")
                    .equals(Long.toString(offset)))
        .map(found -> found.getMessage().getPropertiesOrDefault(QueueCopy.ORIGIN, ""))
        .filter(origin -> origin.matches(Pattern.quote(prefix) + "\\d{1,18}"))
        .map(origin -> Long.parseLong(origin.substring(prefix.length())))
        .orElseThrow(
            () ->
                new IOException(
                    "offset %d in queue %d of topic %s is not the expected copy from %s: an import needs the topic for itself, without gaps; delete it to begin again"
                        .formatted(offset, queue, topic, queues.get(queue).name())));
  }
}
