package io.keelmq.broker.state.topics;

import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.StateRecords.ConsumerGroup;
import io.keelmq.broker.state.model.StateRecords.Cursor;
import io.keelmq.broker.state.model.StateRecords.Unannounced;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.CatalogueRows;
import io.keelmq.broker.state.rows.Deadlines;
import io.keelmq.broker.state.rows.Deadlines.Deadline;
import io.keelmq.broker.state.rows.FeatureLevels;
import io.keelmq.broker.state.rows.LeaseKeys;
import io.keelmq.broker.state.rows.LeaseRows;
import io.keelmq.broker.state.rows.LiteKeys;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.v1.log.LogQueueOffset;
import io.keelmq.v1.log.StartSubscription;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Where consumer groups start in the queues of a topic. A group's first subscription sets the start
 * offsets for the existing queues. In a queue that is added to the topic later, the group starts at
 * the first message, also if it subscribed in another broker group; see {@link AddedQueues}.
 *
 * <p>In a topic of several broker groups, a start at the latest message is <i>tentative</i> until
 * it is known that no other broker group has an earlier one. Queues in which it skips messages
 * deliver nothing until then, so that their cursors can still move back.
 *
 * <p>An <i>imported</i> start has committed offsets, but no subscription. The first subscription,
 * of either kind, begins at them. It counts as older than all queues and messages of the topic.
 *
 * <p>Owned by the apply thread.
 */
public final class Subscriptions {

  /** The values of a row of {@link Keys#unannounced}. */
  private static final byte[] TENTATIVE = {1};

  private static final byte[] DECIDED = {};

  /** The start time of an imported group; 0 would mean that it is not known. */
  private static final long BEFORE_ALL_MILLIS = 1;

  private final Tables tables;
  private final Deadlines deadlines;
  private final MissedMessages missed;

  public Subscriptions(Tables tables, Deadlines deadlines) {
    this.tables = tables;
    this.deadlines = deadlines;
    this.missed = new MissedMessages(tables);
  }

  public static boolean exists(TableReads tables, long groupId, long topicId) {
    return storedEpoch(tables, groupId, topicId, -1) >= 0;
  }

  /** Whether the group has imported offsets in the topic, and is not subscribed yet. */
  public static boolean isImported(TableReads tables, long groupId, long topicId) {
    return !exists(tables, groupId, topicId) && hasStartQueues(tables, groupId, topicId);
  }

  /** Whether the group is subscribed or imported. It stays true while an imported group begins. */
  public static boolean hasPosition(TableReads tables, long groupId, long topicId) {
    return exists(tables, groupId, topicId) || hasStartQueues(tables, groupId, topicId);
  }

  private static boolean hasStartQueues(TableReads tables, long groupId, long topicId) {
    return tables.get(Table.LEASES, LeaseKeys.startQueues(topicId, groupId)).isPresent();
  }

  /** The existing topics for which {@link #isImported} holds, by id. */
  public static List<Topic> importedTopics(TableReads tables, long groupId) {
    return topics(tables, groupId, false)
        .filter(topic -> hasStartQueues(tables, groupId, topic.id()))
        .toList();
  }

  /** The existing topics to which a group is subscribed, by id. */
  public static List<Topic> topics(TableReads tables, long groupId) {
    return topics(tables, groupId, true).toList();
  }

  private static Stream<Topic> topics(TableReads tables, long groupId, boolean subscribed) {
    byte[] epochs = Keys.epochs(groupId);
    return tables.range(Table.CATALOG, epochs, Keys.after(epochs), Topics.most(tables)).stream()
        .filter(row -> (new RowReader(row.value()).int64() >= 0) == subscribed)
        .flatMap(row -> Topics.find(tables, new RowReader(row.key()).skip(9).int64()).stream());
  }

  /** Survives the end of a subscription, so that a reader of that one stays fenced. */
  public static long epoch(TableReads tables, long groupId, long topicId) {
    long stored = storedEpoch(tables, groupId, topicId, 0);
    return stored < 0 ? ~stored : stored;
  }

  private static long storedEpoch(TableReads tables, long groupId, long topicId, long absent) {
    return Rows.int64(tables.get(Table.CATALOG, Keys.epoch(groupId, topicId)), absent);
  }

