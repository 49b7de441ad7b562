package io.keelmq.broker.archive;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.keelmq.broker.state.model.BodyAddress;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.OptionalInt;

/** A part of an object's index, in the order of addresses. It stays encoded. Immutable. */
final class IndexPage {
  static final int MAX_ENTRIES = 512;

  private final byte[] content;

  /**
   * @param content has passed its checksum
   */
  IndexPage(byte[] content) {
    this.content = content;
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

  /** The chunk that has at least this many bytes at the address. */
  OptionalInt chunkOf(BodyAddress address, int wantedBytes) {
    CodedInputStream in = CodedInputStream.newInstance(content);
    long index = 0;
    int end = 0;
    try {
      while (!in.isAtEnd() && index <= address.logIndex()) {
        long step = in.readUInt64();
        int position = in.readSInt32() + (step == 0 ? end : 0);
        int bytes = in.readUInt32();
        int chunk = in.readUInt32();
        index += step;
        end = position + bytes;
        if (index == address.logIndex() && position == address.position()) {
          return bytes >= wantedBytes ? OptionalInt.of(chunk) : OptionalInt.empty();
        }
      }
      return OptionalInt.empty();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  long heapBytes() {
    return 128L + content.length;
  }
}
