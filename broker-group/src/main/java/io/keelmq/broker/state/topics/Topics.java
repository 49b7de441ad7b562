package io.keelmq.broker.state.topics;

import static io.keelmq.broker.state.model.Outcome.failedCheck;
import static io.keelmq.broker.state.model.Outcome.invalid;

import io.keelmq.broker.state.model.Capacity;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.Deduplication;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Names;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.rows.Capacities;
import io.keelmq.broker.state.rows.CatalogueRows;
import io.keelmq.broker.state.rows.Counters;
import io.keelmq.broker.state.rows.Deadlines;
import io.keelmq.broker.state.rows.Deadlines.Deadline;
import io.keelmq.broker.state.rows.Deadlines.Kind;
import io.keelmq.broker.state.rows.FeatureLevels;
import io.keelmq.broker.state.rows.LeaseSweeps;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.v1.log.DeleteTopic;
import io.keelmq.v1.log.PutTopic;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Topics by name. A deleted topic loses its name at once, and its rows step by step. Its id is
 * never reused, so the remaining rows are unreachable.
 *
 * <p>Owned by the apply thread.
 */
public final class Topics {

  /** The maximum number of topics, including those that the state machine creates itself. */
  public static final int MOST = Limits.MAX_TOPICS + 2 * Limits.MAX_CONSUMER_GROUPS;

  /** The same below the feature level at which limits can be set. */
  private static final int FIXED_MOST = 20_000;

  private final Tables tables;
  private final Counters counters;
  private final Deadlines deadlines;
  private final LeaseSweeps leases;
  private final HeldMessages held;
  private final Catalogue catalogue;
  private final AddedQueues added;

  public Topics(
      Tables tables,
      Counters counters,
      Deadlines deadlines,
      LeaseSweeps leases,
      HeldMessages held,
      Catalogue catalogue) {
    this.tables = tables;
    this.catalogue = catalogue;
    this.added = new AddedQueues(tables);
    this.held = held;
    this.counters = counters;
    this.deadlines = deadlines;
    this.leases = leases;
  }

  public static Optional<Topic> find(TableReads tables, String name) {
    return tables.get(Table.CATALOG, Keys.topic(name)).map(row -> Rows.topic(name, row));
  }

  public static Optional<Topic> find(TableReads tables, long topicId) {
    return tables
        .get(Table.CATALOG, Keys.topicName(topicId))
        .flatMap(row -> find(tables, new RowReader(row).text()));
  }

  /** By name. */
  public static List<Topic> all(TableReads tables) {
    byte[] all = Keys.prefix('T');
    var topics = new ArrayList<Topic>();
    for (var row : tables.range(Table.CATALOG, all, Keys.after(all), MOST)) {
      topics.add(Rows.topic(new RowReader(row.key()).skip(1).text(), row.value()));
    }
    topics.sort(Comparator.comparing(Topic::name));
    return topics;
  }

  public Outcome create(LogEntryInfo entry, PutTopic command) {
    Optional<Outcome> wrong =
        checkName(command.getTopic())
            .or(() -> checkQueues(command.getQueues()))
            .or(() ->
                checkLite(
                    command.getTopic(),
                    TopicType.ofCode(command.getTypeValue()),
                    command.getQueues(),
                    command.getLiteExpiryMillis()))
            .or(() ->
                checkRetention(
                    command.getTopic(), command.getRetentionMillis(), command.getRetentionBytes()))
            // Another group's topic could have the same name.
            .or(catalogue::checkIsFirst);
    if (wrong.isPresent()) {
      return wrong.get();
    }
    Optional<Topic> present = find(tables, command.getTopic());
    if (present.isPresent()) {
      return same(present.get(), command)
          ? Outcome.of(new Reply.TopicSettings(present.get()))
          : exists(present.get());
    }
    Optional<Outcome> refusal = checkNew(command.getTopic());
    if (refusal.isPresent()) {
      return refusal.get();
    }
    return make(
        entry,
        new Topic(
            0,
            command.getTopic(),
            TopicType.ofCode(command.getTypeValue()),
            command.getQueues(),
            command.getRetentionMillis(),
            command.getRetentionBytes(),
            Optional.empty(),
            command.getBrokerChoosesQueue(),
            Deduplication.ofCode(command.getDeduplicationValue()),
            List.of(),
            command.getLiteExpiryMillis()));
  }

