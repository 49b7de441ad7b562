package io.keelmq.raftlog;

import io.keelmq.raftlog.disk.DiskException;
import io.keelmq.raftlog.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sidecar of a segment below the logical first index, which recovery has mapped but not read.
 * Used by the first thread that needs it, without the log's lock.
 */
record UnverifiedSidecar(
    SegmentFiles files, SegmentHeader header, ByteBuffer mapped, LogStats stats) {

  private static final Logger LOG = LoggerFactory.getLogger(UnverifiedSidecar.class);

  /**
   * Checks all bytes, and rebuilds the file if it is damaged.
   *
   * @throws CorruptLogException if the segment is damaged too
   * @throws DiskException if it cannot be rebuilt
   */
  Sidecar verify() {
    Path path = files.sidecar(header.baseIndex());
    try {
      return Sidecar.decode(mapped, path, header.baseIndex());
    } catch (CorruptLogException e) {
      LOG.warn("rebuilding a damaged sidecar: {}", e.getMessage());
      return rebuild(path);
    }
  }

  /**
   * Writes in place, which also repairs the links of snapshots. A crash leaves a damaged sidecar,
   * as before.
   */
  private Sidecar rebuild(Path path) {
    long base = header.baseIndex();
    // An adoption may give both names to other files. The sidecar is opened first, so it belongs
    // to this segment if the mark is still the same.
    try (DiskFile sidecar = files.open(path);
        DiskFile segment = files.open(files.segment(base))) {
      SegmentScan scan = SegmentScan.of(segment, files.segment(base), base).orRefuse();
      if (!scan.header().equals(header)) {
        throw new IOException("a snapshot has replaced the segment");
      }
      sidecar.write(scan.sidecar().encode(), 0);
      sidecar.force(true);
      stats.rebuiltSidecar();
      return Sidecar.decode(sidecar.map(), path, base);
    } catch (IOException e) {
      throw new DiskException("rebuilding " + path, e);
    }
  }
}
