package io.keelmq.broker.state.machine;

import io.keelmq.broker.state.table.CachedRow;
import java.util.List;

/** The result of a query, with the rows from which it was computed. Thread-safe. */
public record CachedResult<T>(T value, List<CachedRow> rows) {

  public CachedResult {
    rows = List.copyOf(rows);
  }

  /** While this is true, the query would return the same value. It looks up no row. */
  public boolean isCurrent() {
    for (int i = 0; i < rows.size(); i++) {
      if (!rows.get(i).isCurrent()) {
        return false;
      }
    }
    return true;
  }
}
