package io.keelmq.broker.state.offsets;

import static io.keelmq.broker.state.model.Outcome.invalid;

import io.keelmq.broker.state.leases.LeaseQueries;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords.ConsumerGroup;
import io.keelmq.broker.state.model.StateRecords.Cursor;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.Deadlines;
import io.keelmq.broker.state.rows.FeatureLevels;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.broker.state.topics.ConsumerGroups;
import io.keelmq.broker.state.topics.HeldMessages;
import io.keelmq.broker.state.topics.HoleIndex;
import io.keelmq.broker.state.topics.Queues;
import io.keelmq.broker.state.topics.RetryMarks;
import io.keelmq.broker.state.topics.RetryTopics;
import io.keelmq.broker.state.topics.Subscriptions;
import io.keelmq.broker.state.topics.Topics;
import io.keelmq.v1.log.ConvertConsumerGroup;
import io.keelmq.v1.log.LogQueueOffset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;

/**
 * Changes the kind of a consumer group. Each subscription ends, which fences its readers and voids
 * its leases, and begins again at the first message that is not consumed. Where that is not known,
 * it begins at the first message of the queue: the group gets too many rather than too few.
 *
 * <p>Owned by the apply thread.
 */
public final class Conversions {
  private final Tables tables;
  private final ConsumerGroups groups;
  private final RetryTopics retryTopics;
  private final Subscriptions subscriptions;

  public Conversions(
      Tables tables, Deadlines deadlines, ConsumerGroups groups, RetryTopics retryTopics) {
    this.tables = tables;
    this.groups = groups;
    this.retryTopics = retryTopics;
    this.subscriptions = new Subscriptions(tables, deadlines);
  }

  /** The topics to which a group is subscribed, without its retry topic. */
  public static List<Topic> topics(TableReads tables, ConsumerGroup group) {
    Optional<Topic> retries = RetryTopics.part(tables, group.name());
    return Subscriptions.topics(tables, group.id()).stream()
        .filter(topic -> retries.filter(topic::equals).isEmpty())
        .toList();
  }

  /** Why a group cannot get these settings; empty if it can, or has them. */
  public static Optional<String> obstacle(
      TableReads tables, ConsumerGroup group, ConsumerGroupSettings wanted) {
    String subject = "consumer group " + group.name();
    if (group.kind() == wanted.kind()) {
      // The catalogue may have another kind than the broker groups in which the group is used.
      return ConsumerGroups.isSame(group.settings(), wanted) || topics(tables, group).isEmpty()
          ? Optional.empty()
          : Optional.of(subject + " is already " + group.settings().describe());
    }
    if (RetryTopics.part(tables, group.name()).filter(part -> isNeeded(tables, part)).isPresent()) {
      return Optional.of(subject + " has retries: let its consumers finish them first");
    }
    List<Topic> topics = topics(tables, group);
    return checkSize(group, topics)
        .or(() ->
            batches(tables, group, topics) <= Limits.MAX_BATCHES_PER_QUEUE
                ? Optional.empty()
                : Optional.of(
                    subject
                        + " has more than "
                        + Limits.MAX_BATCHES_PER_QUEUE
                        + " batches that are not settled: let its consumers settle them first"));
  }

  private static boolean isNeeded(TableReads tables, Topic part) {
    var queue = Queues.find(tables, part.id(), RetryTopics.ownQueue(tables));
    long next = Math.max(queue.firstOffset(), RetryTopics.consumed(tables, part));
    return !HeldMessages.runs(tables, part.id(), Optional.empty(), 1).isEmpty()
        || RetryMarks.closedFrom(tables, part.id(), next)
            < HoleIndex.of(tables, part.id(), RetryTopics.ownQueue(tables))
                .countOutside(next, queue.endOffset());
  }

  private static Optional<String> checkSize(ConsumerGroup group, List<Topic> topics) {
    int queues = topics.stream().mapToInt(Topic::queues).sum();
    return queues <= Limits.MAX_CONVERTED_QUEUES
        ? Optional.empty()
        : Optional.of(
            "consumer group %s consumes %s queues: expected at most %s"
                .formatted(group.name(), queues, Limits.MAX_CONVERTED_QUEUES));
  }

  /** The number of rows among which the lowest outstanding offsets are searched. */
  private static long batches(TableReads tables, ConsumerGroup group, List<Topic> topics) {
    long batches = 0;
    for (Topic topic : topics) {
      for (int queue : topic.ownQueues()) {
        batches +=
            Subscriptions.cursor(tables, new Subscription(topic.id(), group.id(), queue))
                .map(Cursor::batches)
                .orElse(0);
      }
    }
    return batches;
  }

