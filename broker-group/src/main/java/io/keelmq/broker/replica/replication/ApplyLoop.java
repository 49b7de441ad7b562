package io.keelmq.broker.replica.replication;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import io.keelmq.broker.ReplicaVersion;
import io.keelmq.broker.replica.datadir.UnsupportedLevelException;
import io.keelmq.broker.state.codec.LogEntryBytes;
import io.keelmq.broker.state.codec.LogEntryBytes.Decoded;
import io.keelmq.broker.state.machine.BrokerState;
import io.keelmq.broker.state.model.CommandLevels;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.Features;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.PlacedCommand;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.store.RocksTables;
import io.keelmq.raftlog.SegmentedLog;
import io.keelmq.v1.log.LogCommand;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

/**
 * Applies committed entries to the state machine, in log order.
 *
 * <p>Owned by JRaft's apply thread. After a restart, entries that the rows already contain are
 * skipped without reading their bytes. The rows of several entries are committed together. Replies
 * and effects are sent only after that commit, so that their receivers can read the rows. An
 * exception thrown by this class is fatal: JRaft puts the node into its error state.
 */
public final class ApplyLoop {

  /** Size of the row changes after which rows are committed within one run of JRaft's iterator. */
  static final long BATCH_BYTES = 1L << 20;

  /** Entries after which the progress is reported to JRaft, so that it can free its memory. */
  static final int ENTRIES_PER_COMMIT = 1_024;

  /** After more commands the reply thread answers them, while this thread applies the next ones. */
  private static final int FEW_COMMANDS = 8;

  /** How long the log may take to become durable before the apply thread fails. */
  private static final Duration DURABLE_LIMIT = Duration.ofSeconds(60);

  /** How long the timer waits for the same; it tries again later. */
  private static final Duration FLUSH_PATIENCE = Duration.ofSeconds(1);

  /** Replaces the rows of a store with those of a checkpoint. */
  public interface Restorer {
    public void restore(RocksTables store, Path checkpoint);
  }

  /** An applied entry whose replies are sent after the commit. */
  private record Applied(long index, EntryInFlight entry, List<Reply> replies) {}

  private final RocksTables store;
  private final SegmentedLog log;
  private final LogClock clock;
  private final Replies replies;
  private final Restorer restorer;
  private final Consumer<List<Effect>> onEffects;
  private final SkippedEntries skipped;
  private final AppliedTerms terms;
  private final CommittedLog messages;
  private final ReplicaVersion version;
  private final RowSums rowSums;

  /** Recreated when the rows are replaced, because its cached values become invalid. */
  private BrokerState state;

  /** Entries up to this index were in the log when this process started. */
  private long oldEntries;

  /**
   * Guards that the flushed rows match the applied index: locked by the apply thread around a
   * commit, and by the timer around a flush.
   */
  private final ReentrantLock commitLock = new ReentrantLock();

  /** Written under the commit lock. */
  private volatile long committedIndex;

  private volatile long seenIndex;

  private final List<Applied> ended = new ArrayList<>();
  private final List<Effect> effects = new ArrayList<>();
  private int unansweredCommands;
  private final LongAdder entriesApplied = new LongAdder();
  private final LongAdder entriesSkipped = new LongAdder();
  private final LongAdder commandsApplied = new LongAdder();

  /**
   * @param onEffects called by {@link Replies}
   */
  public ApplyLoop(
      BrokerState state,
      RocksTables store,
      SegmentedLog log,
      LogClock clock,
      Replies replies,
      SkippedEntries skipped,
      AppliedTerms terms,
      CommittedLog messages,
      ReplicaVersion version,
      RowSums rowSums,
      Restorer restorer,
      Consumer<List<Effect>> onEffects) {
    this.state = state;
    this.store = store;
    this.log = log;
    this.clock = clock;
    this.replies = replies;
    this.skipped = skipped;
    this.terms = terms;
    this.messages = messages;
    this.version = version;
    this.rowSums = rowSums;
    this.restorer = restorer;
    this.onEffects = onEffects;
    this.oldEntries = log.last();
    this.committedIndex = state.applied().index();
    markLevel();
  }

