package io.keelmq.broker.replica.snapshot;

import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.storage.io.FileReader;
import com.alipay.sofa.jraft.storage.snapshot.Snapshot;
import com.alipay.sofa.jraft.storage.snapshot.local.LocalSnapshotMetaTable;
import com.alipay.sofa.jraft.util.ByteBufferCollector;
import io.keelmq.broker.replica.datadir.BadSnapshotException;
import io.keelmq.broker.replica.datadir.SnapshotFile;
import io.keelmq.broker.replica.datadir.SnapshotListing;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.Consumer;

/**
 * Serves the requests of a receiver for pieces of a published snapshot: only listed files, and only
 * their listed bytes. Thread-safe.
 *
 * <p>JRaft's own reader extends its buffer by one kilobyte at a time and copies the whole buffer
 * each time, which takes half a second for a megabyte.
 */
final class SnapshotSender implements FileReader {

  /** Well below the maximum frame size of the receiver's connection. */
  private static final int MAX_PIECE_BYTES = 4 << 20;

  private final Path folder;
  private final Consumer<String> onRead;
  private final LocalSnapshotMetaTable table;
  private final SnapshotListing listing;

  /**
   * @param onRead called for each piece of a listed file, with its name
   * @throws IOException if the listing cannot be read
   */
  SnapshotSender(Path folder, RaftOptions options, Consumer<String> onRead) throws IOException {
    this.folder = folder;
    this.onRead = onRead;
    this.table = new LocalSnapshotMetaTable(options);
    if (!table.loadFromFile(folder.resolve(Snapshot.JRAFT_SNAPSHOT_META_FILE).toString())) {
      throw new BadSnapshotException("the listing of " + folder + " cannot be read");
    }
    this.listing = SnapshotListing.of(table.listFiles(), table::getFileMeta);
  }

  @Override
  public String getPath() {
    return folder.toString();
  }

  /**
   * @return the bytes read, or {@link FileReader#EOF} if they are the last ones
   */
  @Override
  public int readFile(ByteBufferCollector target, String name, long offset, long most)
      throws IOException {

    if (name.equals(Snapshot.JRAFT_SNAPSHOT_META_FILE)) {
      ByteBuffer all = table.saveToByteBufferAsRemote();
      target.setBuffer(all.position(all.limit()));
      return EOF;
    }
    SnapshotFile file =
        listing
            .file(name)
            .orElseThrow(() -> new FileNotFoundException("the snapshot has no file " + name));
    onRead.accept(name);
    long left = Math.max(0, file.bytes() - offset);
    var piece = ByteBuffer.allocate((int) Math.min(Math.min(left, most), MAX_PIECE_BYTES));
    try (var channel = FileChannel.open(folder.resolve(name), StandardOpenOption.READ)) {
      while (piece.hasRemaining()) {
        if (channel.read(piece, offset + piece.position()) < 0) {
          // Shorter than listed: the receiver detects it.
          target.setBuffer(piece);
          return EOF;
        }
      }
    }
    target.setBuffer(piece);
    return piece.position() >= left ? EOF : piece.position();
  }
}