  /** Empty until the group subscribes to the topic. */
  public static Optional<Cursor> cursor(TableReads tables, Subscription at) {
    Optional<Cursor> stored = tables.get(Table.LEASES, LeaseKeys.cursor(at)).map(LeaseRows::cursor);
    if (stored.isPresent()) {
      return stored;
    }
    return exists(tables, at.groupId(), at.topicId())
        ? Optional.of(startAt(tables, at, 0))
        : Optional.empty();
  }

  /**
   * The number of queues that the topic had when a subscribed group started. Empty if the topic got
   * no queue since feature level 5.
   */
  public static OptionalInt startQueues(TableReads tables, long groupId, long topicId) {
    OptionalInt stored =
        Rows.queueNumber(tables.get(Table.LEASES, LeaseKeys.startQueues(topicId, groupId)));
    return stored.isPresent() ? stored : AddedQueues.first(tables, topicId);
  }

  /** Whether what another broker group reports may still move the cursor back. */
  public static boolean isStartUndecided(TableReads tables, Subscription at) {
    return mayStartEarlier(tables, at) && isAtUndecidedStart(tables, at);
  }

  private static boolean mayStartEarlier(TableReads tables, Subscription at) {
    return isStartTentative(tables, at.groupId(), at.topicId())
        || at.queue() >= AddedQueues.inheritsFrom(tables, at.topicId()).orElse(Integer.MAX_VALUE);
  }

  public static boolean isStartTentative(TableReads tables, long groupId, long topicId) {
    return tables
        .get(Table.CATALOG, Keys.unannounced(topicId, groupId))
        .filter(row -> Arrays.equals(row, TENTATIVE))
        .isPresent();
  }

  private static boolean isAtUndecidedStart(TableReads tables, Subscription at) {
    long start = Rows.int64(tables.get(Table.LEASES, LeaseKeys.undecidedStart(at)), -1);
    return start >= 0 && cursor(tables, at).filter(startAt(tables, at, start)::equals).isPresent();
  }

  private static Cursor startAt(TableReads tables, Subscription at, long offset) {
    byte[] key = LeaseKeys.firstGeneration(at.topicId(), at.groupId());
    return new Cursor((int) Rows.int64(tables.get(Table.LEASES, key), 0), offset, 0, 0, 0, 0);
  }

  /** The log time at which a subscribed group started, in any broker group; 0 if not known. */
  public static long startMillis(TableReads tables, long groupId, long topicId) {
    return Rows.int64(tables.get(Table.LEASES, LeaseKeys.startTime(topicId, groupId)), 0);
  }

  /**
   * Present if the first consumer has made a group from the earliest message start at the latest
   * one; see {@link StartSubscription}. It follows the start time in its row.
   */
  public static OptionalLong youngMillis(TableReads tables, long groupId, long topicId) {
    return tables.get(Table.LEASES, LeaseKeys.startTime(topicId, groupId)).stream()
        .map(row -> new RowReader(row).skip(Long.BYTES))
        .filter(RowReader::hasMore)
        .mapToLong(RowReader::int64)
        .findFirst();
  }

  /** The subscriptions that started here and are not announced yet, ascending. */
  public static List<Unannounced> unannounced(TableReads tables, Unannounced after, int limit) {
    byte[] from = Keys.unannounced(after.topicId(), after.groupId() + 1);
    return tables.range(Table.CATALOG, from, Keys.after(Keys.prefix('S')), limit).stream()
        .map(row -> new RowReader(row.key()).skip(1))
        .map(key -> new Unannounced(key.int64(), key.int64()))
        .toList();
  }

  /** Gives a group that is not subscribed an imported start, unless it has one. */
  void startImport(Topic topic, ConsumerGroup group) {
    if (!isImported(tables, group.id(), topic.id())) {
      putStartQueues(topic, group, 0);
      putStartTime(topic, group, BEFORE_ALL_MILLIS);
      missed.begins(topic, group.id());
      // The sweep of a deleted group finds its topics by this row.
      putEpoch(topic, group, ~epoch(tables, group.id(), topic.id()));
    }
  }