  /** Applies the entries that JRaft has committed. */
  public void apply(Iterator entries) {
    int sinceCommit = 0;
    long passedUpTo = state.applied().index();
    while (entries.hasNext()) {
      long index = entries.getIndex();
      if (index <= passedUpTo) {
        entriesSkipped.increment();
      } else {
        applyEntry(entries, index);
      }
      seenIndex = index;
      if (store.batchBytes() >= BATCH_BYTES || ++sinceCommit >= ENTRIES_PER_COMMIT) {
        commit();
        sinceCommit = 0;
        // Also for skipped entries: JRaft keeps entries in memory until they are reported as
        // applied.
        entries.commit();
      }
      if (index <= passedUpTo) {
        skipped.leave(entries);
      } else {
        entries.next();
      }
    }
    commit();
  }

  private void applyEntry(Iterator entries, long index) {
    messages.applied(index, entries.getData());
    Decoded entry = LogEntryBytes.decode(index, entries.getData());
    var info = new LogEntryInfo(index, entries.getTerm(), entry.timeMillis());
    var results = new ArrayList<Reply>(entry.commands().size());
    // Check all commands first: the rows of a partly applied entry must never be committed.
    entry.commands().forEach(placed -> requireUnderstood(index, placed.command()));
    for (PlacedCommand placed : entry.commands()) {
      Outcome outcome = state.apply(info, placed.origin(), placed);
      results.add(outcome.reply());
      effects.addAll(outcome.effects());
      if (placed.command().hasRaiseFeatureLevel()) {
        markLevel();
      }
    }
    var before = state.applied();
    state.finish(info);
    terms.applied(index, info.term());
    if (index <= oldEntries) {
      // The clock has observed later entries when they arrived.
      clock.observe(entry.timeMillis(), false);
    }
    if (state.applied().timeMillis() > entry.timeMillis()) {
      // Log time has jumped.
      clock.reach(state.applied().timeMillis());
    }
    entriesApplied.increment();
    commandsApplied.add(results.size());
    unansweredCommands += results.size();
    Closure done = entries.done();
    if (done instanceof EntryInFlight inFlight) {
      ended.add(new Applied(index, inFlight, results));
    }
    if (rowSums.isDue(before, state.applied())) {
      commit();
      rowSums.advance(before, state.applied(), state.features().allows(Feature.ROW_SUMS_IN_STEPS));
    }
  }

  /** A version without support for a command could mistake it for another one. */
  private void requireUnderstood(long index, LogCommand command) {
    int level = CommandLevels.understoodFrom(command);
    if (level > version.levels().most()) {
      String raisedBy =
          command.hasRaiseFeatureLevel()
              ? command.getRaiseFeatureLevel().getSoftwareVersion()
              : state.features().raisedBy();
      UnsupportedLevelException.require(
          version, new Features(level, raisedBy, index), "log entry " + index);
    }
  }

  /** Versions from before feature levels do not read the row with the level. */
  private void markLevel() {
    if (state.features().level() > LevelRange.FIRST) {
      store.refuseVersionsBeforeLevels();
    }
  }

  private void commit() {
    if (state.applied().index() == committedIndex) {
      return;
    }
    commitLock.lock();
    try {
      store.commit();
      state.changes().committed();
      committedIndex = state.applied().index();
      if (store.flushDue()) {
        flushHoldingLock();
      }
    } finally {
      commitLock.unlock();
    }
    if (unansweredCommands <= FEW_COMMANDS) {
      replies.dispatchHere(this::publishOutcomes);
    } else {
      publishOutcomes();
    }
    unansweredCommands = 0;
  }

  private void publishOutcomes() {
    for (Applied applied : ended) {
      applied.entry().applied(applied.index(), applied.replies());
    }
    ended.clear();
    if (!effects.isEmpty()) {
      List<Effect> results = List.copyOf(effects);
      effects.clear();
      try {
        replies.dispatchBatch(() -> onEffects.accept(results));
      } catch (InterruptedException e) {
        throw new IllegalStateException("the apply thread was interrupted", e);
      }
    }
  }

