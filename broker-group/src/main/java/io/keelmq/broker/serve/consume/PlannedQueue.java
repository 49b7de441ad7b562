package io.keelmq.broker.serve.consume;

import io.keelmq.broker.serve.read.MessageFilter;
import io.keelmq.broker.serve.read.MessageGroupHash;
import io.keelmq.broker.serve.read.RecordCut;
import io.keelmq.broker.serve.read.RecordSource;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.QueueHoles;
import io.keelmq.broker.state.model.QueueOrder;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.model.StateRecords.Batch;
import io.keelmq.broker.state.model.StateRecords.Cursor;
import io.keelmq.broker.state.model.StateRecords.OpenBatch;
import io.keelmq.broker.state.model.StateRecords.QueueBounds;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.model.WantedBy;
import io.keelmq.v1.Trimmed;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntUnaryOperator;

/**
 * One queue as the planner of a consumer group sees it: what this leadership has planned beyond the
 * replicated state. Owned by the planner's pass. When in doubt, it reads the state again.
 */
final class PlannedQueue {

  /**
   * Number of filtered offsets after which the cursor is moved past them, even without a message to
   * lease.
   */
  static final int FILTERED_SPAN = 4_096;

  /** Record bytes that one plan inspects. */
  private static final long MAX_INSPECTED_BYTES = 4L << 20;

  /** Messages of one batch that one plan inspects. */
  private static final int MAX_INSPECTED_OF_BATCH = 512;

  private static final int RUNS_PER_LOOKUP = 64;
  private static final int UNKNOWN = -1;

  /**
   * Pause after a grant that leased nothing. Without it, planner and state could disagree in a busy
   * loop.
   */
  private static final long EMPTY_PAUSE_MILLIS = 5;

  private static final int MAX_DOUBLINGS = 7;

  /** Batches kept in memory of those that wait for other filters. They can be large. */
  private static final int WAITING_PER_LOOKUP = 2;

  private static final Cursor NEW = new Cursor(0, 0, 0, 0, 0, 0);

  private final int queue;
  private int generation = UNKNOWN;

  /**
   * Offsets from here to `next` were inspected and filtered. The state does not include that yet.
   */
  private long from;

  /** The first offset that is not planned. */
  private long next;

  /** The cursor's offset once all planned grants are applied; 0 if there are none. */
  private long granted;

  private boolean inDoubt = true;
  private int emptyInARow;
  private int grantsInFlight;
  private int cursorGrantsInFlight;

  /** Whether the last grant leased nothing. Refused sends must not cost an early grant each. */
  private boolean wasEmpty;

  /** Runs that contain `next` and later offsets, as far as they were looked up. */
  private final ArrayDeque<StoredRun> runs = new ArrayDeque<>();

  private final ReadyBatches ready = new ReadyBatches(ReadyBatches.PER_LOOKUP);

  /** Batches left to consumers with other filters, by the filters that match them. */
  private final Map<WantedBy, ReadyBatches> waiting = new HashMap<>();

  /** Number of the newest filter that messages between `from` and `next` were compared with. */
  private int judgedUpTo;

  private final LostRange lost = new LostRange();
  private final Map<Long, Integer> hashesInFlight = new HashMap<>();

  /** Record bytes that the current plan has inspected. */
  private long inspected;

  /** Whether a FIFO group locks the messages without a message group; see {@link QueueOrder}. */
  private boolean keepsQueueOrder;

  /** Whether the batches that were formed without that order are all settled. */
  private boolean isOrdered;

  // Results of the last plan.
  private boolean hasMore;
  private Optional<Long> missingEntry = Optional.empty();
  private Optional<String> paused = Optional.empty();
  private Optional<FilterUse> better = Optional.empty();
  private final List<LeaseId> passedOver = new ArrayList<>();

  PlannedQueue(int queue) {
    this.queue = queue;
  }

  int queue() {
    return queue;
  }

  /** Whether another plan may find messages immediately. */
  boolean hasMore() {
    return hasMore;
  }

  /** Whether the queue waits for batches that lock nothing. Their end is not reported. */
  boolean awaitsUnordered() {
    return keepsQueueOrder && !isOrdered;
  }

  /** An entry that the last plan needed but could not read. */
  Optional<Long> missingEntry() {
    return missingEntry;
  }

