package io.keelmq.broker.archive;

import io.keelmq.broker.state.model.BodyAddress;
import java.io.Closeable;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * Writes one object into a local file, which {@link ObjectStore#put} can then store. It takes a few
 * MiB of heap and some copies of the largest body, however many bodies there are. For one thread.
 *
 * <p>An {@link IOException} is a failure of the local disk.
 */
public final class ObjectWriter implements Closeable {
  /** How many addresses are remembered, so that a body which many rows share is written once. */
  private static final int RECENT_ADDRESSES = 4_096;

  private final Path file;
  private final OutputStream out;
  private final IndexSorter index;
  private final Lru<BodyAddress, Integer> recentBytes = new Lru<>(RECENT_ADDRESSES);
  private final Footer footer = new Footer(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
  private final ChunkBuilder chunk = new ChunkBuilder();

  private long position;

  private ObjectWriter(Path file, OutputStream out, IndexSorter index) {
    this.file = file;
    this.out = out;
    this.index = index;
  }

  /**
   * @param file is replaced if it exists, and {@link #close} deletes it. The same holds for its
   *     neighbour with the suffix {@code .index}
   */
  public static ObjectWriter create(Path file) throws IOException {
    IndexSorter index = IndexSorter.create(file.resolveSibling(file.getFileName() + ".index"));
    try {
      return new ObjectWriter(file, new FileOutputStream(file.toFile()), index);
    } catch (IOException e) {
      index.close();
      throw e;
    }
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

  /** Completes the file, which may have no bodies. It is not forced. */
  public ArchiveObject finish(String name) throws IOException {
    endChunk();
    try {
      writeIndex(index.sorted());
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    Extent written = write(footer.encode());
    write(Footer.trailer(written));
    out.close();
    return new ArchiveObject(
        name, position, (int) (position - written.position()), written.checksum());
  }

  /** Deletes the file. */
  @Override
  public void close() throws IOException {
    try (chunk;
        index;
        out) {
      Files.deleteIfExists(file);
    }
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
    footer.pageStarts().add(page.get(0).address());
    page.clear();
  }

  private Extent write(byte[] content) throws IOException {
    Extent extent = Extent.of(position, content);
    out.write(content);
    position = extent.end();
    return extent;
  }
}