  static Outcome exists(Topic topic) {
    return Outcome.rejected(
        Rejection.TOPIC_EXISTS,
        "topic " + topic.name() + " exists with other settings: " + settings(topic));
  }

  /** The rejection if clients cannot create a topic with this unused name; otherwise empty. */
  Optional<Outcome> checkNew(String name) {
    return checkCapacity().or(() -> NamespaceBindings.checkNew(tables, name));
  }

  private Optional<Outcome> checkCapacity() {
    long limit = Capacities.limit(tables, Capacity.TOPICS);
    return counters.get(Counters.TOPICS) < limit
        ? Optional.empty()
        : Optional.of(
            Capacities.reached(
                tables, Capacity.TOPICS, "there are " + limit + " topics: delete one first"));
  }

  static int most(TableReads tables) {
    return Capacities.canBeSet(tables) ? MOST : FIXED_MOST;
  }

  /** The same for a topic that the state machine creates itself, for which there is more space. */
  Optional<Outcome> checkInternalCapacity() {
    return counters.get(Counters.TOPICS) < most(tables)
        ? Optional.empty()
        : failedCheck(
            Rejection.TOO_MANY, "there are " + most(tables) + " topics: delete one first");
  }

  /**
   * @param settings all settings except the id
   */
  Outcome make(LogEntryInfo entry, Topic settings) {
    Topic topic = settings.withId(counters.nextId());
    tables.put(
        Table.CATALOG,
        Keys.topicName(topic.id()),
        new RowWriter(topic.name().length() + 2).text(topic.name()).done());
    counters.add(Counters.TOPICS, 1);
    added.created(topic);
    return changed(entry, topic);
  }

  public Outcome alter(LogEntryInfo entry, PutTopic command) {
    Optional<Topic> found = find(tables, command.getTopic());
    if (found.isEmpty()) {
      return notFound(command.getTopic());
    }
    Topic before = found.get();
    if (before.isInCatalogue()) {
      return Outcome.rejected(
          Rejection.INVALID,
          "topic "
              + before.name()
              + " is spread over broker groups, which all need the change: change it with PlaceTopic"
              + " in the first group");
    }
    int queues =
        command.getQueues() == Commands.SAME_QUEUES ? before.queues() : command.getQueues();
    long retentionMillis =
        command.getRetentionMillis() == Commands.SAME_RETENTION
            ? before.retentionMillis()
            : command.getRetentionMillis();
    long retentionBytes =
        command.hasRetentionBytes() ? command.getRetentionBytes() : before.retentionBytes();
    long liteExpiryMillis =
        command.hasLiteExpiryMillis() ? command.getLiteExpiryMillis() : before.liteExpiryMillis();
    Optional<Outcome> wrong =
        RetryTopics.checkChange(tables, before.name())
            .or(() -> checkQueues(queues))
            .or(() -> checkLite(before.name(), before.type(), queues, liteExpiryMillis));
    if (wrong.isPresent()) {
      return wrong.get();
    }
    if (queues != before.queues() && before.spread().isPresent()) {
      return Outcome.rejected(
          Rejection.INVALID,
          "topic " + before.name() + " has one queue in each broker group, not " + queues);
    }
    if (queues < before.queues()) {
      return Outcome.rejected(
          Rejection.INVALID,
          "topic %s has %s queues and cannot shrink to %s: queues can be added, not taken away"
              .formatted(before.name(), before.queues(), queues));
    }
    TopicType type =
        command.getTypeValue() == 0 ? before.type() : TopicType.ofCode(command.getTypeValue());
    wrong =
        checkRetention(before.name(), retentionMillis, retentionBytes)
            .or(() -> checkType(before, type));
    if (wrong.isPresent()) {
      return wrong.get();
    }
    return change(
        entry,
        before,
        new Topic(
            before.id(),
            before.name(),
            type,
            queues,
            retentionMillis,
            retentionBytes,
            before.spread(),
            command.hasBrokerChoosesQueue()
                ? command.getBrokerChoosesQueue()
                : before.brokerChoosesQueue(),
            command.hasDeduplication()
                ? Deduplication.ofCode(command.getDeduplicationValue())
                : before.deduplication(),
            before.growths(),
            liteExpiryMillis));
  }