  /** Why nothing is currently planned from the cursor. */
  Optional<String> paused() {
    return paused;
  }

  /**
   * The filter whose waiting consumers want the next message, if the last plan found nothing
   * because of that.
   */
  Optional<FilterUse> better() {
    return better;
  }

  /** Returns the range that retention removed before the group consumed it. Reported once. */
  Optional<Trimmed> takeTrimmed() {
    return lost.take();
  }

  boolean hasFiltered() {
    return next > from;
  }

  /**
   * Called when batches may have become ready.
   *
   * @param fromOffset no batch that starts below it became ready
   */
  void searchReady(long fromOffset) {
    ready.searchFrom(fromOffset);
    waiting.values().forEach(batches -> batches.searchFrom(fromOffset));
  }

  /** The number of messages after the last planned one. */
  long unplanned(Planning in) {
    long planned = generation == UNKNOWN ? cursor(in).nextOffset() : next;
    return holes(in).countOutside(planned, in.state().bounds(in.topicId(), queue).endOffset());
  }

  /** Returns the batches that the last plan has left aside, until {@link #offerAgain}. */
  List<LeaseId> passedOver() {
    return List.copyOf(passedOver);
  }

  /** Ends the reservation of batches. */
  void offerAgain(List<LeaseId> reserved) {
    ready.release(reserved);
    waiting.values().forEach(batches -> batches.release(reserved));
  }

  /** An empty draft of about that size, for {@link #plan}. */
  GrantDraft draft(Planning in, int messages, long bytes, IntUnaryOperator room) {
    return new GrantDraft(messages, bytes, hash -> isHeld(in, hash), room);
  }

  /** Plans the next messages for one consumer. */
  Optional<GrantPlan> plan(Planning in, Attachment consumer, GrantDraft draft) {
    passedOver.clear();
    hasMore = false;
    missingEntry = Optional.empty();
    paused = Optional.empty();
    better = Optional.empty();
    inspected = 0;
    keepsQueueOrder = in.fifo() && in.state().allows(Feature.QUEUE_ORDER);
    Cursor cursor = cursor(in);
    follow(cursor);
    followFilters(in);
    QueueBounds bounds = in.state().bounds(in.topicId(), queue);

    List<WantedBy> sets = waitingSets(in, cursor);
    List<WantedBy> uncompared = sets.stream().filter(wanted -> isUncompared(in, wanted)).toList();
    List<OpenBatch> unordered = unordered(in);
    if (!unordered.isEmpty()) {
      planUnordered(in, consumer.use(), draft, bounds, unordered);
    } else if (!uncompared.isEmpty()) {
      // Any delivery could overtake a message that the new filter wants.
      planWaiting(in, consumer.use(), draft, bounds, uncompared);
    } else {
      planDeliveries(in, consumer, draft, cursor, bounds, sets);
    }
    return draft.isEmpty() ? Optional.empty() : Optional.of(reserve(in, draft, consumer));
  }

  private void planDeliveries(
      Planning in,
      Attachment consumer,
      GrantDraft draft,
      Cursor cursor,
      QueueBounds bounds,
      List<WantedBy> sets) {
    FilterUse use = consumer.use();
    planReady(in, use, draft, bounds);
    planWaiting(
        in, use, draft, bounds, sets.stream().filter(wanted -> mayTake(in, use, wanted)).toList());
    if (draft.hasCapacity() && missingEntry.isEmpty()) {
      MessageFilter filter = in.filters().servedTo(consumer.filter());
      planFromCursor(in, filter, in.fifo() || !filter.takesAll(), draft, cursor, bounds);
    }
    if (missingEntry.isEmpty()) {
      hasMore |= ready.mayHaveMore();
      // The end of the settling period activates all queues.
      hasMore |=
          !inDoubt
              && paused.isEmpty()
              && next < bounds.endOffset()
              && !(in.fifo() && in.settling() && draft.isEmpty());
    }
  }

  /** Plans a grant that only moves the cursor past filtered messages. */
  Optional<GrantPlan> planFiltered(Planning in, Attachment consumer) {
    follow(cursor(in));
    followFilters(in);
    if (inDoubt || next == from) {
      return Optional.empty();
    }
    var draft = draft(in, 0, 0, times -> 0);
    draft.endFromCursor(from, next, List.of());
    from = next;
    return Optional.of(reserve(in, draft, consumer));
  }

