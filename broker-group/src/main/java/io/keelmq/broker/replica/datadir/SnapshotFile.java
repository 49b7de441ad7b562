package io.keelmq.broker.replica.datadir;

import com.alipay.sofa.jraft.entity.LocalFileMetaOutter.LocalFileMeta;
import io.keelmq.raftlog.SegmentSummary;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A file of a snapshot as described in the listing. JRaft stores the listing and sends it to the
 * receiver. Immutable.
 *
 * @param name relative to the snapshot's folder
 * @param bytes the length that belongs to the snapshot; the file of the snapshot's last segment may
 *     be longer
 * @param checksum CRC32C of those bytes
 * @param content of a sealed segment: its entries, independent of the replica that wrote it
 */
public record SnapshotFile(String name, long bytes, int checksum, Optional<Content> content) {

  /** Equal for segments with the same entries, though the files differ between replicas. */
  public record Content(long lastIndex, int checksum) {

    public static Content of(SegmentSummary segment) {
      return new Content(segment.lastIndex(), segment.contentChecksum());
    }
  }

  public static final String ABOUT = "about";
  public static final String ROWS = "db";
  public static final String LOG = "log";

  private static final Pattern NAME =
      Pattern.compile("about|db/[A-Za-z0-9._-]{1,64}|log/[0-9]{20}\\.(seg|idx)");
  private static final Pattern LISTED =
      Pattern.compile("crc32c ([0-9a-f]{8}) ([0-9]{1,18})( last ([0-9]{1,18}) ([0-9a-f]{8}))?");

  /** The entry in JRaft's listing. */
  public LocalFileMeta listed() {
    return LocalFileMeta.newBuilder()
        .setChecksum(
            "crc32c %08x %d".formatted(checksum, bytes)
                + content
                    .map(held -> " last %d %08x".formatted(held.lastIndex(), held.checksum()))
                    .orElse(""))
        .build();
  }

  /**
   * @throws BadSnapshotException if a snapshot cannot have such a file. The name comes from another
   *     replica and becomes a file name on this one
   */
  public static SnapshotFile of(String name, LocalFileMeta listed) throws BadSnapshotException {
    if (!NAME.matcher(name).matches() || name.endsWith("..")) {
      throw new BadSnapshotException(
          "a snapshot has no file \"%s\"".formatted(ChecksummedText.abridged(name)));
    }
    Matcher found = LISTED.matcher(listed.getChecksum());
    if (!found.matches()) {
      throw new BadSnapshotException(
          "file %s is listed as \"%s\", expected a checksum and a length"
              .formatted(name, ChecksummedText.abridged(listed.getChecksum())));
    }
    return new SnapshotFile(
        name,
        Long.parseLong(found.group(2)),
        Integer.parseUnsignedInt(found.group(1), 16),
        found.group(3) == null
            ? Optional.empty()
            : Optional.of(
                new Content(
                    Long.parseLong(found.group(4)), Integer.parseUnsignedInt(found.group(5), 16))));
  }

  /** The sealed segment's index file. */
  public static String sidecarOf(String segmentName) {
    return segmentName.substring(0, segmentName.length() - ".seg".length()) + ".idx";
  }

  public boolean isSidecar() {
    return name.endsWith(".idx");
  }
}
