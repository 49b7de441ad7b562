package io.keelmq.broker.archive;

import com.google.common.collect.Iterators;
import com.google.common.collect.Lists;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * Sorts the entries of an index. A segment can have millions of small bodies, so it keeps sorted
 * batches in the encoding of an {@link IndexPage}, and merges them at the end. That takes about as
 * much heap as the finished index, which every check of the object holds too. For one thread.
 */
final class IndexSorter {
  static final int ENTRIES_IN_BATCH = 32_768;

  private final List<IndexEntry> unsorted = new ArrayList<>();
  private final List<byte[]> batches = new ArrayList<>();

  void add(IndexEntry entry) throws IOException {
    unsorted.add(entry);
    if (unsorted.size() == ENTRIES_IN_BATCH) {
      endBatch();
    }
  }

  /** Called once, after the last entry. */
  Iterator<IndexEntry> sorted() throws IOException {
    endBatch();
    return Iterators.mergeSorted(Lists.transform(batches, IndexPage::decode), IndexEntry.ORDER);
  }

  private void endBatch() throws IOException {
    unsorted.sort(IndexEntry.ORDER);
    batches.add(IndexPage.encode(unsorted));
    unsorted.clear();
  }
}
