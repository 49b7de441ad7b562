package io.keelmq.broker.archive;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import com.google.common.primitives.Bytes;
import com.google.protobuf.CodedOutputStream;
import io.keelmq.broker.state.model.BodyAddress;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects bodies into one {@link Chunk} after the other, and decides where each ends. It keeps its
 * buffers, because collections of garbage would delay sends. For one thread.
 */
final class ChunkBuilder implements AutoCloseable {
  /** A reader inflates a whole block for one body. */
  private static final int BLOCK_BYTES = 64 << 10;

  private static final int MAX_STORED_BYTES = 256 << 10;
  private static final int MAX_BODIES = 4_096;

  /** Smaller topics and queues share a chunk. Alone they would compress badly. */
  private static final int LEAST_BYTES_OF_TOPIC = 16 << 10;

  private static final int LEAST_BYTES_OF_QUEUE = 64 << 10;
  private static final int ZSTD_LEVEL = 3;

  private record Body(BodyAddress address, int bytes) {}

  private record Section(QueueKey queue, List<Body> bodies) {}

  private final ZstdCompressCtx zstd = new ZstdCompressCtx().setLevel(ZSTD_LEVEL);
  private final ByteArrayOutputStream content = new ByteArrayOutputStream();
  private final List<Section> sections = new ArrayList<>();
  private byte[] block = {};
  private int blockBytes;
  private byte[] compressed = {};
  private QueueKey first;
  private QueueKey last;
  private long plainBytes;
  private int bodies;

  boolean isEmpty() {
    return bodies == 0;
  }

  /** Whether the next body, which is of this queue, belongs in a new chunk. */
  boolean endsBefore(QueueKey queue) {
    return content.size() >= MAX_STORED_BYTES
        || bodies >= MAX_BODIES
        || (queue.topicId() != last.topicId() && plainBytes >= LEAST_BYTES_OF_TOPIC)
        || (!queue.equals(last) && plainBytes >= LEAST_BYTES_OF_QUEUE);
  }

  void add(QueueKey queue, BodyAddress address, ByteBuffer body) throws IOException {
    if (isEmpty()) {
      first = queue;
    }
    if (sections.isEmpty() || !queue.equals(last)) {
      sections.add(new Section(queue, new ArrayList<>()));
    }
    sections.getLast().bodies().add(new Body(address, body.remaining()));
    last = queue;
    plainBytes += body.remaining();
    bodies++;
    block = Bytes.ensureCapacity(block, blockBytes + body.remaining(), BLOCK_BYTES);
    body.get(body.position(), block, blockBytes, body.remaining());
    blockBytes += body.remaining();
    if (blockBytes >= BLOCK_BYTES) {
      endBlock();
    }
  }

  /** The next body begins another chunk. */
  byte[] finish() throws IOException {
    if (!sections.isEmpty()) {
      endBlock();
    }
    byte[] chunk = content.toByteArray();
    content.reset();
    plainBytes = 0;
    bodies = 0;
    return chunk;
  }

  /** Describes the chunk that was just finished. */
  Footer.ChunkEntry entry(Extent extent) {
    return new Footer.ChunkEntry(extent, first, last);
  }

  @Override
  public void close() {
    zstd.close();
  }

  private void endBlock() throws IOException {
    CodedOutputStream out = CodedOutputStream.newInstance(content);
    out.writeUInt32NoTag(sections.size());
    long index = 0;
    for (Section section : sections) {
      section.queue().write(out);
      out.writeUInt32NoTag(section.bodies().size());
      for (Body body : section.bodies()) {
        out.writeSInt64NoTag(body.address().logIndex() - index);
        out.writeUInt32NoTag(body.address().position());
        out.writeUInt32NoTag(body.bytes());
        index = body.address().logIndex();
      }
    }
    compressed =
        Bytes.ensureCapacity(compressed, (int) Zstd.compressBound(blockBytes), BLOCK_BYTES);
    int storedBytes =
        zstd.compressByteArray(compressed, 0, compressed.length, block, 0, blockBytes);
    out.writeUInt32NoTag(storedBytes);
    out.writeRawBytes(compressed, 0, storedBytes);
    out.flush();
    sections.clear();
    blockBytes = 0;
  }
}
