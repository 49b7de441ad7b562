package io.keelmq.broker.archive;

import io.keelmq.broker.state.model.BodyAddress;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * Writes one object into a store, and uses no local disk. It takes a few MiB of heap, some copies
 * of the largest body, and the object's index, which has about 8 bytes a body. For one thread.
 */
public final class ObjectWriter implements AutoCloseable {
  /** How many addresses are remembered, so that a body which many rows share is written once. */
  private static final int RECENT_ADDRESSES = 4_096;

  private final String name;
  private final ObjectStore.Upload upload;
  private final IndexSorter index = new IndexSorter();
  private final Lru<BodyAddress, Integer> recentBytes = new Lru<>(RECENT_ADDRESSES);
  private final Footer footer = new Footer(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
  private final ChunkBuilder chunk = new ChunkBuilder();

  private long position;

  private ObjectWriter(String name, ObjectStore.Upload upload) {
    this.name = name;
    this.upload = upload;
  }

  public static ObjectWriter create(ObjectStore store, String name) throws ArchiveException {
    return new ObjectWriter(name, store.upload(name));
  }

  /**
   * Adds the body of a row. Call it in the order of topic id, queue and offset: any order is
   * correct, but only this one is quick to read. An address may come more than once.
   *
   * @param body the bytes as the log stores them; its position does not change
   */
  public void add(long topicId, int queue, BodyAddress address, ByteBuffer body)
      throws IOException {
    if (recentBytes.get(address).orElse(-1) >= body.remaining()) {
      return;
    }
    recentBytes.put(address, body.remaining(), 1);
    var key = new QueueKey(topicId, queue);
    if (!chunk.isEmpty() && chunk.endsBefore(key)) {
      endChunk();
    }
    chunk.add(key, address, body);
    index.add(new IndexEntry(address, body.remaining(), footer.chunks().size()));
  }

  /** Makes the object appear in the store. It may have no bodies. */
  public ArchiveObject finish() throws IOException {
    endChunk();
    writeIndex(index.sorted());
    Extent written = write(footer.encode());
    write(Footer.trailer(written));
    upload.finish();
    return new ArchiveObject(
        name, position, (int) (position - written.position()), written.checksum());
  }

  /** Discards the object, unless it is finished. */
  @Override
  public void close() {
    chunk.close();
    upload.close();
  }

  private void endChunk() throws IOException {
    if (!chunk.isEmpty()) {
      footer.chunks().add(chunk.entry(write(chunk.finish())));
    }
  }

  private void writeIndex(Iterator<IndexEntry> entries) throws IOException {
    var page = new ArrayList<IndexEntry>();
    while (entries.hasNext()) {
      IndexEntry entry = entries.next();
      if (!page.isEmpty() && page.getLast().address().equals(entry.address())) {
        continue;
      }
      if (page.size() == IndexPage.MAX_ENTRIES) {
        endPage(page);
      }
      page.add(entry);
    }
    if (!page.isEmpty()) {
      endPage(page);
    }
  }

  private void endPage(List<IndexEntry> page) throws IOException {
    footer.pages().add(write(IndexPage.encode(page)));
    footer.pageStarts().add(page.getFirst().address());
    page.clear();
  }

  private Extent write(byte[] content) throws IOException {
    Extent extent = Extent.of(position, content);
    upload.write(content);
    position = extent.end();
    return extent;
  }
}
