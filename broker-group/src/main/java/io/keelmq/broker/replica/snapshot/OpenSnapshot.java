package io.keelmq.broker.replica.snapshot;

import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import io.keelmq.broker.ReplicaControl.Refused;
import io.keelmq.broker.SnapshotCopy;
import io.keelmq.broker.replica.datadir.BadSnapshotException;
import io.keelmq.broker.replica.datadir.SnapshotFile;
import io.keelmq.broker.replica.datadir.SnapshotListing;
import io.keelmq.v1.SnapshotHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The newest published snapshot, kept open for a backup. JRaft does not delete a snapshot that has
 * a reader. Used by one thread.
 */
public final class OpenSnapshot implements SnapshotCopy {

  private static final Logger LOG = LoggerFactory.getLogger(OpenSnapshot.class);

  private final SnapshotReader reader;
  private final Path folder;
  private final SnapshotHeader header;

  private OpenSnapshot(SnapshotReader reader) throws IOException {
    this.reader = reader;
    this.folder = Path.of(reader.getPath());
    var listing = SnapshotListing.of(reader).requireWhole();
    SnapshotMeta meta = reader.load();
    SnapshotInfo reported = SnapshotInfo.read(folder.resolve(SnapshotFile.ABOUT));
    this.header =
        SnapshotHeader.newBuilder()
            .setClusterId(reported.cluster())
            .setBrokerGroup(reported.group())
            .setIndex(meta.getLastIncludedIndex())
            .setTerm(meta.getLastIncludedTerm())
            .addAllFiles(listing.files().stream().map(OpenSnapshot::file).toList())
            .build();
  }

  public static CompletableFuture<SnapshotCopy> of(RaftSnapshotStorage storage) {
    SnapshotReader reader = storage.open();
    if (reader == null) {
      return CompletableFuture.failedFuture(
          new Refused(Refused.Reason.PRECONDITION, "this replica has no snapshot yet"));
    }
    try {
      return CompletableFuture.completedFuture(new OpenSnapshot(reader));
    } catch (IOException | RuntimeException e) {
      LOG.error("the snapshot in {} cannot be opened for a copy", reader.getPath(), e);
      close(reader);
      return CompletableFuture.failedFuture(
          new Refused(
              Refused.Reason.PRECONDITION, "the snapshot cannot be read: " + e.getMessage()));
    }
  }

  private static io.keelmq.v1.SnapshotFile file(SnapshotFile listed) {
    var file =
        io.keelmq.v1.SnapshotFile.newBuilder()
            .setName(listed.name())
            .setBytes(listed.bytes())
            .setCrc32C(listed.checksum());
    listed
        .content()
        .ifPresent(held ->
            file.setSealed(true).setLastIndex(held.lastIndex()).setContentCrc32C(held.checksum()));
    return file.build();
  }

  @Override
  public SnapshotHeader header() {
    return header;
  }

  @Override
  public void read(io.keelmq.v1.SnapshotFile file, long offset, ByteBuffer into)
      throws IOException {
    into.limit(
        (int) Math.min(into.limit(), into.position() + Math.max(0, file.getBytes() - offset)));
    long at = offset;
    try (var channel = FileChannel.open(folder.resolve(file.getName()), StandardOpenOption.READ)) {
      while (into.hasRemaining()) {
        int read = channel.read(into, at);
        if (read < 0) {
          throw new BadSnapshotException(
              "%s has %d bytes, expected %d".formatted(file.getName(), at, file.getBytes()));
        }
        at += read;
      }
    }
  }

  @Override
  public void close() {
    close(reader);
  }

  private static void close(SnapshotReader reader) {
    try {
      reader.close();
    } catch (IOException e) {
      LOG.warn("closing the snapshot in {} failed", reader.getPath(), e);
    }
  }
}