  private void beginImported(Topic topic, ConsumerGroup group) {
    putEpoch(topic, group, epoch(tables, group.id(), topic.id()));
    for (int queue : topic.ownQueues()) {
      var at = new Subscription(topic.id(), group.id(), queue);
      byte[] key = Keys.committed(topic.id(), group.id(), queue);
      long offset =
          Rows.int64(
              tables.get(Table.CATALOG, key), Queues.find(tables, topic.id(), queue).firstOffset());
      missed.countUnread(at, Rows.int64(tables.get(Table.CATALOG, key), 0));
      if (group.kind() == ConsumptionKind.LEASE) {
        put(at, startAt(tables, at, offset));
        deleteIfPresent(Table.CATALOG, key);
      } else {
        tables.put(Table.CATALOG, key, Rows.int64(offset));
      }
      wakeImportedRetries(at);
    }
  }

  private void endImport(Topic topic, ConsumerGroup group) {
    for (int queue : topic.ownQueues()) {
      var at = new Subscription(topic.id(), group.id(), queue);
      deleteOffset(at);
      wakeImportedRetries(at);
    }
    deleteStart(topic, group);
    if (epoch(tables, group.id(), topic.id()) == 0) {
      // The group has never consumed the topic, and this row would count as a use.
      tables.delete(Table.CATALOG, Keys.epoch(group.id(), topic.id()));
      missed.forget(topic, group.id());
    }
  }

  private void wakeImportedRetries(Subscription at) {
    if (tables.get(Table.LEASES, LeaseKeys.importedRetryCount(at)).isPresent()) {
      deadlines.addDue(Deadlines.Kind.IMPORTED_RETRIES, at);
    }
  }

  private void putEpoch(Topic topic, ConsumerGroup group, long stored) {
    tables.put(Table.CATALOG, Keys.epoch(group.id(), topic.id()), Rows.int64(stored));
  }

  /** Subscribes a group of either kind. Does nothing if the group is already subscribed. */
  public void subscribe(Topic topic, ConsumerGroup group) {
    subscribe(topic, group, 0);
  }

  /** See {@link StartSubscription}. */
  List<Effect> start(
      LogEntryInfo entry,
      Topic topic,
      ConsumerGroup group,
      long startMillis,
      OptionalLong youngMillis) {
    if (exists(tables, group.id(), topic.id())) {
      // If the first consumers of two broker groups disagree, the group skips nothing.
      boolean disagree =
          youngMillis.isEmpty() && youngMillis(tables, group.id(), topic.id()).isPresent();
      return startMillis > 0 && isStartTentative(tables, group.id(), topic.id())
          ? decide(topic, group, disagree ? BEFORE_ALL_MILLIS : startMillis)
          : List.of();
    }
    if (youngMillis.isPresent()
        && !group.settings().fromLatest()
        && !isImported(tables, group.id(), topic.id())) {
      putStart(topic, group, startMillis, youngMillis);
    }
    if (startMillis == 0 && isImported(tables, group.id(), topic.id())) {
      tables.put(Table.CATALOG, Keys.unannounced(topic.id(), group.id()), DECIDED);
    } else if (startMillis == 0) {
      startUnannounced(topic, group, entry.timeMillis());
    }
    subscribe(topic, group, startMillis);
    return List.of();
  }

  private void startUnannounced(Topic topic, ConsumerGroup group, long startMillis) {
    putStartTime(topic, group, startMillis);
    tables.put(
        Table.CATALOG,
        Keys.unannounced(topic.id(), group.id()),
        startsAtLatest(topic, group) ? TENTATIVE : DECIDED);
  }

  /** Ends a tentative start. The earlier of the two times holds. */
  private List<Effect> decide(Topic topic, ConsumerGroup group, long startMillis) {
    boolean isEarlier = startMillis < startMillis(tables, group.id(), topic.id());
    if (isEarlier) {
      putStartTime(topic, group, startMillis);
    }
    var effects = new ArrayList<Effect>();
    for (int queue : topic.ownQueues()) {
      var at = new Subscription(topic.id(), group.id(), queue);
      if (isAtUndecidedStart(tables, at)) {
        if (isEarlier) {
          moveStart(at, latest(at, startMillis));
        }
        effects.add(new Effect.QueueReady(at.groupId(), at.topicId(), queue, 0));
      }
    }
    tables.put(Table.CATALOG, Keys.unannounced(topic.id(), group.id()), DECIDED);
    return effects;
  }

