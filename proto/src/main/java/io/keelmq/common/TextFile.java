package io.keelmq.common;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Reads small text files in UTF-8, with or without a byte-order mark, and with the line ends of any
 * system.
 */
public final class TextFile {

  /** Files joined with {@code cat} have byte-order marks at the start of later lines too. */
  private static final Pattern MARKS = Pattern.compile("^\uFEFF+");

  private TextFile() {}

  /**
   * The lines without their ends and without byte-order marks; spaces are kept. The first line is
   * number 1 for the reader and 0 in the list.
   *
   * @param name the file's name in errors, e.g. {@code users.file=/etc/keelmq/users}
   * @param maxBytes a larger file is rejected
   * @throws ConfigurationException with the name, the reason and where possible the line
   */
  public static List<String> lines(String name, Path file, long maxBytes) {
    return decode(name, bytes(name, file, maxBytes))
        .lines()
        .map(line -> MARKS.matcher(line).replaceFirst(""))
        .toList();
  }

  private static byte[] bytes(String name, Path file, long maxBytes) {
    if (Files.isDirectory(file)) {
      throw new ConfigurationException(name + " cannot be read: it is a folder");
    }
    // Not Files.size, which is 0 for a pipe such as bash's <(command).
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(Math.toIntExact(maxBytes + 1));
      if (bytes.length > maxBytes) {
        throw new ConfigurationException(
            "%s is too large: expected a text file of at most %s"
                .formatted(name, Sizes.text(maxBytes)));
      }
      return bytes;
    } catch (NoSuchFileException e) {
      throw new ConfigurationException(name + ": there is no such file", e);
    } catch (AccessDeniedException e) {
      throw new ConfigurationException(name + " cannot be read: permission denied", e);
    } catch (IOException e) {
      throw new ConfigurationException(name + " cannot be read: " + e.getMessage(), e);
    }
  }

  private static String decode(String name, byte[] bytes) {
    var out = CharBuffer.allocate(bytes.length);
    boolean broken =
        StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes), out, true).isError();
    String text = out.flip().toString();
    // UTF-16 without a mark decodes as UTF-8 with a NUL beside each letter.
    int nul = text.indexOf('\0');
    if (broken || nul >= 0) {
      String readable = text.substring(0, nul < 0 ? text.length() : nul);
      throw new ConfigurationException(
          "%s, line %d: this is not text in UTF-8: save the file as UTF-8"
              .formatted(name, readable.split("\r\n|\r|\n", -1).length));
    }
    return text;
  }
}
