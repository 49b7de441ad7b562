package io.keelmq.broker.replica.retention;

import io.keelmq.broker.MessageLog;
import io.keelmq.broker.Proposal;
import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.replica.retention.SegmentTallies.Span;
import io.keelmq.broker.state.machine.BodyAddresses;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.store.PinnedRows;
import io.keelmq.broker.state.store.RocksTables;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.v1.log.HeldKey;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The bodies that rows refer to, as the archive needs them. Thread-safe. The methods block on the
 * disk, and throw {@link NotCounted} while the {@link RowLedger} has no answer.
 */
public final class LiveBodies {
  private static final int ROWS_PER_READ = 1_024;

  /** The ledger is counting the rows. */
  public static final class NotCounted extends RuntimeException {
    private static final long serialVersionUID = 1L;

    NotCounted() {
      super("the rows are being counted");
    }
  }

  /**
   * The body of one row.
   *
   * @param run with its log time
   * @param held names the row of a pending message
   */
  public record Body(long topicId, int queue, StoredRun run, Optional<HeldKey> held) {
    public static Body of(Table table, TableReads.Row row) {
      if (table == Table.HELD) {
        var held = BodyAddresses.held(row.key(), row.value());
        return new Body(
            held.key().getTopicId(), BodyRow.PENDING, held.run(), Optional.of(held.key()));
      }
      var found = BodyAddresses.run(row.key(), row.value());
      return new Body(
          found.key().getTopicId(), found.key().getQueue(), found.run(), Optional.empty());
    }

    public boolean isPending() {
      return queue == BodyRow.PENDING;
    }
  }

  /** Bodies in the entries from {@code lowIndex} to {@code highIndex}, usually of one segment. */
  public record Stretch(long lowIndex, long highIndex, long bytes) {}

  /** Receives bodies. */
  public interface Visitor {
    void visit(Body body) throws IOException;
  }

  /** A pass over all rows that does not rely on the ledger. For one thread. */
  public final class Audit {
    private final RowPass pass = new RowPass();

    public boolean isOver() {
      return pass.isOver();
    }

    /**
     * @param visitor gets the log index of each next body, and its bytes if no other row counts
     *     them, or else 0
     */
    public void next(int rows, BiConsumer<Long, Integer> visitor) {
      pass.next(store, rows).stream()
          .filter(BodyRow::hasBody)
          .forEach(row -> visitor.accept(row.address().logIndex(), row.isPart() ? 0 : row.bytes()));
    }
  }

  private final RocksTables store;
  private final RowLedger ledger;
  private final MessageLog log;
  private final RetentionCounters counters;
  private final Supplier<OptionalLong> spareBytes;

  /**
   * @param spareBytes see {@link LeaderRetention.Host#spareBytes}
   */
  public LiveBodies(
      RocksTables store,
      RowLedger ledger,
      MessageLog log,
      RetentionCounters counters,
      Supplier<OptionalLong> spareBytes) {
    this.store = store;
    this.ledger = ledger;
    this.log = log;
    this.counters = counters;
    this.spareBytes = spareBytes;
  }

  /** All stretches with bodies, oldest first. They do not overlap. */
  public List<Stretch> stretches() {
    return ledger.bodies().orElseThrow(NotCounted::new).stream()
        .map(tally -> new Stretch(tally.low(), tally.high(), tally.bytes()))
        .toList();
  }

  public long pendingBytes() {
    return ledger.pending().orElseThrow(NotCounted::new).bytes();
  }

  /**
   * Whether the segments of these entries have delayed or half messages.
   *
   * @param toIndex exclusive
   */
  public boolean haveTimers(long fromIndex, long toIndex) {
    for (Optional<Span> last = Optional.empty(); ; ) {
      List<Span> spans = ledger.spans(last, fromIndex, toIndex - 1, ROWS_PER_READ);
      // The parts among pending rows are retries.
      boolean found =
          spans.stream()
              .anyMatch(
                  span -> span.table() == Table.HELD && span.rows().rows() > span.rows().parts());
      if (found || spans.size() < ROWS_PER_READ) {
        return found;
      }
      last = Optional.of(spans.getLast());
    }
  }

