package io.keelmq.broker.state.table;

import java.util.Optional;

/** A row in the cache of a store, or the absence of that row. Thread-safe. */
public final class CachedRow {

  private final Optional<byte[]> value;
  private volatile boolean hasLeft;

  public CachedRow(Optional<byte[]> value) {
    this.value = value;
  }

  public Optional<byte[]> value() {
    return value;
  }

  /** While this is true, a read of the store returns {@link #value}. */
  public boolean isCurrent() {
    return !hasLeft;
  }

  /** The store calls this before the row changes, and when its cache drops it. */
  public void leave() {
    hasLeft = true;
  }
}