  /** Moves the cursor of an undecided start. It stays undecided while it skips messages. */
  private void moveStart(Subscription at, long offset) {
    put(at, startAt(tables, at, offset));
    if (offset > Queues.find(tables, at.topicId(), at.queue()).firstOffset()) {
      tables.put(Table.LEASES, LeaseKeys.undecidedStart(at), Rows.int64(offset));
    } else {
      tables.delete(Table.LEASES, LeaseKeys.undecidedStart(at));
    }
  }

  void announced(long topicId, long groupId) {
    tables.delete(Table.CATALOG, Keys.unannounced(topicId, groupId));
  }

  void subscribe(Topic topic, ConsumerGroup group, long startMillis) {
    if (exists(tables, group.id(), topic.id())) {
      return;
    }
    if (isImported(tables, group.id(), topic.id())) {
      beginImported(topic, group);
      return;
    }
    if (AddedQueues.first(tables, topic.id()).isPresent()) {
      // A queue that has not opened gets all its messages after the group has started.
      int opening = topic.spread().map(spread -> spread.moves().opening()).orElse(-1);
      putStartQueues(topic, group, opening >= 0 ? opening : topic.queues());
    }
    begin(topic, group, Integer.MAX_VALUE, startMillis);
  }

  /**
   * Subscribes a group that has started in another broker group, or corrects its start here.
   *
   * @param inheritsFrom see {@link AddedQueues#inheritsFrom}
   * @param reported see {@link #startQueues}; 0 if it is not known
   * @param startMillis see {@link #startMillis}
   */
  List<Effect> inherit(
      LogEntryInfo entry,
      Topic topic,
      ConsumerGroup group,
      int inheritsFrom,
      int reported,
      long startMillis) {
    if (isImported(tables, group.id(), topic.id())) {
      beginImported(topic, group);
      return List.of();
    }
    int startQueues = reported == 0 ? inheritsFrom : reported;
    if (!exists(tables, group.id(), topic.id())) {
      // A group of kind offset has a position and a lag only in the queues that it gets whole.
      boolean getsAll =
          inheritsFrom == AddedQueues.NO_QUEUE && group.kind() == ConsumptionKind.OFFSET;
      putStartQueues(topic, group, getsAll ? 0 : startQueues);
      // If the group started after the queues were added, it is unknown which of their messages
      // came later. It gets too many rather than too few.
      int firstWhole = Math.min(startQueues, inheritsFrom);
      if (group.kind() == ConsumptionKind.LEASE
          && group.settings().fromLatest()
          && topic.ownQueues().stream().anyMatch(queue -> queue < firstWhole)) {
        // The older queues need the earliest start, and one broker group cannot vouch for that.
        startUnannounced(topic, group, startMillis > 0 ? startMillis : entry.timeMillis());
      }
      begin(topic, group, firstWhole, startMillis);
      return List.of();
    }
    if (startQueues >= startQueues(tables, group.id(), topic.id()).orElse(topic.queues())) {
      return List.of();
    }
    putStartQueues(topic, group, startQueues);
    var effects = new ArrayList<Effect>();
    for (int queue : topic.ownQueues()) {
      var at = new Subscription(topic.id(), group.id(), queue);
      if (queue >= startQueues && isStartUndecided(tables, at)) {
        moveStart(at, Queues.find(tables, topic.id(), queue).firstOffset());
        effects.add(new Effect.QueueReady(at.groupId(), at.topicId(), queue, 0));
      }
    }
    return effects;
  }

  private void putStartQueues(Topic topic, ConsumerGroup group, int queues) {
    tables.put(Table.LEASES, LeaseKeys.startQueues(topic.id(), group.id()), Rows.int64(queues));
  }

  private void putStartTime(Topic topic, ConsumerGroup group, long millis) {
    putStart(topic, group, millis, youngMillis(tables, group.id(), topic.id()));
  }

