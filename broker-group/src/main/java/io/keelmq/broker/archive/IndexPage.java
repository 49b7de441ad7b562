package io.keelmq.broker.archive;

import com.google.common.collect.AbstractIterator;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.keelmq.broker.state.model.BodyAddress;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.OptionalInt;

/** A part of an object's index, in the order of addresses. It stays encoded. Immutable. */
final class IndexPage {
  static final int MAX_ENTRIES = 512;

  /** A lookup decodes at most so many entries. The check of an object looks up every body. */
  private static final int ENTRIES_PER_MARK = 32;

  /** Where an entry begins, with the log index and the end of the body before it. */
  private record Mark(int offset, long index, int end) {}

  private final byte[] content;
  private final List<Mark> marks = new ArrayList<>();
  private final List<BodyAddress> markedAddresses = new ArrayList<>();

  /**
   * @param content has passed its checksum
   */
  IndexPage(byte[] content) {
    this.content = content;
    var mark = new Mark(0, 0, 0);
    var entries = new Entries(content, mark);
    for (int number = 0; entries.next(); number++) {
      if (number % ENTRIES_PER_MARK == 0) {
        marks.add(mark);
        markedAddresses.add(new BodyAddress(entries.index, entries.position));
      }
      mark =
          new Mark(entries.in.getTotalBytesRead(), entries.index, entries.position + entries.bytes);
    }
  }

  static byte[] encode(List<IndexEntry> entries) throws IOException {
    var bytes = new ByteArrayOutputStream();
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    long index = 0;
    int end = 0;
    for (IndexEntry entry : entries) {
      BodyAddress address = entry.address();
      out.writeUInt64NoTag(address.logIndex() - index);
      out.writeSInt32NoTag(address.position() - (address.logIndex() == index ? end : 0));
      out.writeUInt32NoTag(entry.bytes());
      out.writeUInt32NoTag(entry.chunk());
      index = address.logIndex();
      end = address.position() + entry.bytes();
    }
    out.flush();
    return bytes.toByteArray();
  }

  static Iterator<IndexEntry> decode(byte[] content) {
    var entries = new Entries(content, new Mark(0, 0, 0));
    return new AbstractIterator<>() {
      @Override
      protected IndexEntry computeNext() {
        return entries.next()
            ? new IndexEntry(
                new BodyAddress(entries.index, entries.position), entries.bytes, entries.chunk)
            : endOfData();
      }
    };
  }

  /** The chunk that has at least this many bytes at the address. */
  OptionalInt chunkOf(BodyAddress address, int wantedBytes) {
    int found = Collections.binarySearch(markedAddresses, address, IndexEntry.ADDRESS_ORDER);
    if (found == -1) {
      return OptionalInt.empty();
    }
    var entries = new Entries(content, marks.get(found >= 0 ? found : -found - 2));
    for (int left = ENTRIES_PER_MARK; left > 0 && entries.next(); left--) {
      if (entries.index == address.logIndex() && entries.position == address.position()) {
        return entries.bytes >= wantedBytes ? OptionalInt.of(entries.chunk) : OptionalInt.empty();
      }
    }
    return OptionalInt.empty();
  }

  long heapBytes() {
    return 128L + content.length + 64L * marks.size();
  }

  /** Decodes entries, each of which is relative to the one before it. */
  private static final class Entries {
    private final CodedInputStream in;
    long index;
    int position;
    int bytes;
    int chunk;

    Entries(byte[] content, Mark from) {
      in = CodedInputStream.newInstance(content, from.offset(), content.length - from.offset());
      index = from.index();
      position = from.end();
    }

    /** Returns false at the end of the page. */
    boolean next() {
      try {
        if (in.isAtEnd()) {
          return false;
        }
        long step = in.readUInt64();
        index += step;
        position = in.readSInt32() + (step == 0 ? position + bytes : 0);
        bytes = in.readUInt32();
        chunk = in.readUInt32();
        return true;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
