package io.keelmq.raftlog;

/** JRaft's view of a log, for tests. */
final class TestStorage {
  private TestStorage() {}

  /** It passes over no entry, reports no arrival and starts no segment early. */
  static SegmentedLogStorage on(SegmentedLog log) {
    return new SegmentedLogStorage(log, () -> false, data -> {}, record -> false);
  }
}
