package io.keelmq.raftlog;

import io.keelmq.raftlog.disk.DiskException;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;

/**
 * Reads entries while the log thread changes the log. Thread-safe and without locks: a returned
 * entry is complete and verified, and was still in the log after the read.
 */
public final class LogReader {

  private final Supplier<LogView> log;
  private final SegmentedLogOptions.FailureListener failureListener;

  LogReader(Supplier<LogView> log, SegmentedLogOptions.FailureListener failureListener) {
    this.log = log;
    this.failureListener = failureListener;
  }

  /** The last readable index; less than the first one in an empty log. */
  public long lastIndex() {
    return log.get().last();
  }

  /**
   * Reads an entry and verifies every byte.
   *
   * @return empty below the first or beyond the last index
   * @throws CorruptLogException if the bytes are damaged; the failure listener has been notified
   * @throws DiskException if they cannot be read
   */
  public Optional<LogRecord> read(long index) {
    return tryLookup(index, segment -> segment.read(index));
  }

  /**
   * Reads some bytes of an entry's data, and no others.
   *
   * @param checksum the CRC32C that these bytes had when they were written
   * @return a record with only these bytes. Empty as in {@link #read}, or if the entry does not
   *     have such bytes; {@link #read} then shows whether it is damaged
   * @throws DiskException if they cannot be read
   */
  public Optional<LogRecord> readPart(long index, int from, int length, int checksum) {
    return tryLookup(index, segment -> segment.readPart(index, from, length, checksum))
        .flatMap(part -> part);
  }

  /** The term of an entry, without reading it; empty below the first or beyond the last index. */
  public OptionalLong term(long index) {
    var term = tryLookup(index, segment -> segment.index().term(index));
    return term.isPresent() ? OptionalLong.of(term.get()) : OptionalLong.empty();
  }

  /** Term and type of an entry, without reading it. */
  Optional<EntryHead> head(long index) {
    return tryLookup(
        index,
        segment -> new EntryHead(index, segment.index().term(index), segment.index().type(index)));
  }

  /** What the index stores about an entry. */
  record EntryHead(long index, long term, LogRecord.Type type) {}

  private interface Lookup<T> {
    T in(Segment segment) throws IOException;
  }

  private <T> Optional<T> tryLookup(long index, Lookup<T> lookup) {
    while (true) {
      LogView before = log.get();
      Optional<Segment> segment = before.segmentOf(index);
      if (segment.isEmpty()) {
        return Optional.empty();
      }
      try {
        T found = lookup.in(segment.get());
        if (unchanged(before)) {
          return Optional.of(found);
        }
      } catch (IOException e) {
        if (unchanged(before)) {
          throw new DiskException("reading entry " + index + " of " + segment.get().path(), e);
        }
      } catch (CorruptLogException e) {
        if (unchanged(before)) {
          failureListener.failed(e);
          throw e;
        }
      } catch (IndexOutOfBoundsException e) {
        // The index of a segment that was truncated during the read.
        if (unchanged(before)) {
          throw e;
        }
      }
      // Files changed during the read, so neither the result nor the failure is valid.
    }
  }

  private boolean unchanged(LogView before) {
    return log.get().generation() == before.generation();
  }
}
