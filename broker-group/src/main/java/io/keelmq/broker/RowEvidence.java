package io.keelmq.broker;

import io.keelmq.broker.state.model.StateRecords.DigestAt;
import java.util.List;

/** What other replicas need, besides the digests, to find out whose rows are wrong. Thread-safe. */
public interface RowEvidence {

  /**
   * The last entry whose rows another replica computed, as far as is known: they came from a
   * snapshot, or their origin is not recorded. 0: there are none.
   */
  long inheritedUpTo();

  /**
   * Records that other replicas have the same rows. Blocks on disk.
   *
   * @param upTo as in {@link #inheritedUpTo}; nothing happens if that has changed meanwhile
   */
  void confirm(long upTo);

  /** The last few hashes that this replica computed over all rows, each with its entry. */
  List<DigestAt> sums();

  /** How often all rows were hashed since the process started. */
  long sumsTaken();

  /** How long the last hash over all rows took; 0: there was none. */
  long lastSumMillis();
}
