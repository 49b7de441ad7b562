package io.keelmq.server;

import io.keelmq.common.ConfigurationException;
import io.keelmq.common.TextFile;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Properties;
import java.util.regex.Pattern;

/**
 * Reads the {@code --config} file, a Java properties file written with any editor. Rejects values
 * that a shell would read differently: {@code data.dir=/srv/keel # disk} would create a folder of
 * that name, and the broker would start with no data.
 */
final class SettingsFile {

  static final long MAX_BYTES = 1 << 20;

  private static final Pattern COMMENT = Pattern.compile("(^|\\s)(#|//)");
  private static final Pattern VARIABLE = Pattern.compile("\\$[A-Za-z_{(]");

  /**
   * @param source the file and line number, for errors
   */
  record Line(String name, String text, String source) {}

  private SettingsFile() {}

  /**
   * @throws ConfigurationException naming the file, the line and what was expected
   */
  static List<Line> read(Path file) {
    List<String> lines = TextFile.lines("--config " + file, file, MAX_BYTES);
    var found = new LinkedHashMap<String, Line>();
    for (int i = 0; i < lines.size(); i++) {
      String source = file + ", line " + (i + 1);
      var entry = new StringBuilder(lines.get(i));
      while (isContinued(lines.get(i)) && i + 1 < lines.size()) {
        entry.append('\n').append(lines.get(++i));
      }
      Properties properties = properties(entry.toString(), source);
      for (String name : properties.stringPropertyNames()) {
        String text = value(name, properties.getProperty(name).strip(), source);
        Line earlier = found.put(name, new Line(name, text, source));
        if (earlier != null) {
          throw new ConfigurationException(
              "%s: %s is set more than once, first in %s: expected each key once"
                  .formatted(source, name, earlier.source()));
        }
      }
    }
    return new ArrayList<>(found.values());
  }

  /** Whether the entry continues on the next line. */
  private static boolean isContinued(String line) {
    String start = line.stripLeading();
    if (start.startsWith("#") || start.startsWith("!")) {
      return false;
    }
    int end = line.length();
    while (end > 0 && line.charAt(end - 1) == '\\') {
      end--;
    }
    return (line.length() - end) % 2 == 1;
  }

  private static Properties properties(String entry, String source) {
    var properties = new Properties();
    try {
      properties.load(new StringReader(entry));
    } catch (IOException | IllegalArgumentException e) {
      throw new ConfigurationException(
          source + " is not a line of a properties file: " + e.getMessage(), e);
    }
    return properties;
  }

  private static String value(String name, String text, String source) {
    String bare = withoutQuotes(text);
    boolean literal = text.startsWith("'") && !bare.equals(text);
    if (bare.equals(text) && COMMENT.matcher(text).find()) {
      throw bad(name, text, source, "a comment on a line of its own, or the value in quotes");
    }
    if (!literal && VARIABLE.matcher(text).find()) {
      throw bad(name, text, source, "the value itself, because variables are not replaced");
    }
    return bare;
  }

  /** The text without a pair of quotes around it. */
  static String withoutQuotes(String text) {
    char first = text.isEmpty() ? 0 : text.charAt(0);
    boolean quoted =
        (first == '"' || first == '\'')
            && text.length() > 1
            && text.indexOf(first, 1) == text.length() - 1;
    return quoted ? text.substring(1, text.length() - 1).strip() : text;
  }

  static ConfigurationException bad(String name, String text, String source, String expected) {
    return new ConfigurationException(
        "%s=%s (%s): expected %s".formatted(name, text, source, expected));
  }
}