  /**
   * Plans a grant of messages that are not stored yet, without reading anything. The state machine
   * chooses their offsets, so nothing is planned from the cursor until that has been read again.
   *
   * @return empty unless the last plan has left nothing that the grant could overtake or disturb
   */
  Optional<GrantPlan> planEarly(Attachment consumer, NewMessages sent) {
    if (inDoubt || wasEmpty || emptyInARow > 0 || paused.isPresent() || hasFiltered()) {
      return Optional.empty();
    }
    inDoubt = true;
    grantsInFlight++;
    cursorGrantsInFlight++;
    return Optional.of(GrantPlan.early(sent, generation, consumer, judgedUpTo));
  }

  private QueueHoles holes(Planning in) {
    return in.state().holes(in.topicId(), queue);
  }

  private Cursor cursor(Planning in) {
    return in.state().cursor(in.groupId(), in.topicId(), queue).orElse(NEW);
  }

  /** Messages that were not compared with a new filter are inspected again. */
  private void followFilters(Planning in) {
    if (judgedUpTo != in.filters().newest()) {
      judgedUpTo = in.filters().newest();
      if (next != from) {
        next = from;
        runs.clear();
      }
    }
  }

  private void follow(Cursor cursor) {
    if (cursor.generation() != generation) {
      generation = cursor.generation();
      // Grants in flight for the old generation lease nothing.
      grantsInFlight = 0;
      cursorGrantsInFlight = 0;
      hashesInFlight.clear();
      ready.forget();
      waiting.clear();
      moveTo(cursor.nextOffset());
    } else if (cursorGrantsInFlight == 0 && (inDoubt || granted > cursor.nextOffset())) {
      // Also needed if the failed grant had nothing to lease, only filtered or blocked messages.
      moveTo(cursor.nextOffset());
    }
  }

  private void moveTo(long offset) {
    inDoubt = false;
    granted = 0;
    from = offset;
    next = offset;
    runs.clear();
  }

  private boolean isHeld(Planning in, long hash) {
    return hashesInFlight.containsKey(hash)
        || in.state().messageGroupHeld(in.groupId(), in.topicId(), queue, hash);
  }

  private void planReady(Planning in, FilterUse use, GrantDraft draft, QueueBounds bounds) {
    planOffered(
        in,
        use,
        draft,
        bounds,
        ready,
        (from, limit) -> in.state().ready(in.groupId(), in.topicId(), queue, from, limit),
        Optional.empty());
  }

  /** The two oldest batches that were formed before the group kept the order of the queue. */
  private List<OpenBatch> unordered(Planning in) {
    if (!awaitsUnordered()) {
      return List.of();
    }
    List<OpenBatch> oldest =
        in.state().unorderedBatches(new Subscription(in.topicId(), in.groupId(), queue));
    isOrdered = oldest.isEmpty();
    return oldest;
  }

  /**
   * Plans the oldest of the batches that lock nothing, up to the first message of the next one. So
   * these are consumed one after the other, and before all later messages.
   */
  private void planUnordered(
      Planning in, FilterUse use, GrantDraft draft, QueueBounds bounds, List<OpenBatch> oldest) {
    Batch batch = oldest.get(0).batch();
    Optional<WantedBy> wanted = oldest.get(0).waitsFor();
    boolean isHidden = batch.deadlineMillis() != 0;
    if (isHidden || grantsInFlight > 0 || wanted.filter(by -> !mayTake(in, use, by)).isPresent()) {
      return;
    }
    long end = oldest.size() > 1 ? oldest.get(1).batch().offsets().first() : Long.MAX_VALUE;
    List<Batch> first =
        List.of(
            new Batch(
                batch.id(),
                batch.offsets().between(0, end),
                batch.attempt(),
                batch.messageGroupHash(),
                batch.clientId(),
                batch.attemptId(),
                0,
                batch.unanswered()));
    var batches = new ReadyBatches(ReadyBatches.PER_LOOKUP);
    planOffered(in, use, draft, bounds, batches, (from, limit) -> first, wanted);
  }

  /**
   * The sets of filters for which messages wait, including the empty sets of unclaimed messages.
   */
  private List<WantedBy> waitingSets(Planning in, Cursor cursor) {
    if (cursor.waitingBatches() == 0) {
      waiting.clear();
      return List.of();
    }
    List<WantedBy> sets =
        in.state().waiting(in.groupId(), in.topicId(), queue).stream()
            .map(StateRecords.Waiting::wanted)
            .toList();
    waiting.keySet().retainAll(new HashSet<>(sets));
    return sets;
  }