  public Outcome apply(LogEntryInfo entry, ConvertConsumerGroup command) {
    ConsumerGroupSettings settings = ConsumerGroupSettings.of(command.getTo());
    Optional<ConsumerGroup> found =
        ConsumerGroups.findNamed(tables, command.getTo().getConsumerGroup());
    if (found.isEmpty()) {
      return ConsumerGroups.notFound(command.getTo().getConsumerGroup());
    }
    ConsumerGroup before = found.get();
    Optional<Outcome> refusal =
        check(command).or(() -> obstacle(tables, before, settings).map(Conversions::refused));
    if (refusal.isPresent()) {
      return refusal.get();
    }
    // A repeat must not disturb the consumers that have started meanwhile.
    boolean changesKind = before.kind() != settings.kind();
    var topics = new ArrayList<Topic>(changesKind ? topics(tables, before) : List.of());
    command.getTopicsList().stream()
        .distinct()
        .flatMap(name -> Topics.find(tables, name).stream())
        .filter(topic -> !Subscriptions.exists(tables, before.id(), topic.id()))
        .filter(topic -> !queues(topic).isEmpty())
        .forEach(topics::add);
    return checkSize(before, topics)
        .map(Conversions::refused)
        .orElseGet(() -> convert(entry, before, settings, topics));
  }

  private Outcome convert(
      LogEntryInfo entry, ConsumerGroup before, ConsumerGroupSettings wanted, List<Topic> topics) {
    var effects = new ArrayList<Effect>();
    var positions = new LinkedHashMap<Topic, List<LogQueueOffset>>();
    for (Topic topic : topics) {
      positions.put(topic, positions(topic, before));
      effects.addAll(subscriptions.end(entry, topic, before));
      effects.add(new Effect.OffsetsReset(before.name(), topic.name()));
    }
    if (!ConsumerGroups.isSame(before.settings(), wanted)) {
      effects.addAll(retryTopics.delete(entry, before.name()));
      groups.put(entry, before.name(), before.id(), wanted);
    }
    ConsumerGroup after = ConsumerGroups.find(tables, before.id()).orElseThrow();
    positions.forEach((topic, offsets) -> {
      subscriptions.subscribe(topic, after);
      if (after.kind() == ConsumptionKind.LEASE) {
        effects.addAll(subscriptions.seek(entry, topic, after, offsets));
      } else {
        offsets.forEach(to -> groups.putOffset(topic, after.id(), to.getQueue(), to.getOffset()));
      }
    });
    return new Outcome(new Reply.Done(), effects);
  }

  /**
   * A move may be about to subscribe the group with its old kind, which an unused group would take.
   */
  private List<Integer> queues(Topic topic) {
    return FeatureLevels.read(tables).allows(Feature.CONVERTED_OPENING_QUEUES)
        ? topic.ownQueues()
        : topic.readableQueues();
  }

  private List<LogQueueOffset> positions(Topic topic, ConsumerGroup group) {
    var positions = new ArrayList<LogQueueOffset>();
    for (int queue : queues(topic)) {
      long first = Queues.find(tables, topic.id(), queue).firstOffset();
      long consumed = consumed(new Subscription(topic.id(), group.id(), queue), group.kind());
      positions.add(
          LogQueueOffset.newBuilder().setQueue(queue).setOffset(Math.max(first, consumed)).build());
    }
    return positions;
  }

  private long consumed(Subscription at, ConsumptionKind kind) {
    if (kind == ConsumptionKind.OFFSET
        || Subscriptions.isImported(tables, at.groupId(), at.topicId())) {
      byte[] key = Keys.committed(at.topicId(), at.groupId(), at.queue());
      return Rows.int64(tables.get(Table.CATALOG, key), 0);
    }
    if (Subscriptions.isStartUndecided(tables, at)) {
      return 0;
    }
    long outstanding = LeaseQueries.lowestOutstanding(tables, at);
    // The consumers that start after the conversion may have a filter that wants these messages.
    return FeatureLevels.read(tables).allows(Feature.KEPT_FIFO_MESSAGES)
        ? Math.min(outstanding, LeaseQueries.lowestUnclaimed(tables, at))
        : outstanding;
  }

  private static Optional<Outcome> check(ConvertConsumerGroup command) {
    if (command.getTopicsCount() > Limits.MAX_CONVERTED_QUEUES) {
      return Optional.of(
          refused(
              command.getTopicsCount()
                  + " topics: expected at most "
                  + Limits.MAX_CONVERTED_QUEUES));
    }
    return command.getTo().getFromLatest()
        ? invalid("a converted group skips no message: leave out from latest")
        : ConsumerGroups.check(ConsumerGroupSettings.of(command.getTo()));
  }

  private static Outcome refused(String why) {
    return Outcome.rejected(Rejection.NOT_CONVERTIBLE, why);
  }
}
