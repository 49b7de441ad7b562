package io.keelmq.broker.archive;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.keelmq.broker.state.model.RunChecksum;
import java.io.IOException;
import java.nio.ByteBuffer;

/** A range of an object's bytes, with their CRC32C. */
record Extent(long position, int bytes, int checksum) {

  static Extent of(long position, byte[] content) {
    return new Extent(position, content.length, RunChecksum.of(ByteBuffer.wrap(content)));
  }

  /** The position is not stored, because each extent follows the one before. */
  static Extent read(CodedInputStream in, long position) throws IOException {
    return new Extent(position, in.readUInt32(), in.readFixed32());
  }

  void write(CodedOutputStream out) throws IOException {
    out.writeUInt32NoTag(bytes);
    out.writeFixed32NoTag(checksum);
  }

  long end() {
    return position + bytes;
  }

  byte[] fetch(ObjectStore store, String name) throws ArchiveException {
    return checked(name, store.get(name, position, bytes));
  }

  byte[] checked(String name, byte[] content) throws ArchiveException {
    int found = of(position, content).checksum;
    if (found != checksum) {
      throw ArchiveException.damaged(
          name,
          "bytes %d to %d have the checksum 0x%08x, expected 0x%08x"
              .formatted(position, end() - 1, found, checksum));
    }
    return content;
  }
}
