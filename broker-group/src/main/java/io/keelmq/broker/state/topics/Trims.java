package io.keelmq.broker.state.topics;

import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Missed.Cause;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.rows.Deadlines;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.rows.Rows.QueueRow;
import io.keelmq.broker.state.rows.TimelineRow;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.Tables;
import java.util.function.ToLongFunction;

/**
 * Deletes the oldest messages of queues that are too large or purged, or when free disk space is
 * low. The state may have changed since it was measured, so this class compares the topic's size
 * limit and checks the age of messages again.
 *
 * <p>Owned by the apply thread.
 */
public final class Trims {

  private final Tables tables;
  private final Deadlines deadlines;

  public Trims(Tables tables, Deadlines deadlines) {
    this.tables = tables;
    this.deadlines = deadlines;
  }

  /**
   * @param keptFrom the offset from which a size limit deletes nothing in the queue of a trim
   */
  public Outcome apply(
      LogEntryInfo entry, Command.TrimQueues command, ToLongFunction<Command.Trim> keptFrom) {
    if (command.trims().size() > Limits.MAX_TRIMS) {
      return Outcome.rejected(
          Rejection.INVALID,
          command.trims().size() + " queues: expected at most " + Limits.MAX_TRIMS);
    }
    int rows = Limits.SWEEP_ROWS;
    for (Command.Trim trim : command.trims()) {
      if (rows < 1) {
        break;
      }
      if (isDue(trim)) {
        long toOffset =
            trim.reason() instanceof Command.BySize
                ? Math.min(trim.toOffset(), keptFrom.applyAsLong(trim))
                : trim.toOffset();
        rows -=
            trim(
                entry,
                new Command.Trim(trim.topicId(), trim.queue(), toOffset, trim.reason()),
                rows);
      }
    }
    return Outcome.of(new Reply.Done());
  }

  private boolean isDue(Command.Trim trim) {
    return trim.reason() instanceof Command.BySize size
        ? size.retentionBytes() > 0
            && Topics.find(tables, trim.topicId())
                .filter(topic -> topic.retentionBytes() == size.retentionBytes())
                .isPresent()
        : Topics.find(tables, trim.topicId()).isPresent();
  }

  /** Returns the number of rows to count towards the limit. */
  public int trim(LogEntryInfo entry, Command.Trim trim, int most) {
    QueueRow row = Queues.find(tables, trim.topicId(), trim.queue());
    byte[] first = Keys.run(trim.topicId(), trim.queue(), row.firstOffset());
    byte[] end =
        Keys.run(trim.topicId(), trim.queue(), Math.max(row.firstOffset(), trim.toOffset()));
    long firstOffset = row.firstOffset();
    int gone = 0;
    for (var candidate : tables.range(Table.RUNS, first, end, most)) {
      StoredRun run = Queues.read(candidate);
      long behind = run.firstOffset() + run.count();
      boolean isCut =
          behind > trim.toOffset()
              && run.firstOffset() < trim.toOffset()
              && trim.reason() instanceof Command.ByPurge;
      if ((behind > trim.toOffset() && !isCut) || isTooYoung(entry, run, trim.reason())) {
        break;
      }
      tables.delete(Table.RUNS, candidate.key());
      RetryIndex.trimmed(tables, trim.topicId(), trim.queue(), run);
      firstOffset = isCut ? trim.toOffset() : behind;
      gone++;
      if (isCut) {
        tables.put(
            Table.RUNS,
            Keys.run(trim.topicId(), trim.queue(), firstOffset),
            Rows.run(rest(trim, run, firstOffset)));
      }
    }
    if (gone > 0) {
      tables.put(
          Table.CATALOG,
          Keys.queue(trim.topicId(), trim.queue()),
          Rows.queue(row.from(firstOffset)));
      // A purge is an operator's decision to skip messages, like a reset of all groups.
      Cause cause = trim.reason() instanceof Command.ByPurge ? Cause.RESET : Cause.SIZE;
      var deleted = new Deletions.Stretch(firstOffset, cause);
      Deletions.add(
          tables, deadlines, entry, trim.topicId(), trim.queue(), row.firstOffset(), deleted);
    }
    return gone + 1;
  }

  /** What a purge leaves of a run. It is a gap if only messages of expired names are left. */
  private StoredRun rest(Command.Trim trim, StoredRun run, long fromOffset) {
    StoredRun rest = run.from(fromOffset);
    var expired = new ExpiredOffsets(tables, trim.topicId(), trim.queue());
    return expired.between(fromOffset, fromOffset + rest.count()).size() == rest.count()
        ? StoredRun.gap(fromOffset, rest.count(), rest.timeMillis())
        : rest;
  }

  private boolean isTooYoung(LogEntryInfo entry, StoredRun run, Command.TrimReason reason) {
    return reason instanceof Command.ByDisk disk
        && !TimelineRow.read(tables)
            .isExpired(run.timeMillis(), Math.max(0, disk.keepMillis()), entry.timeMillis());
  }
}
