package io.keelmq.broker.archive;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.keelmq.broker.state.model.BodyAddress;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.IntStream;

/**
 * The table of contents of an object: its chunks, and the pages of its index. It has nothing for
 * each body, so the reader of one topic fetches little. docs/internals/archive-format.md has the
 * bytes. Immutable.
 *
 * @param pageStarts the lowest address in each page
 */
record Footer(List<ChunkEntry> chunks, List<Extent> pages, List<BodyAddress> pageStarts) {
  static final int VERSION = 1;

  /** "KMQA" */
  private static final int MAGIC = 0x4b4d5141;

  private static final int TRAILER_BYTES = 16;

  /** The footer of the largest segment has a few MiB. A damaged trailer must not fill the heap. */
  private static final int MAX_BYTES = 16 << 20;

  /** A chunk with bodies of the queues from {@code first} to {@code last}, inclusive. */
  record ChunkEntry(Extent extent, QueueKey first, QueueKey last) {}

  static Footer fetch(ObjectStore store, ArchiveObject object) throws ArchiveException {
    long position = object.bytes() - object.footerBytes();
    byte[] tail = store.get(object.name(), position, object.footerBytes());
    int bytes = tail.length - TRAILER_BYTES;
    var extent = new Extent(position, bytes, object.checksum());
    byte[] content = extent.checked(object.name(), Arrays.copyOf(tail, bytes));
    if (!Arrays.equals(tail, bytes, tail.length, trailer(extent), 0, TRAILER_BYTES)) {
      throw otherTrailer(object.name());
    }
    try {
      return decode(CodedInputStream.newInstance(content));
    } catch (IOException e) {
      throw ArchiveException.damaged(object.name(), "its footer is malformed: " + e.getMessage());
    }
  }

  /** See {@link ObjectCheck#describe}. */
  static ArchiveObject describe(ObjectStore store, String name) throws ArchiveException {
    long bytes = store.size(name);
    if (bytes < TRAILER_BYTES) {
      throw ArchiveException.damaged(name, "it has only " + bytes + " bytes");
    }
    var trailer = ByteBuffer.wrap(store.get(name, bytes - TRAILER_BYTES, TRAILER_BYTES));
    int footerBytes = trailer.getInt();
    int checksum = trailer.getInt();
    if (trailer.getInt() != VERSION || trailer.getInt() != MAGIC) {
      throw otherTrailer(name);
    }
    if (footerBytes < 0 || footerBytes > Math.min(MAX_BYTES, bytes - TRAILER_BYTES)) {
      throw ArchiveException.damaged(
          name, "a footer of %d bytes does not fit its %d bytes".formatted(footerBytes, bytes));
    }
    return new ArchiveObject(name, bytes, footerBytes + TRAILER_BYTES, checksum);
  }

  /** The last bytes of an object. With them, a program can read it without the broker's rows. */
  static byte[] trailer(Extent footer) {
    return ByteBuffer.allocate(TRAILER_BYTES)
        .putInt(footer.bytes())
        .putInt(footer.checksum())
        .putInt(VERSION)
        .putInt(MAGIC)
        .array();
  }

  byte[] encode() throws IOException {
    var bytes = new ByteArrayOutputStream();
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    out.writeUInt32NoTag(chunks.size());
    for (ChunkEntry chunk : chunks) {
      chunk.extent().write(out);
      chunk.first().write(out);
      chunk.last().write(out);
    }
    out.writeUInt32NoTag(pages.size());
    long index = 0;
    for (int page = 0; page < pages.size(); page++) {
      BodyAddress start = pageStarts.get(page);
      pages.get(page).write(out);
      out.writeUInt64NoTag(start.logIndex() - index);
      out.writeUInt32NoTag(start.position());
      index = start.logIndex();
    }
    out.flush();
    return bytes.toByteArray();
  }

  /** The only page that can have this address. */
  OptionalInt pageOf(BodyAddress address) {
    int found = Collections.binarySearch(pageStarts, address, IndexEntry.ADDRESS_ORDER);
    int page = found >= 0 ? found : -found - 2;
    return page < 0 ? OptionalInt.empty() : OptionalInt.of(page);
  }

  /** The numbers of the chunks that may have bodies of a queue, from {@code fromChunk} on. */
  IntStream chunksOf(QueueKey queue, int fromChunk) {
    return IntStream.range(fromChunk, chunks.size())
        .filter(chunk -> chunks.get(chunk).first().compareTo(queue) <= 0)
        .filter(chunk -> chunks.get(chunk).last().compareTo(queue) >= 0);
  }

  long heapBytes() {
    return 128 + 110L * chunks.size() + 70L * pages.size();
  }

  private static ArchiveException otherTrailer(String name) {
    return ArchiveException.damaged(name, "its trailer is not that of format version " + VERSION);
  }

  private static Footer decode(CodedInputStream in) throws IOException {
    var footer = new Footer(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    long position = 0;
    for (int left = in.readUInt32(); left > 0; left--) {
      Extent extent = Extent.read(in, position);
      footer.chunks.add(new ChunkEntry(extent, QueueKey.read(in), QueueKey.read(in)));
      position = extent.end();
    }
    long index = 0;
    for (int left = in.readUInt32(); left > 0; left--) {
      Extent extent = Extent.read(in, position);
      index += in.readUInt64();
      footer.pages.add(extent);
      footer.pageStarts.add(new BodyAddress(index, in.readUInt32()));
      position = extent.end();
    }
    return footer;
  }
}
