package io.keelmq.broker.state.store;

import java.io.FileInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Recognizes errors of the operating system by their texts, because the JDK and RocksDB report
 * nothing else about them.
 *
 * <p>The C library writes these texts in the language of the process ({@code LC_ALL}, {@code
 * LANGUAGE}). So this class checks the English texts, and those that this process itself gets for a
 * full device and for a missing file. Immutable.
 */
public final class SystemErrors {

  /** Linux fails every write to this device as on a full disk. */
  private static final Path FULL_DEVICE = Path.of("/dev/full");

  private static final String MISSING_FILE = "/proc/self/missing";
  private static final Pattern NAMED = Pattern.compile("[^(]*\\((.+)\\)");

  private static final SystemErrors OF_PROCESS =
      new SystemErrors(textOfFullDisk(), textOfMissingFile());

  private final Set<String> full = new LinkedHashSet<>();
  private final Set<String> missing = new LinkedHashSet<>();

  /**
   * @param fullText the text for a full disk, if it is known
   * @param missingText the text for a missing file, if it is known
   */
  SystemErrors(Optional<String> fullText, Optional<String> missingText) {
    full.add("No space left on device");
    full.add("quota exceeded");
    fullText.ifPresent(full::add);
    missing.add("No such file or directory");
    missingText.ifPresent(missing::add);
  }

  /** Whether the message reports a full disk or quota. */
  public static boolean isFullDisk(String message) {
    return OF_PROCESS.meansFull(message);
  }

  /** Whether the message reports a missing file. */
  static boolean isMissingFile(String message) {
    return OF_PROCESS.meansMissing(message);
  }

  boolean meansFull(String message) {
    return message != null && full.stream().anyMatch(message::contains);
  }

  boolean meansMissing(String message) {
    return message != null && missing.stream().anyMatch(message::contains);
  }

  private static Optional<String> textOfFullDisk() {
    try (var device = FileChannel.open(FULL_DEVICE, StandardOpenOption.WRITE)) {
      return textOfWriteTo(device);
    } catch (IOException e) {
      // Not Linux, or a container without this device.
      return Optional.empty();
    }
  }

  private static Optional<String> textOfWriteTo(FileChannel device) {
    try {
      device.write(ByteBuffer.allocate(1));
      return Optional.empty();
    } catch (IOException e) {
      return Optional.ofNullable(e.getMessage()).filter(text -> !text.isBlank());
    }
  }

  /** The JDK puts the text in parentheses after the file's name. */
  private static Optional<String> textOfMissingFile() {
    try {
      new FileInputStream(MISSING_FILE).close();
      return Optional.empty();
    } catch (IOException e) {
      Matcher named = NAMED.matcher(String.valueOf(e.getMessage()));
      return named.matches() ? Optional.of(named.group(1)) : Optional.empty();
    }
  }
}
