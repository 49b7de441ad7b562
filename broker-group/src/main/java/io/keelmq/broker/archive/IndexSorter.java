package io.keelmq.broker.archive;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import com.google.common.collect.AbstractIterator;
import com.google.common.collect.Iterators;
import com.google.common.collect.Lists;
import io.keelmq.broker.state.model.BodyAddress;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * Sorts the entries of an index with a file, because a segment can have millions of small bodies.
 * For one thread.
 */
final class IndexSorter implements Closeable {
  static final int ENTRIES_IN_MEMORY = 32_768;

  private static final int ENTRY_BYTES = 20;
  private static final int ENTRIES_IN_BUFFER = 256;

  private final FileChannel file;
  private final List<IndexEntry> unsorted = new ArrayList<>();
  private final List<Iterator<IndexEntry>> spilled = new ArrayList<>();

  private IndexSorter(FileChannel file) {
    this.file = file;
  }

  static IndexSorter create(Path file) throws IOException {
    return new IndexSorter(
        FileChannel.open(file, CREATE, TRUNCATE_EXISTING, READ, WRITE, DELETE_ON_CLOSE));
  }

  void add(IndexEntry entry) throws IOException {
    unsorted.add(entry);
    if (unsorted.size() == ENTRIES_IN_MEMORY) {
      spill();
    }
  }

  /** Called once, after the last entry. The iterator throws {@link UncheckedIOException}. */
  Iterator<IndexEntry> sorted() throws IOException {
    spill();
    return Iterators.mergeSorted(spilled, IndexEntry.ORDER);
  }

  @Override
  public void close() throws IOException {
    file.close();
  }

  private void spill() throws IOException {
    unsorted.sort(IndexEntry.ORDER);
    long from = file.position();
    for (List<IndexEntry> some : Lists.partition(unsorted, ENTRIES_IN_BUFFER)) {
      ByteBuffer buffer = ByteBuffer.allocate(some.size() * ENTRY_BYTES);
      for (IndexEntry entry : some) {
        buffer.putLong(entry.address().logIndex()).putInt(entry.address().position());
        buffer.putInt(entry.bytes()).putInt(entry.chunk());
      }
      for (buffer.flip(); buffer.hasRemaining(); ) {
        file.write(buffer);
      }
    }
    spilled.add(new Spilled(from, file.position()));
    unsorted.clear();
  }

  /** The sorted entries in a range of the file. */
  private final class Spilled extends AbstractIterator<IndexEntry> {
    private final long end;
    private long position;
    private ByteBuffer buffer = ByteBuffer.allocate(0);

    Spilled(long position, long end) {
      this.position = position;
      this.end = end;
    }

    @Override
    protected IndexEntry computeNext() {
      if (!buffer.hasRemaining()) {
        if (position == end) {
          return endOfData();
        }
        fill();
      }
      var address = new BodyAddress(buffer.getLong(), buffer.getInt());
      return new IndexEntry(address, buffer.getInt(), buffer.getInt());
    }

    private void fill() {
      buffer = ByteBuffer.allocate((int) Math.min(end - position, ENTRIES_IN_BUFFER * ENTRY_BYTES));
      try {
        while (buffer.hasRemaining()) {
          if (file.read(buffer, position + buffer.position()) < 0) {
            throw new EOFException("the file of the index ends before byte " + end);
          }
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      position += buffer.flip().limit();
    }
  }
}