  private void putStart(Topic topic, ConsumerGroup group, long millis, OptionalLong youngMillis) {
    var row = new RowWriter(Long.BYTES).int64(millis);
    youngMillis.ifPresent(row::int64);
    tables.put(Table.LEASES, LeaseKeys.startTime(topic.id(), group.id()), row.done());
  }

  /**
   * @param firstWhole the group gets all messages of this queue and of higher ones
   * @param startMillis the latest messages are those stored after this log time; 0: after now
   */
  private void begin(Topic topic, ConsumerGroup group, int firstWhole, long startMillis) {
    putEpoch(topic, group, epoch(tables, group.id(), topic.id()));
    missed.begins(topic, group.id());
    boolean leases = group.kind() == ConsumptionKind.LEASE;
    if (startMillis > 0 && (leases || FeatureLevels.read(tables).allows(Feature.OFFSET_START))) {
      putStartTime(topic, group, startMillis);
    }
    if (!leases) {
      return;
    }
    List<Integer> queues = topic.ownQueues();
    if (queues.isEmpty()) {
      // The sweep of a deleted topic finds the epochs of its consumer groups by their cursors.
      var at = new Subscription(topic.id(), group.id(), 0);
      put(at, startAt(tables, at, 0));
    }
    for (int queue : queues) {
      var at = new Subscription(topic.id(), group.id(), queue);
      var bounds = Queues.find(tables, topic.id(), queue);
      long first =
          startsAtLatest(topic, group) && queue < firstWhole
              ? latest(at, startMillis)
              : bounds.firstOffset();
      if (first > bounds.firstOffset() && mayStartEarlier(tables, at)) {
        tables.put(Table.LEASES, LeaseKeys.undecidedStart(at), Rows.int64(first));
      }
      put(at, startAt(tables, at, first));
    }
  }

  private boolean startsAtLatest(Topic topic, ConsumerGroup group) {
    return group.settings().fromLatest() || youngMillis(tables, group.id(), topic.id()).isPresent();
  }

  private boolean isYoung(Subscription at) {
    long startMillis = startMillis(tables, at.groupId(), at.topicId());
    return youngMillis(tables, at.groupId(), at.topicId()).stream()
        .map(age -> Queues.offsetAt(tables, at.topicId(), at.queue(), startMillis - age + 1))
        // In a queue that was restored empty, the first message follows a gap.
        .anyMatch(first -> HoleIndex.of(tables, at).countGaps(0, first) == first);
  }

  private long latest(Subscription at, long startMillis) {
    if (isYoung(at)) {
      return 0;
    }
    return startMillis == 0
        ? Queues.find(tables, at.topicId(), at.queue()).endOffset()
        : Queues.offsetAt(tables, at.topicId(), at.queue(), startMillis + 1);
  }

  /**
   * Ends the subscription of a group of either kind. Later steps delete its leases. A subscription
   * that follows begins with a higher generation, so that it never meets them.
   */
  public List<Effect> end(LogEntryInfo entry, Topic topic, ConsumerGroup group) {
    if (isImported(tables, group.id(), topic.id())) {
      endImport(topic, group);
    }
    if (!exists(tables, group.id(), topic.id())) {
      return List.of();
    }
    var effects = new ArrayList<Effect>();
    int generation = 0;
    // A broker group without queues has a cursor at queue 0.
    for (int queue = 0; queue < topic.queues(); queue++) {
      var at = new Subscription(topic.id(), group.id(), queue);
      Cursor before = cursor(tables, at).orElseThrow();
      generation = Math.max(generation, before.generation() + 1);
      if (topic.has(queue)) {
        voidLeases(entry, at, before, effects);
        if (!group.settings().selectsNames(topic)) {
          missed.countUnread(at, MissedMessages.position(tables, at, group));
        }
      }
      deleteIfPresent(Table.LEASES, LeaseKeys.cursor(at));
      deleteIfPresent(Table.LEASES, LeaseKeys.undecidedStart(at));
      deleteOffset(at);
    }
    deleteStart(topic, group);
    announced(topic.id(), group.id());
    // The newest number stays, because filter numbers are never reused.
    for (var filter : ConsumerGroupFilters.all(tables, topic.id(), group.id())) {
      tables.delete(Table.LEASES, LeaseKeys.filter(topic.id(), group.id(), filter.number()));
    }
    tables.put(
        Table.LEASES, LeaseKeys.firstGeneration(topic.id(), group.id()), Rows.int64(generation));
    // The row stays, because the sweep of a deleted group finds its topics by it.
    long epoch = epoch(tables, group.id(), topic.id()) + 1;
    putEpoch(topic, group, ~epoch);
    return effects;
  }

