package io.keelmq.broker.archive;

import io.keelmq.broker.state.model.BodyAddress;
import java.nio.ByteBuffer;
import java.util.function.BiConsumer;

/** Proves that a store has an object, and that every body in it can be read. */
public final class ObjectCheck {
  private ObjectCheck() {}

  /**
   * Reads the size and the trailer of an object that no row names. It checks no other byte. Blocks.
   */
  public static ArchiveObject describe(ObjectStore store, String name) throws ArchiveException {
    return Footer.describe(store, name);
  }

  /**
   * Fetches every byte, compares all checksums, inflates all blocks, and looks up every body in the
   * index. Blocks. It holds the index and a few MiB in memory.
   *
   * @param bodies gets each body, in the order in which they were written. Its bytes are valid only
   *     during the call
   * @return the index that it has fetched
   */
  public static ObjectIndex verify(
      ObjectStore store, ArchiveObject object, BiConsumer<BodyAddress, ByteBuffer> bodies)
      throws ArchiveException {
    ObjectIndex index = ObjectIndex.fetch(store, object);
    var scan = new ObjectScan(store, object);
    byte[] plain = {};
    for (Footer.ChunkEntry entry : index.footer().chunks()) {
      Chunk chunk = Chunk.decode(object.name(), scan.read(entry.extent()));
      int block = -1;
      for (Chunk.Body body : chunk.bodies()) {
        if (body.block() != block) {
          block = body.block();
          plain = chunk.inflate(block, plain);
        }
        if (!index.contains(body.address(), body.bytes())) {
          throw ArchiveException.damaged(object.name(), "its index lacks " + body.address());
        }
        bodies.accept(body.address(), body.in(plain, body.bytes()));
      }
    }
    return index;
  }
}