  /** A dead letter topic keeps its type, because each broker group creates its part by itself. */
  Optional<Outcome> checkType(Topic before, TopicType wanted) {
    boolean mayChange =
        FeatureLevels.read(tables).allows(Feature.CHANGED_TYPES)
            && !before.name().startsWith(Names.DEAD_LETTERS);
    if (mayChange ? before.type().canBecome(wanted) : wanted == before.type()) {
      return Optional.empty();
    }
    return invalid(
        "topic %s is of type %s, which cannot become %s"
            .formatted(before.name(), before.type(), wanted));
  }

  /** Replaces the settings of a topic. */
  Outcome change(LogEntryInfo entry, Topic before, Topic after) {
    // First, so that a reader that finds a new queue also finds these rows.
    added.changed(before, after);
    Outcome outcome = changed(entry, after);
    if (after.retentionMillis() == before.retentionMillis() || after.retentionMillis() == 0) {
      return outcome;
    }
    // Messages that expire under the new retention are found queue by queue, beginning at once.
    for (int queue : before.ownQueues()) {
      deadlines.add(new Deadline(entry.timeMillis(), Kind.QUEUE_RETENTION, before.id(), queue));
    }
    return new Outcome(
        outcome.reply(),
        List.of(new Effect.TopicsChanged(), changeOf(after), new Effect.DueAt(entry.timeMillis())));
  }

  public Outcome delete(LogEntryInfo entry, DeleteTopic command) {
    Optional<Topic> found = find(tables, command.getTopic());
    if (command.hasCatalogueVersion()) {
      return copyDeletion(entry, found, command.getCatalogueVersion());
    }
    if (found.isEmpty()) {
      return notFound(command.getTopic());
    }
    Optional<Outcome> refusal =
        found.get().isInCatalogue() ? catalogue.checkIsFirst() : Optional.empty();
    if (refusal.isPresent()) {
      return refusal.get();
    }
    NamespaceBindings.deleted(tables, entry, command.getTopic());
    return remove(entry, found.get());
  }

  private Outcome copyDeletion(LogEntryInfo entry, Optional<Topic> found, long version) {
    Optional<Outcome> refusal = catalogue.checkFollows();
    if (refusal.isPresent()) {
      return refusal.get();
    }
    boolean isOutdated =
        catalogue.hasFollowed(version)
            || found
                .filter(Topic::isInCatalogue)
                .flatMap(Topic::spread)
                .filter(spread -> spread.version() < version)
                .isEmpty();
    return isOutdated ? Outcome.of(new Reply.Done()) : remove(entry, found.get());
  }

  Outcome remove(LogEntryInfo entry, Topic topic) {
    if (RetryTopics.isPart(tables, topic)) {
      tables.delete(Table.CATALOG, Keys.retryTopic(topic.id()));
    }
    if (topic.isInCatalogue()) {
      catalogue.deleted(entry, CatalogueRows.Kind.TOPIC, topic.id(), topic.name());
    }
    tables.delete(Table.CATALOG, Keys.topic(topic.name()));
    tables.delete(Table.CATALOG, Keys.topicName(topic.id()));
    tables.put(Table.META, Keys.topicsVersion(), Rows.int64(entry.index()));
    counters.add(Counters.TOPICS, -1);
    added.deleted(topic.id());
    Effect due = deadlines.add(new Deadline(entry.timeMillis(), Kind.SWEEP_TOPIC, topic.id(), 0));
    return Outcome.of(new Reply.Done(), new Effect.TopicsChanged(), changeOf(topic), due);
  }

  /**
   * Deletes some rows of a deleted topic.
   *
   * @param rows the maximum number of rows
   * @return true when none are left
   */
  public boolean sweep(long topicId, int rows) {
    int left = rows;
    left -= deleteRange(Table.RUNS, Keys.runsOfTopic(topicId), left);
    // Before the rows of the queues, among which is one end of each link.
    left -= RetryLinks.sweep(tables, topicId, left);
    left -= deleteRange(Table.CATALOG, Keys.queues(topicId), left);
    left -= held.sweep(topicId, left);
    for (var row : rangeOf(Table.CATALOG, Keys.committedOfTopic(topicId), left)) {
      long groupId = new RowReader(row.key()).skip(9).int64();
      tables.delete(Table.CATALOG, Keys.epoch(groupId, topicId));
      tables.delete(Table.CATALOG, row.key());
      left--;
    }
    return left > 0 && leases.topic(topicId, left) > 0;
  }

  public static Outcome notFound(String name) {
    return Outcome.rejected(
        Rejection.TOPIC_NOT_FOUND, "there is no topic \"" + name + "\": create it first");
  }

