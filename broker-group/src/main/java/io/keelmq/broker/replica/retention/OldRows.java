package io.keelmq.broker.replica.retention;

import io.keelmq.broker.replica.retention.SegmentTallies.Span;
import io.keelmq.broker.state.rows.ArchiveRows;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.TableReads.Row;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;

/**
 * Finds the rows that refer to the oldest segments that are not archived, segment by segment. Each
 * step continues where the last one ended. A row that appears meanwhile may be left for the next
 * search. Owned by the retention thread.
 */
final class OldRows {

  private static final int SPANS_PER_READ = 256;

  /** The rows of the first read in a span. Each further read is twice as large. */
  private static final int LEAST_ROWS = 16;

  private static final int MOST_ROWS = 1_024;

  private final RowLedger ledger;
  private final TableReads rows;
  private final ArrayDeque<Span> spans = new ArrayDeque<>();
  private Optional<Span> current = Optional.empty();

  /** In the current span; empty at its end. */
  private Optional<byte[]> nextKey = Optional.empty();

  private int rowsPerRead;
  private long firstIndex;
  private long lastIndex;
  private boolean isSearching;

  OldRows(RowLedger ledger, TableReads rows) {
    this.ledger = ledger;
    this.rows = rows;
  }

  /**
   * Begins a search in the segments up to an index. One that is under way continues, and is never
   * extended: it has to end, so that the next one finds what it has left.
   */
  void searchUpTo(long index) {
    firstIndex = new ArchiveRows(rows).head().endIndex();
    lastIndex = isSearching ? Math.min(lastIndex, index) : index;
    isSearching = true;
  }

  boolean isSearching() {
    return isSearching;
  }

  void forget() {
    isSearching = false;
    spans.clear();
    current = Optional.empty();
    nextKey = Optional.empty();
  }

  /**
   * Visits some rows of one queue, in the order of their keys.
   *
   * @param visitor returns false to skip the queue's other rows of this segment
   * @return the cost, in rows read
   */
  int step(BiPredicate<Table, Row> visitor) {
    if (nextKey.isEmpty()) {
      nextSpan();
    }
    if (current.isEmpty() || current.get().key().index() > lastIndex) {
      forget();
      return 0;
    }
    Span span = current.get();
    List<Row> read = rows.range(span.table(), nextKey.orElseThrow(), span.toKey(), rowsPerRead);
    nextKey =
        read.size() < rowsPerRead
            ? Optional.empty()
            : Optional.of(Keys.after(read.getLast().key()));
    rowsPerRead = Math.min(MOST_ROWS, 2 * rowsPerRead);
    for (Row row : read) {
      long index = BodyRow.of(span.table(), row.key(), row.value()).address().logIndex();
      if (index >= firstIndex && span.contains(index) && !visitor.test(span.table(), row)) {
        nextKey = Optional.empty();
        break;
      }
    }
    return Math.max(LEAST_ROWS, read.size());
  }

  private void nextSpan() {
    if (spans.isEmpty()) {
      spans.addAll(ledger.spans(current, firstIndex, lastIndex, SPANS_PER_READ));
    }
    current = Optional.ofNullable(spans.poll());
    nextKey = current.map(Span::fromKey);
    rowsPerRead = LEAST_ROWS;
  }
}
