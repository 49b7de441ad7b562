package io.keelmq.broker.replica.replication;

import io.keelmq.broker.MessageLog;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.raftlog.LogReader;
import io.keelmq.raftlog.LogRecord;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Supplier;

/**
 * Reads the bytes at the addresses that the state refers to. Thread-safe. An address comes from an
 * applied entry. If this disk still has another entry at that index, the result is empty.
 *
 * <p>Readers and consumers take a large run in many parts, and several may take the same one. So
 * what was read or inflated is cached until the next garbage collection, which takes no memory from
 * anything else.
 */
public final class CommittedLog implements MessageLog {

  /** A larger heap is collected less often. Each collection has to visit the references. */
  static final int CACHE_SLOTS =
      (int) Math.min(16_384, Runtime.getRuntime().maxMemory() / (128 << 10));

  /** In place of a position or a size. */
  private static final int WHOLE_ENTRY = -1;

  private static final int APPLIED_SLOTS = 256;

  private record Applied(long index, ByteBuffer entry) {}

  private record Part(long index, int position, int bytes) {}

  private record Cached(Part part, LogRecord record) {}

  private final LogReader reader;
  private final AppliedTerms terms;
  private final AtomicReferenceArray<WeakReference<Cached>> cache =
      new AtomicReferenceArray<>(CACHE_SLOTS);

  private final AtomicReferenceArray<WeakReference<Applied>> applied =
      new AtomicReferenceArray<>(APPLIED_SLOTS);

  public CommittedLog(LogReader reader, AppliedTerms terms) {
    this.reader = reader;
    this.terms = terms;
  }

  /**
   * Caches an entry before its rows can be read. It is committed, so its index identifies it.
   *
   * @param entry its bytes must not change afterwards
   */
  void applied(long index, ByteBuffer entry) {
    applied.set(
        (int) (index % APPLIED_SLOTS), new WeakReference<>(new Applied(index, entry.slice())));
  }

  @Override
  public Optional<ByteBuffer> recordsInMemory(StoredRun run) {
    Applied found = referent(applied.get((int) (run.logIndex() % APPLIED_SLOTS)));
    return found == null || found.index() != run.logIndex() || run.isCompressed()
        ? Optional.empty()
        : Optional.of(run.storedIn(found.entry()));
  }

  @Override
  public Optional<ByteBuffer> entry(long index) {
    return find(new Part(index, WHOLE_ENTRY, WHOLE_ENTRY), () -> reader.read(index));
  }

  @Override
  public Optional<ByteBuffer> records(StoredRun run) {
    return run.isCompressed()
        ? find(new Part(run.logIndex(), run.position(), run.bytes()), () -> inflated(run))
        : stored(run);
  }

  /**
   * Reads only the run if its checksum confirms the bytes. Otherwise the whole entry is read, which
   * distinguishes damage from an entry of another term, and reports it.
   */
  @Override
  public Optional<ByteBuffer> stored(StoredRun run) {
    return alone(run).or(() -> MessageLog.super.stored(run));
  }

  private Optional<LogRecord> inflated(StoredRun run) {
    OptionalLong term = reader.term(run.logIndex());
    return term.isEmpty()
        ? Optional.empty()
        : MessageLog.super
            .records(run)
            .map(plain ->
                new LogRecord(run.logIndex(), term.getAsLong(), LogRecord.Type.DATA, plain));
  }

  private Optional<ByteBuffer> alone(StoredRun run) {
    if (run.checksum().isEmpty()) {
      return Optional.empty();
    }
    return find(
        new Part(run.logIndex(), run.position(), run.storedBytes()),
        () ->
            reader.readPart(
                run.logIndex(), run.position(), run.storedBytes(), run.checksum().getAsInt()));
  }

  private Optional<ByteBuffer> find(Part part, Supplier<Optional<LogRecord>> read) {
    Optional<LogRecord> found = cached(part);
    if (found.isEmpty()) {
      found = read.get();
      if (found.isEmpty()) {
        return Optional.empty();
      }
      cache.set(slot(part), new WeakReference<>(new Cached(part, found.get())));
    }
    LogRecord record = found.get();
    return record.type() == LogRecord.Type.DATA && terms.fits(part.index(), record.term())
        ? Optional.of(record.data().slice())
        : Optional.empty();
  }

  /** Index and term identify an entry, so one that was truncated or deleted is not returned. */
  private Optional<LogRecord> cached(Part part) {
    Cached cached = referent(cache.get(slot(part)));
    return cached != null
            && cached.part().equals(part)
            && reader.term(part.index()).equals(OptionalLong.of(cached.record().term()))
        ? Optional.of(cached.record())
        : Optional.empty();
  }

  private static <T> T referent(WeakReference<T> slot) {
    return slot == null ? null : slot.get();
  }

  private static int slot(Part part) {
    // The runs of an entry often have one size, so their positions are scattered.
    return Math.floorMod(
        part.index() + Long.hashCode(part.position() * 0x9e3779b97f4a7c15L), CACHE_SLOTS);
  }
}