  /** Whether these are unclaimed messages of a FIFO group that a newer filter may match. */
  private static boolean isUncompared(Planning in, WantedBy wanted) {
    return in.fifo() && wanted.isUnclaimed() && wanted.judgedUpTo() < in.filters().newest();
  }

  /** Plans the batches that wait for these sets of filters. */
  private void planWaiting(
      Planning in, FilterUse use, GrantDraft draft, QueueBounds bounds, List<WantedBy> sets) {
    for (WantedBy wanted : sets) {
      ReadyBatches batches =
          waiting.computeIfAbsent(wanted, same -> new ReadyBatches(WAITING_PER_LOOKUP));
      planOffered(
          in,
          use,
          draft,
          bounds,
          batches,
          (from, limit) ->
              in.state().waitingFor(in.groupId(), in.topicId(), queue, wanted, from, limit),
          Optional.of(wanted));
      batches.dropFound();
      hasMore |= missingEntry.isEmpty() && batches.mayHaveMore();
    }
  }

  /**
   * Whether a filter matches messages, or was not compared with them. Messages whose filters have
   * all expired are inspected for the next consumer, whatever its filter.
   */
  private static boolean mayTake(Planning in, FilterUse use, WantedBy wanted) {
    if (in.fifo() && wanted.isUnclaimed()) {
      // They have to take their places in their message groups first.
      return false;
    }
    return use.filter().takesAll()
        ? !in.filters().isForCanary(wanted)
        // Without a number, the rows could not record that the filter does not match them.
        : use.number != 0
            && (wanted.has(use.number)
                || !wanted.isJudgedBy(use.number)
                || (!wanted.isUnclaimed() && in.filters().areGone(wanted)));
  }

  /**
   * @param wanted the filters that match the batches, if known; for a message group, those that
   *     match its first message
   */
  private void planOffered(
      Planning in,
      FilterUse use,
      GrantDraft draft,
      QueueBounds bounds,
      ReadyBatches batches,
      ReadyBatches.Lookup lookup,
      Optional<WantedBy> wanted) {
    MessageFilter filter = in.filters().servedTo(use.filter());
    // A canary may have come since the messages were left to the consumers without a filter.
    boolean known = !use.filter().takesAll() && wanted.filter(by -> by.has(use.number)).isPresent();
    boolean unclaimed = wanted.filter(WantedBy::isUnclaimed).isPresent();
    boolean stale = false;
    while (draft.hasCapacity()
        && inspected < MAX_INSPECTED_BYTES
        && missingEntry.isEmpty()
        && !stale
        && batches.find(lookup)) {
      Batch batch = batches.take();
      if (draft.passesOver(batch.unanswered().times())) {
        batches.reserve(batch);
        passedOver.add(batch.id());
        continue;
      }
      if (!draft.admits(batch.unanswered().times())) {
        batches.putBack(batch);
        return;
      }
      OffsetSet trimmed = batch.offsets().between(0, bounds.firstOffset());
      OffsetSet gone =
          trimmed.plus(in.state().absent(in.topicId(), queue, batch.offsets().minus(trimmed)));
      OffsetSet live = batch.offsets().minus(gone);
      // A lost grant left these out, so they were never compared with any filter.
      boolean fresh =
          wanted.isEmpty() && batch.attempt() == 0 && !in.fifo() && in.filters().newest() > 0;
      // The message group is known, so records are only read to apply a filter.
      boolean wantsAll =
          (filter.takesAll() && !(in.fifo() && unclaimed))
              || (known && batch.messageGroupHash() == MessageGroupHash.NONE);
      boolean planned =
          wantsAll
              ? take(in, draft, batch, live, gone)
              : inspect(
                  in,
                  filter,
                  draft,
                  batch,
                  live.lowest(MAX_INSPECTED_OF_BATCH),
                  gone,
                  unclaimed || fresh);
      if (planned) {
        batches.reserve(batch);
      }
      if (!planned && missingEntry.filter(in.records()::cannotFetch).isPresent()) {
        // The recent messages of the queue do not wait for the archive.
        missingEntry = Optional.empty();
        batches.reserve(batch);
        passedOver.add(batch.id());
      } else if (!planned && missingEntry.isPresent()) {
        batches.putBack(batch);
      } else if (planned && !trimmed.isEmpty() && !unclaimed) {
        // These were delivered earlier and released, or left to this filter.
        lost.add(holes(in), trimmed.first(), bounds.firstOffset());
      } else if (!planned) {
        // Retention removed records meanwhile. The bounds show that at the next lookup, not
        // earlier.
        batches.searchAgain();
        stale = true;
      }
    }
  }

