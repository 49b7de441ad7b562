package io.keelmq.broker.archive;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import com.google.protobuf.CodedInputStream;
import io.keelmq.broker.state.model.BodyAddress;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * What a reader fetches with one request: compressed blocks, with the addresses of their bodies. So
 * the index is needed only to find the first body of a chunk. Immutable.
 */
final class Chunk {
  /**
   * @param offset in the inflated block
   */
  record Body(long logIndex, int position, int bytes, QueueKey queue, int block, int offset) {
    BodyAddress address() {
      return new BodyAddress(logIndex, position);
    }

    ByteBuffer in(byte[] plain, int wantedBytes) {
      return ByteBuffer.wrap(plain, offset, wantedBytes).slice();
    }
  }

  private record Block(int position, int storedBytes, int plainBytes) {}

  private static final Comparator<Body> BY_ADDRESS =
      Comparator.comparingLong(Body::logIndex)
          .thenComparingInt(Body::position)
          .thenComparingInt(Body::bytes);

  private final String objectName;
  private final byte[] content;
  private final List<Block> blocks = new ArrayList<>();
  private final List<Body> bodies = new ArrayList<>();
  private final List<Body> byAddress = new ArrayList<>();

  private Chunk(String objectName, byte[] content) {
    this.objectName = objectName;
    this.content = content;
  }

  /**
   * @param content has passed its checksum
   */
  static Chunk decode(String objectName, byte[] content) throws ArchiveException {
    var chunk = new Chunk(objectName, content);
    try {
      CodedInputStream in = CodedInputStream.newInstance(content);
      while (!in.isAtEnd()) {
        chunk.readBlock(in);
      }
    } catch (IOException e) {
      throw ArchiveException.damaged(objectName, "a chunk is malformed: " + e.getMessage());
    }
    chunk.byAddress.addAll(chunk.bodies);
    chunk.byAddress.sort(BY_ADDRESS);
    return chunk;
  }

  /** In the order in which they were written. */
  List<Body> bodies() {
    return bodies;
  }

  /** A body with at least this many bytes at the address. */
  Optional<Body> find(BodyAddress address, int bytes) {
    var wanted = new Body(address.logIndex(), address.position(), bytes, null, 0, 0);
    int found = Collections.binarySearch(byAddress, wanted, BY_ADDRESS);
    int next = found >= 0 ? found : -found - 1;
    return next < byAddress.size() && byAddress.get(next).address().equals(address)
        ? Optional.of(byAddress.get(next))
        : Optional.empty();
  }

  byte[] inflate(int number) throws ArchiveException {
    return inflate(number, new byte[0]);
  }

  /** Returns {@code buffer} with the block at its start, or a new array if that is too short. */
  byte[] inflate(int number, byte[] buffer) throws ArchiveException {
    Block block = blocks.get(number);
    byte[] plain = buffer.length >= block.plainBytes() ? buffer : new byte[block.plainBytes()];
    try {
      long bytes =
          Zstd.decompressByteArray(
              plain, 0, block.plainBytes(), content, block.position(), block.storedBytes());
      if (bytes != block.plainBytes()) {
        throw ArchiveException.damaged(
            objectName, "a block has %d bytes, expected %d".formatted(bytes, block.plainBytes()));
      }
      return plain;
    } catch (ZstdException e) {
      throw ArchiveException.damaged(objectName, "a block is malformed: " + e.getMessage());
    }
  }

  long heapBytes() {
    return 256 + content.length + 50L * bodies.size();
  }

  private void readBlock(CodedInputStream in) throws IOException {
    long index = 0;
    int offset = 0;
    for (int queues = in.readUInt32(); queues > 0; queues--) {
      QueueKey queue = QueueKey.read(in);
      for (int left = in.readUInt32(); left > 0; left--) {
        index += in.readSInt64();
        var body = new Body(index, in.readUInt32(), in.readUInt32(), queue, blocks.size(), offset);
        bodies.add(body);
        offset += body.bytes();
      }
    }
    int storedBytes = in.readUInt32();
    blocks.add(new Block(in.getTotalBytesRead(), storedBytes, offset));
    in.skipRawBytes(storedBytes);
  }
}