  private Outcome changed(LogEntryInfo entry, Topic topic) {
    tables.put(Table.CATALOG, Keys.topic(topic.name()), Rows.topic(topic));
    tables.put(Table.META, Keys.topicsVersion(), Rows.int64(entry.index()));
    return Outcome.of(new Reply.TopicSettings(topic), new Effect.TopicsChanged(), changeOf(topic));
  }

  private static Effect changeOf(Topic topic) {
    return new Effect.TopicChanged(topic.id(), topic.name());
  }

  private int deleteRange(Table table, byte[] prefix, int limit) {
    var rows = rangeOf(table, prefix, limit);
    rows.forEach(row -> tables.delete(table, row.key()));
    return rows.size();
  }

  private List<TableReads.Row> rangeOf(Table table, byte[] prefix, int limit) {
    return limit < 1 ? List.of() : tables.range(table, prefix, Keys.after(prefix), limit);
  }

  private static boolean same(Topic topic, PutTopic command) {
    return topic.type() == TopicType.ofCode(command.getTypeValue())
        && topic.queues() == command.getQueues()
        && topic.retentionMillis() == command.getRetentionMillis()
        && topic.retentionBytes() == command.getRetentionBytes()
        && topic.liteExpiryMillis() == command.getLiteExpiryMillis()
        && (topic.brokerChoosesQueue() || !command.getBrokerChoosesQueue())
        && Deduplication.ofCode(command.getDeduplicationValue()).accepts(topic);
  }

  private static String settings(Topic topic) {
    return "type "
        + topic.type()
        + ", "
        + topic.queues()
        + " queues, retention "
        + (topic.retentionMillis() == 0 ? "for ever" : topic.retentionMillis() + " ms")
        + (topic.liteExpiryMillis() == 0
            ? ""
            : ", names expire after " + topic.liteExpiryMillis() + " ms")
        + (topic.retentionBytes() == 0
            ? ""
            : ", at most " + topic.retentionBytes() + " bytes a queue");
  }

  static Optional<Outcome> checkName(String topic) {
    return Names.isTopic(topic)
        ? Optional.empty()
        : failedCheck(
            Rejection.ILLEGAL_TOPIC,
            "topic name \"%s\": expected 1 to %s of letters, digits, %%, _ and -"
                .formatted(topic, Limits.MAX_TOPIC_NAME));
  }

  static Optional<Outcome> checkQueues(int queues) {
    return queues >= 1 && queues <= Limits.MAX_QUEUES
        ? Optional.empty()
        : invalid(queues + " queues: expected 1 to " + Limits.MAX_QUEUES);
  }

  private static Optional<Outcome> checkLite(
      String topic, TopicType type, int queues, long expiryMillis) {
    if (type != TopicType.LITE) {
      return expiryMillis == 0
          ? Optional.empty()
          : invalid("only topics of type LITE have names that expire");
    }
    if (topic.startsWith(Names.DEAD_LETTERS) || topic.startsWith(Names.RETRIES)) {
      return invalid("a topic of dead letters or retries cannot be of type LITE");
    }
    if (queues != 1) {
      return invalid("a topic of type LITE has one queue, not " + queues);
    }
    return expiryMillis >= 0 && expiryMillis <= Limits.MAX_LITE_EXPIRY_MILLIS
        ? Optional.empty()
        : invalid(
            "names expire after %s ms: expected 0 (never) to %s"
                .formatted(expiryMillis, Limits.MAX_LITE_EXPIRY_MILLIS));
  }

  static Optional<Outcome> checkRetention(String topic, long millis, long bytes) {
    if (millis < 0 || millis > Limits.MAX_RETENTION_MILLIS) {
      return invalid(
          "retention of %s ms: expected 0 (for ever) to %s"
              .formatted(millis, Limits.MAX_RETENTION_MILLIS));
    }
    if (bytes < 0 || bytes > Limits.MAX_RETENTION_BYTES) {
      return invalid(
          "retention of %s bytes a queue: expected 0 (any number) to %s"
              .formatted(bytes, Limits.MAX_RETENTION_BYTES));
    }
    // Dead letters are stored among other messages, so their own size is unknown.
    return bytes > 0 && topic.startsWith(DeadLetters.TOPIC_PREFIX)
        ? invalid(
            "topic "
                + topic
                + " holds dead letters, which have no size of their own: limit them by time")
        : Optional.empty();
  }
}