  private void deleteOffset(Subscription at) {
    WithdrawnOffsets.clear(tables, at);
    deleteIfPresent(Table.LEASES, LeaseKeys.queueStart(at));
    deleteIfPresent(Table.CATALOG, Keys.committed(at.topicId(), at.groupId(), at.queue()));
  }

  private void deleteStart(Topic topic, ConsumerGroup group) {
    deleteIfPresent(Table.LEASES, LeaseKeys.startQueues(topic.id(), group.id()));
    deleteIfPresent(Table.LEASES, LeaseKeys.startTime(topic.id(), group.id()));
    deleteIfPresent(Table.LEASES, LeaseKeys.memberFilters(topic.id(), group.id()));
  }

  private void deleteIfPresent(Table table, byte[] key) {
    if (tables.get(table, key).isPresent()) {
      tables.delete(table, key);
    }
  }

  /**
   * Resets the offsets of a group, and voids its outstanding messages in the named queues. The
   * targets are already checked.
   */
  public List<Effect> seek(
      LogEntryInfo entry, Topic topic, ConsumerGroup group, List<LogQueueOffset> targets) {
    if (leavesSharedStart(topic, group, targets)) {
      start(entry, topic, group, 0, OptionalLong.empty());
    } else {
      subscribe(topic, group);
    }
    var effects = new ArrayList<Effect>();
    for (LogQueueOffset target : targets) {
      var at = new Subscription(topic.id(), group.id(), target.getQueue());
      Cursor before = cursor(tables, at).orElseThrow();
      put(at, new Cursor(before.generation() + 1, target.getOffset(), 0, 0, 0, 0));
      voidLeases(entry, at, before, effects);
    }
    return effects;
  }

  /** Whether a reset omits a queue in which "latest" depends on other broker groups. */
  private boolean leavesSharedStart(
      Topic topic, ConsumerGroup group, List<LogQueueOffset> targets) {
    return group.settings().fromLatest()
        && topic
            .spread()
            .filter(spread -> spread.groups().size() > 1 || mayBeOutdated())
            .isPresent()
        && FeatureLevels.read(tables).allows(Feature.SHARED_START)
        && !targets.stream()
            .map(LogQueueOffset::getQueue)
            .collect(Collectors.toSet())
            .containsAll(topic.ownQueues());
  }

  /** Whether a topic may have got another broker group without this one knowing it. */
  private boolean mayBeOutdated() {
    return CatalogueRows.groups(tables).self() > 0
        && FeatureLevels.read(tables).allows(Feature.OFFSET_START);
  }

  /** Schedules the deletion of the rows of a cursor's generation, and wakes its planner. */
  private void voidLeases(
      LogEntryInfo entry, Subscription at, Cursor before, List<Effect> effects) {
    if (before.batches() > 0
        || before.blocked() > 0
        || before.waitingBatches() > 0
        || tables.get(Table.LEASES, LiteKeys.progress(at, before.generation())).isPresent()
        || tables.get(Table.LEASES, LeaseKeys.awaited(at, before.generation())).isPresent()) {
      deadlines.add(Deadline.sweepOf(entry.timeMillis(), at, before.generation() + 1));
      effects.add(new Effect.DueAt(entry.timeMillis()));
    }
    effects.add(new Effect.QueueReady(at.groupId(), at.topicId(), at.queue(), 0));
  }

  /** Does nothing unless the cursor has this generation. */
  void earlierConsumed(Subscription at, int generation) {
    if (cursor(tables, at).filter(cursor -> cursor.generation() == generation).isPresent()) {
      tables.put(Table.LEASES, LeaseKeys.earlierConsumed(at), Rows.int64(generation));
    }
  }

  private void put(Subscription at, Cursor cursor) {
    tables.put(Table.LEASES, LeaseKeys.cursor(at), LeaseRows.cursor(cursor));
  }
}
