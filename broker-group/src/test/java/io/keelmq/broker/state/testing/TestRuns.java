package io.keelmq.broker.state.testing;

import io.keelmq.broker.state.model.StateRecords.Source;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import java.util.Optional;
import java.util.OptionalInt;

/** Runs without compressed bodies and without a checksum. */
public final class TestRuns {
  private TestRuns() {}

  public static StoredRun plain(
      long firstOffset, int count, long logIndex, int position, int bytes, long timeMillis) {
    return plain(firstOffset, count, logIndex, position, bytes, timeMillis, 0, Optional.empty());
  }

  public static StoredRun plain(
      long firstOffset,
      int count,
      long logIndex,
      int position,
      int bytes,
      long timeMillis,
      int skip,
      Optional<Source> source) {
    return new StoredRun(
        firstOffset,
        count,
        logIndex,
        position,
        bytes,
        bytes,
        timeMillis,
        skip,
        source,
        OptionalInt.empty());
  }
}
