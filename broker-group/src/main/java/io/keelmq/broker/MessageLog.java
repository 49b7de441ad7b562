package io.keelmq.broker;

import io.keelmq.broker.state.codec.CompressedRecords;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import java.nio.ByteBuffer;
import java.util.Optional;

/** Reads of log entries by their index. Thread-safe. */
public interface MessageLog {

  /**
   * Like {@link #records}, but only if the entry was just applied and is still in memory. Never
   * blocks, and inflates nothing.
   */
  default Optional<ByteBuffer> recordsInMemory(StoredRun run) {
    return Optional.empty();
  }

  /**
   * The bytes of an entry, checked against their checksum, from byte 0 of the entry to its limit.
   * May read from disk.
   *
   * @return a buffer whose bytes other callers share, and nobody changes. It is writable, because
   *     protobuf copies a read-only one twice. Absent if the entry is not retained, or if it is
   *     applied here but not yet in the local log (the other replicas can commit an entry first):
   *     retry shortly
   */
  Optional<ByteBuffer> entry(long index);

  /**
   * The plain records of a run from byte 0 on, skipped ones included. Otherwise like {@link
   * #entry}.
   */
  default Optional<ByteBuffer> records(StoredRun run) {
    return run.isCompressed()
        ? stored(run).map(stored -> CompressedRecords.inflate(stored, run.bytes()))
        : stored(run);
  }

  /** Like {@link #records}, but they may be {@link CompressedRecords}, which no client can read. */
  default Optional<ByteBuffer> stored(StoredRun run) {
    return entry(run.logIndex()).map(run::storedIn);
  }

  /**
   * Whether an entry has left the local log for the archive. {@link #entry} is absent then. Its
   * runs are absent until they are fetched: a read starts that, and never waits for it. A fetch can
   * take any time, so the caller must try again for as long as a row has the run.
   */
  default boolean isArchived(long index) {
    return false;
  }

  /** Why the last fetch of an archived entry has failed; empty if it has not. */
  default Optional<String> archiveFailure(long index) {
    return Optional.empty();
  }

  /**
   * Why no fetch can get an archived run until an operator acts. Empty while a fetch is under way,
   * or the store is unavailable.
   */
  default Optional<String> archiveDamage(StoredRun run) {
    return Optional.empty();
  }
}
