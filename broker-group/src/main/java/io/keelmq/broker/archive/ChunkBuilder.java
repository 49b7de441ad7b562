package io.keelmq.broker.archive;

import com.github.luben.zstd.Zstd;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.keelmq.broker.state.model.BodyAddress;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Collects the bodies of one {@link Chunk}, and decides where it ends. For one thread. */
final class ChunkBuilder {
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

  private final ByteArrayOutputStream content = new ByteArrayOutputStream();
  private final List<Section> sections = new ArrayList<>();
  private final ByteArrayOutputStream block = new ByteArrayOutputStream();
  private final QueueKey first;
  private QueueKey last;
  private long plainBytes;
  private int bodies;

  ChunkBuilder(QueueKey first) {
    this.first = first;
    this.last = first;
  }

  /** Whether the next body, which is of this queue, belongs in a new chunk. */
  boolean endsBefore(QueueKey queue) {
    return content.size() >= MAX_STORED_BYTES
        || bodies >= MAX_BODIES
        || (queue.topicId() != last.topicId() && plainBytes >= LEAST_BYTES_OF_TOPIC)
        || (!queue.equals(last) && plainBytes >= LEAST_BYTES_OF_QUEUE);
  }

  void add(QueueKey queue, BodyAddress address, ByteBuffer body) throws IOException {
    if (sections.isEmpty() || !queue.equals(last)) {
      sections.add(new Section(queue, new ArrayList<>()));
    }
    sections.get(sections.size() - 1).bodies().add(new Body(address, body.remaining()));
    last = queue;
    plainBytes += body.remaining();
    bodies++;
    ByteString.copyFrom(body.duplicate()).writeTo(block);
    if (block.size() >= BLOCK_BYTES) {
      endBlock();
    }
  }

  byte[] finish() throws IOException {
    if (!sections.isEmpty()) {
      endBlock();
    }
    return content.toByteArray();
  }

  Footer.ChunkEntry entry(Extent extent) {
    return new Footer.ChunkEntry(extent, first, last);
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
    out.writeByteArrayNoTag(Zstd.compress(block.toByteArray(), ZSTD_LEVEL));
    out.flush();
    sections.clear();
    block.reset();
  }
}
