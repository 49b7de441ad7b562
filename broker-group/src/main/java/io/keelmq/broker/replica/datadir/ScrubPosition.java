package io.keelmq.broker.replica.datadir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How far an unfinished pass of the scrub has come. Without a usable file, the pass begins again.
 * Immutable.
 *
 * <pre>
 * keelmq-scrub 1
 * log 4097 90000
 * rows 0
 * crc32c 89abcdef
 * </pre>
 *
 * @param fromIndex the first entry that is still to be read
 * @param toIndex the end of the log when the pass began, exclusive
 * @param fromRowFile RocksDB's number of the first file that is still to be read
 */
record ScrubPosition(long fromIndex, long toIndex, long fromRowFile) {

  private static final Logger LOG = LoggerFactory.getLogger(ScrubPosition.class);
  private static final Pattern LINES =
      Pattern.compile("log ([0-9]{1,18}) ([0-9]{1,18})\nrows ([0-9]{1,18})");

  static Optional<ScrubPosition> read(Path file) {
    try {
      return text(file)
          .read()
          .map(lines -> LINES.matcher(String.join("\n", lines)))
          .filter(Matcher::matches)
          .map(found ->
              new ScrubPosition(
                  Long.parseLong(found.group(1)),
                  Long.parseLong(found.group(2)),
                  Long.parseLong(found.group(3))));
    } catch (IOException | ChecksummedText.Flawed | UnusableFolderException e) {
      LOG.warn("{} cannot be used, the scrub begins again: {}", file, e.getMessage());
      return Optional.empty();
    }
  }

  /** A failure is only logged: a full disk must not end the scrub. */
  void write(Path file) {
    try {
      text(file).write(List.of("log " + fromIndex + " " + toIndex, "rows " + fromRowFile));
    } catch (IOException e) {
      LOG.warn("{} cannot be written: {}", file, e.toString());
    }
  }

  static void delete(Path file) {
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      LOG.warn("{} cannot be deleted: {}", file, e.toString());
    }
  }

  private static ChecksummedText text(Path file) {
    return new ChecksummedText(file, "keelmq-scrub", "1");
  }
}