  /** Adds what fits of a batch without reading its records. Returns false if nothing was added. */
  private boolean take(Planning in, GrantDraft draft, Batch batch, OffsetSet live, OffsetSet gone) {
    OffsetSet wanted = live.lowest(draft.messagesLeft());
    List<StoredRun> its = RecordSource.runs(in.state(), in.topicId(), queue, wanted);
    GrantDraft.Fit fit = draft.fit(wanted, its);
    Optional<StoredRun> awaited = in.records().firstAwaited(wanted.lowest(fit.messages()), its);
    if (awaited.isPresent()) {
      missingEntry = Optional.of(awaited.get().logIndex());
      fit = draft.fit(wanted.between(0, awaited.get().firstOffset()), its);
    }
    OffsetSet taken = wanted.lowest(fit.messages());
    if (taken.isEmpty() && gone.isEmpty()) {
      return false;
    }
    draft.addReady(batch, taken, fit.bytes(), gone, its);
    return true;
  }

  /**
   * Adds what fits of a batch and reads each record.
   *
   * @param keepsUnwanted whether messages that no filter matches are kept for future filters
   */
  private boolean inspect(
      Planning in,
      MessageFilter filter,
      GrantDraft draft,
      Batch batch,
      OffsetSet live,
      OffsetSet gone,
      boolean keepsUnwanted) {
    List<StoredRun> its = RecordSource.runs(in.state(), in.topicId(), queue, live);
    var done = new OffsetSet.Builder();
    long hash = batch.messageGroupHash();
    // A FIFO group delivers no unclaimed message before it is in its message group.
    boolean onlyCompares = in.fifo() && keepsUnwanted;
    boolean others = false;
    for (StoredRun run : its) {
      OffsetSet of = live.between(run.firstOffset(), RecordSource.endOf(run));
      if (of.isEmpty()) {
        continue;
      }
      if (others || !draft.hasCapacity() || inspected >= MAX_INSPECTED_BYTES) {
        break;
      }
      Optional<ByteBuffer> records = in.records().of(run);
      if (records.isEmpty()) {
        missingEntry = Optional.of(run.logIndex());
        break;
      }
      inspected += run.bytes();
      int end = run.bytes();
      int at = skip(records.get(), run, of.first());
      for (long offset = of.first();
          offset <= of.last() && draft.hasCapacity() && !others;
          offset++) {
        int behind = in.head().read(records.get(), at, end);
        if (of.contains(offset)) {
          boolean mine = !onlyCompares && in.head().isTakenBy(filter);
          long wanting = mine ? 0 : in.filters().wanting(in.head());
          if (mine) {
            draft.addOf(hash, offset, behind - at);
          } else if (wanting == 0 && !keepsUnwanted) {
            done.add(offset, offset + 1);
          } else if (wanting != 0 && onlyCompares) {
            draft.leaveInOrder(lockHash(in), offset, in.filters().numbers(wanting));
          } else if (hash == MessageGroupHash.NONE) {
            draft.leave(offset, in.filters().numbers(wanting));
          } else {
            // Later messages of its message group have to wait for it.
            others = true;
            if (!draft.hasCandidates()) {
              draft.leaveInOrder(hash, offset, in.filters().numbers(wanting));
            }
          }
        }
        at = behind;
      }
    }
    OffsetSet allDone = gone.plus(done.build());
    if (!draft.hasCandidates() && !draft.leaves() && allDone.isEmpty()) {
      return false;
    }
    draft.endFromReady(batch, allDone, its);
    return true;
  }

  private static int skip(ByteBuffer records, StoredRun run, long toOffset) {
    return RecordCut.skip(records, 0, run.bytes(), run.skip() + toOffset - run.firstOffset());
  }