  /**
   * Visits the rows that refer to a range of written entries, by queue and offset. They are the
   * rows of one moment, so every later row in the range has one of their addresses.
   *
   * @param toIndex exclusive
   */
  public void visit(long fromIndex, long toIndex, Visitor visitor) throws IOException {
    RowLedger.Pinned pinned = ledger.pin(fromIndex, toIndex).orElseThrow(NotCounted::new);
    try (PinnedRows rows = pinned.rows()) {
      for (var segment : pinned.lastIndexes().entrySet()) {
        byte[] from = Tallies.Key.span(segment.getKey(), 0, 0).encode();
        byte[] to = Tallies.Key.span(segment.getKey() + 1, 0, 0).encode();
        for (var spans = rows.local(from, to, ROWS_PER_READ);
            !spans.isEmpty();
            spans = rows.local(after(spans), to, ROWS_PER_READ)) {
          for (TableReads.Row span : spans) {
            visit(
                rows,
                new Span(
                    Tallies.Key.decode(span.key()), segment.getValue(), Tally.decode(span.value())),
                body -> {
                  if (body.run().logIndex() >= fromIndex && body.run().logIndex() < toIndex) {
                    visitor.visit(body);
                  }
                });
          }
        }
      }
    }
  }

  /**
   * Copies some bodies that are not archived to the end of the log. While the group has no disk
   * space for bodies, it copies only its spare bytes, and leaves the others where they are. Their
   * copies could fill the disk before the archive has freed any of it.
   *
   * @param toIndex exclusive
   * @param proposer returns when the outcome is known
   * @return false if a copy may not be applied
   */
  public boolean relocate(
      long toIndex, Predicate<Body> which, Function<Proposal, ProposalOutcome> proposer) {
    var relocation =
        new Relocation(
            new OldRows(ledger, store.committed()),
            (table, row) -> {
              Body body = Body.of(table, row);
              return body.run().logIndex() < toIndex
                  && which.test(body)
                  && body.run().storedBytes() <= spareBytes.get().orElse(Long.MAX_VALUE);
            },
            log,
            proposal -> proposal.done().accept(proposer.apply(proposal)),
            counters);
    var isApplied = new AtomicBoolean(true);
    var usedSpareBytes = new AtomicLong();
    relocation.plan(toIndex - 1);
    while (relocation.isPlanned() && isApplied.get()) {
      OptionalLong spare = spareBytes.get();
      long leftBytes = spare.orElse(Long.MAX_VALUE) - usedSpareBytes.get();
      if (leftBytes <= 0) {
        break;
      }
      relocation.next(
          leftBytes,
          (outcome, bytes) -> {
            isApplied.set(outcome instanceof ProposalOutcome.Applied);
            usedSpareBytes.addAndGet(spare.isPresent() ? bytes : 0);
          });
    }
    return isApplied.get() && ledger.isComplete();
  }

  public Audit audit() {
    return new Audit();
  }

  /** Reports that the rows contradict the ledger, which then counts them again. */
  public NotCounted distrust(String why) {
    ledger.distrust(why);
    return new NotCounted();
  }

  private void visit(PinnedRows rows, Span span, Visitor visitor) throws IOException {
    long found = 0;
    for (byte[] from = span.fromKey(); ; ) {
      List<TableReads.Row> read = rows.range(span.table(), from, span.toKey(), ROWS_PER_READ);
      for (TableReads.Row row : read) {
        Body body = Body.of(span.table(), row);
        if (span.contains(body.run().logIndex())) {
          found++;
          visitor.visit(body);
        }
      }
      if (read.size() < ROWS_PER_READ) {
        break;
      }
      from = after(read);
    }
    if (found != span.rows().rows()) {
      throw distrust("expected " + span + ", found " + found + " rows");
    }
  }

  private static byte[] after(List<TableReads.Row> rows) {
    return Keys.after(rows.getLast().key());
  }
}
