package io.keelmq.broker.state.leases;

import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.rows.Counters;
import io.keelmq.broker.state.rows.Deadlines;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.broker.state.topics.DeadLetters;

/**
 * Creates the {@link LeaseStep} by which a command changes leases. Every lease is a row, so a
 * restarted replica continues from its applied index.
 *
 * <p>Owned by the apply thread.
 */
public final class Leases {

  private final Tables tables;
  private final Deadlines deadlines;
  private final DeadLetters deadLetters;

  /**
   * Added to the log index in each id. A restored cluster uses the indexes after its backup again,
   * and a consumer's answer to a lease of the old cluster must not settle a new one.
   */
  private final long gapOffsets;

  /** The entry that got the last lease id. */
  private long index;

  /** Numbers the leases of that entry. Not stored, because a restart falls between two entries. */
  private int ordinal;

  public Leases(Tables tables, Deadlines deadlines, DeadLetters deadLetters) {
    this.tables = tables;
    this.deadlines = deadlines;
    this.deadLetters = deadLetters;
    this.gapOffsets = Counters.get(tables, Counters.GAP_OFFSETS);
  }

  public LeaseStep begin(LogEntryInfo entry) {
    return new LeaseStep(tables, entry, deadlines, deadLetters, () -> nextId(entry));
  }

  private LeaseId nextId(LogEntryInfo entry) {
    if (entry.index() != index) {
      index = entry.index();
      ordinal = 0;
    }
    return new LeaseId(index + gapOffsets, ordinal++);
  }
}