  private void planFromCursor(
      Planning in,
      MessageFilter filter,
      boolean inspects,
      GrantDraft draft,
      Cursor cursor,
      QueueBounds bounds) {
    paused = pause(cursor);
    if (inDoubt || paused.isPresent()) {
      return;
    }
    if (next < bounds.firstOffset()) {
      lost.add(holes(in), next, bounds.firstOffset());
      moveTo(bounds.firstOffset());
    }
    var its = new ArrayList<StoredRun>();
    if (inspects) {
      inspectFromCursor(in, filter, draft, bounds, its);
    } else {
      takeFromCursor(in, draft, bounds, its);
    }
    long span = next - from;
    if (draft.hasCandidates() || draft.leaves() || span >= FILTERED_SPAN) {
      draft.endFromCursor(from, next, its);
      from = next;
    }
  }

  private Optional<String> pause(Cursor cursor) {
    if (cursor.batches() + grantsInFlight >= Limits.MAX_BATCHES_PER_QUEUE) {
      return Optional.of(
          "the group has "
              + Limits.MAX_BATCHES_PER_QUEUE
              + " batches of the queue leased or waiting: it continues when some are settled");
    }
    if (cursor.blocked() >= Limits.MAX_BLOCKED_PER_QUEUE) {
      return Optional.of(
          Limits.MAX_BLOCKED_PER_QUEUE
              + " messages of the queue wait for others of their message groups: it continues when"
              + " those are settled");
    }
    if (cursor.waitingBatches() >= Limits.MAX_WAITING_BATCHES_PER_QUEUE) {
      return Optional.of(
          cursor.waiting()
              + " messages wait for consumers with other filters, which is the limit: it"
              + " continues when some are consumed, or their filters expire");
    }
    return Optional.empty();
  }

  private void takeFromCursor(
      Planning in, GrantDraft draft, QueueBounds bounds, List<StoredRun> its) {
    while (draft.hasCapacity() && next - from < Limits.MAX_GRANT_SPAN) {
      Optional<StoredRun> run = runAtNext(in, bounds);
      if (run.isEmpty()) {
        return;
      }
      if (!in.records().isAtHand(run.get())) {
        // A lease that expired during the fetch would use up an attempt.
        missingEntry = Optional.of(run.get().logIndex());
        runs.clear();
        return;
      }
      long each = GrantDraft.bytesEach(run.get());
      long capacity = Math.min(draft.messagesLeft(), Math.max(1, draft.bytesLeft() / each));
      long end =
          Math.min(
              Math.min(next + capacity, RecordSource.endOf(run.get())),
              from + Limits.MAX_GRANT_SPAN);
      draft.addRange(next, end, (end - next) * each);
      its.add(run.get());
      next = end;
    }
  }

  private void inspectFromCursor(
      Planning in,
      MessageFilter filter,
      GrantDraft draft,
      QueueBounds bounds,
      List<StoredRun> its) {
    while (draft.hasCapacity()
        && next - from < Limits.MAX_GRANT_SPAN
        && inspected < MAX_INSPECTED_BYTES) {
      Optional<StoredRun> run = runAtNext(in, bounds);
      if (run.isEmpty()) {
        return;
      }
      Optional<ByteBuffer> records = in.records().of(run.get());
      if (records.isEmpty()) {
        missingEntry = Optional.of(run.get().logIndex());
        // The records may have been relocated. The next lookup finds their new location.
        runs.clear();
        return;
      }
      int runEnd = run.get().bytes();
      int at = skip(records.get(), run.get(), next);
      long end = Math.min(RecordSource.endOf(run.get()), from + Limits.MAX_GRANT_SPAN);
      boolean taken = false;
      while (next < end && draft.hasCapacity()) {
        int behind = in.head().read(records.get(), at, runEnd);
        if (in.head().isTakenBy(filter)) {
          taken |= addNext(in, draft, behind - at);
        } else {
          if (next == from && draft.isEmpty()) {
            better = in.waiting().apply(in.head());
            if (better.isPresent()) {
              return;
            }
          }
          if (!leaveNext(in, draft)) {
            return;
          }
        }
        inspected += behind - at;
        at = behind;
        next++;
      }
      if (taken) {
        its.add(run.get());
      }
    }
  }

