package io.keelmq.broker.replica.snapshot;

import io.keelmq.broker.replica.datadir.SnapshotFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.zip.CRC32C;

/**
 * The checksum of the segment in which a snapshot ends. Applied entries never change, so it reads
 * only the bytes that the previous snapshot does not have. Owned by the snapshot thread.
 */
final class TailChecksum {
  private final CRC32C crc = new CRC32C();

  /** A link to the file whose first {@link #readBytes} are in the checksum. */
  private Optional<Path> known = Optional.empty();

  private long readBytes;

  /**
   * Like {@link SnapshotFiles#checksum}.
   *
   * @param published the name that the file has if its snapshot is published
   */
  int of(Path file, long bytes, Path published, BooleanSupplier stopped) throws IOException {
    Optional<Path> earlier = known.filter(Files::exists);
    known = Optional.empty();
    if (earlier.isEmpty() || !Files.isSameFile(earlier.get(), file) || bytes < readBytes) {
      crc.reset();
      readBytes = 0;
    }
    SnapshotFiles.addTo(crc, file, readBytes, bytes, stopped);
    readBytes = bytes;
    known = Optional.of(published);
    return (int) crc.getValue();
  }
}