  /**
   * Makes the rows durable, if there are changes and the log's disk answers. Any thread may call
   * this. Meanwhile the apply thread waits for the log's force, but not for RocksDB's, unless rows
   * are overdue.
   */
  public void flush() {
    commitLock.lock();
    try {
      if (store.dirty() && isDurable(committedIndex, FLUSH_PATIENCE)) {
        store.flush();
      }
    } finally {
      commitLock.unlock();
    }
  }

  /**
   * Like {@link #flush}, but waits for RocksDB; for the shutdown, when no more entries are applied.
   */
  public void flushAndWait() {
    commitLock.lock();
    try {
      // Rows that outlive their entries would wrongly prove that these entries are on disk.
      if (isDurable(committedIndex, FLUSH_PATIENCE)) {
        store.flushAndWait();
      }
    } finally {
      commitLock.unlock();
    }
  }

  /**
   * Copies the current rows, after their entries have become durable. Called by the apply thread,
   * between entries.
   *
   * @param target must not exist yet
   * @return the last entry that the rows contain
   */
  public long checkpoint(Path target) {
    commitLock.lock();
    try {
      requireDurable(committedIndex);
      store.checkpoint(target);
      return committedIndex;
    } finally {
      commitLock.unlock();
    }
  }

  /**
   * Replaces the rows with those of a checkpoint, and discards everything cached from the old ones.
   * Called by the apply thread, when the log contains the entries of the new rows.
   *
   * @param lastIndex the last entry that the rows cover, Raft's own entries included
   */
  public void restore(Path checkpoint, long lastIndex) {
    commitLock.lock();
    try {
      rowSums.clear();
      state.changes().everythingChanges();
      restorer.restore(store, checkpoint);
      state = new BrokerState(store, state.changes());
      state.changes().committed();
      UnsupportedLevelException.require(
          version, state.features(), "the snapshot up to entry " + lastIndex);
      markLevel();
      committedIndex = state.applied().index();
      seenIndex = lastIndex;
      oldEntries = Math.min(oldEntries, lastIndex);
    } finally {
      commitLock.unlock();
    }
    terms.clear();
    clock.observe(state.applied().timeMillis(), false);
    // All waiting calls have to check the state again, including those that only listen for topics.
    effects.add(new Effect.StateReplaced());
    effects.add(new Effect.TopicsChanged());
    publishOutcomes();
  }

  /**
   * Rows and log continue from a snapshot that they already contain. Called by the apply thread.
   */
  public void loaded(long lastIndex) {
    seenIndex = lastIndex;
  }

  /**
   * The features that the group may use after the last applied entry. Called by the apply thread.
   */
  public Features features() {
    return state.features();
  }

  /** The last entry that the rows contain. Called by the apply thread. */
  public long appliedIndex() {
    return state.applied().index();
  }

  private void flushHoldingLock() {
    // A leader applies an entry that two followers have before it is on its own disk. If the rows
    // survived a crash that loses these entries, the next entries at the same indexes would look
    // applied.
    requireDurable(committedIndex);
    store.flush();
  }

  private void requireDurable(long index) {
    if (!isDurable(index, DURABLE_LIMIT)) {
      throw new IllegalStateException(
          "the log is durable up to entry %d, expected %d within %s: the disk does not keep up"
              .formatted(log.durableLast(), index, DURABLE_LIMIT));
    }
  }

  /**
   * Whether the log durably contains the entry that was applied at an index. There may be a durable
   * entry of an older leader instead, until the disk has truncated it.
   */
  private boolean isDurable(long index, Duration limit) {
    try {
      return log.awaitDurable(index, limit)
          && log.term(index).stream().allMatch(term -> terms.fits(index, term));
    } catch (InterruptedException e) {
      throw new IllegalStateException("interrupted while waiting for the log", e);
    }
  }

  /** The last entry whose rows any thread can read. */
  public long committedIndex() {
    return committedIndex;
  }

  /** The last entry that JRaft delivered, whether applied or skipped. */
  public long seenIndex() {
    return seenIndex;
  }

  public long entriesApplied() {
    return entriesApplied.sum();
  }

  public long entriesSkipped() {
    return entriesSkipped.sum();
  }

  public long commandsApplied() {
    return commandsApplied.sum();
  }
}