  /**
   * Adds the next message to a draft. Returns false if it has to wait for an earlier one that is
   * left to other consumers.
   */
  private boolean addNext(Planning in, GrantDraft draft, int bytes) {
    long hash = lockHash(in);
    if (draft.isLeft(hash)) {
      draft.leaveInOrder(hash, next, List.of());
      return false;
    }
    draft.addOne(hash, next, bytes);
    return true;
  }

  /**
   * Leaves the next message to the filters that match it, if any.
   *
   * @return false if it is too early to decide that none does
   */
  private boolean leaveNext(Planning in, GrantDraft draft) {
    long wanting = in.filters().wanting(in.head());
    if (wanting == 0 && in.fifo() && in.settling()) {
      // Later messages would overtake it, and make it a dead letter for a consumer that is just
      // starting.
      return false;
    }
    long hash = lockHash(in);
    if (wanting != 0 && hash == MessageGroupHash.NONE) {
      draft.leave(next, in.filters().numbers(wanting));
    } else if (wanting != 0) {
      draft.leaveInOrder(hash, next, in.filters().numbers(wanting));
    }
    return true;
  }

  /** The hash by which the group locks the record that was read last. */
  private long lockHash(Planning in) {
    long hash = in.fifo() ? in.head().messageGroupHash() : MessageGroupHash.NONE;
    return keepsQueueOrder ? QueueOrder.lockOf(hash) : hash;
  }

  private Optional<StoredRun> runAtNext(Planning in, QueueBounds bounds) {
    if (next == from) {
      // A gap is larger than a grant can be, so the next grant begins after it.
      from = holes(in).skip(next);
      next = from;
    }
    while (!runs.isEmpty() && RecordSource.endOf(runs.peek()) <= next) {
      runs.remove();
    }
    if (runs.isEmpty() && next < bounds.endOffset()) {
      runs.addAll(in.state().recentRuns(in.topicId(), queue, next, RUNS_PER_LOOKUP));
    }
    if (runs.isEmpty() ? next < bounds.endOffset() : runs.peek().firstOffset() > next) {
      // The grant passes such offsets like filtered ones, and the state machine counts the expired
      // ones.
      next =
          Math.min(in.state().nextMessage(in.topicId(), queue, next), from + Limits.MAX_GRANT_SPAN);
      if (runs.isEmpty()
          || runs.peek().firstOffset() != next
          || next - from == Limits.MAX_GRANT_SPAN) {
        // If retention has removed runs meanwhile, the bounds show that at the next lookup.
        runs.clear();
      }
    }
    return Optional.ofNullable(runs.peek());
  }

  private GrantPlan reserve(Planning in, GrantDraft draft, Attachment consumer) {
    GrantPlan plan = draft.plan(queue, generation, consumer, in.filters().newest());
    grantsInFlight++;
    if (plan.fromCursor()) {
      cursorGrantsInFlight++;
      granted = from;
    }
    for (Long hash : plan.hashes()) {
      hashesInFlight.merge(hash, 1, Integer::sum);
    }
    return plan;
  }

  /**
   * Ends a plan.
   *
   * @param leased number of leased messages; if it differs from the plan, the cursor is read again
   * @param applied false if the outcome is unknown
   * @return how long nothing should be planned from the queue, in milliseconds
   */
  long ended(GrantPlan plan, int leased, boolean applied) {
    if (plan.generation() != generation) {
      return 0;
    }
    grantsInFlight--;
    wasEmpty = leased == 0;
    boolean wasInDoubt = inDoubt;
    if (plan.fromCursor()) {
      cursorGrantsInFlight--;
      inDoubt |= !applied || leased != plan.messages();
    }
    offerAgain(plan.ready());
    for (Long hash : plan.hashes()) {
      hashesInFlight.computeIfPresent(hash, (same, count) -> count == 1 ? null : count - 1);
    }
    if (!wasInDoubt) {
      emptyInARow = applied && leased == 0 && plan.messages() > 0 ? emptyInARow + 1 : 0;
    }
    return emptyInARow == 0 ? 0 : EMPTY_PAUSE_MILLIS << Math.min(emptyInARow, MAX_DOUBLINGS);
  }

  /**
   * Whether a plan that has {@link #ended} only leased what it expected from the cursor, so that
   * its end leaves nothing new to plan.
   */
  boolean wentAsPlanned(GrantPlan plan) {
    return plan.generation() == generation
        && plan.messages() > 0
        && plan.ready().isEmpty()
        && !inDoubt
        && paused.isEmpty();
  }
}
