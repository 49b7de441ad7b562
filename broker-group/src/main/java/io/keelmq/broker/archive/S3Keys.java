package io.keelmq.broker.archive;

import io.keelmq.common.ConfigurationException;
import io.keelmq.common.TextFile;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The credentials for S3. No message shows them, or any other text of their file. */
record S3Keys(String id, String secret, Optional<String> sessionToken) {
  private static final String ID = "AWS_ACCESS_KEY_ID";
  private static final String SECRET = "AWS_SECRET_ACCESS_KEY";
  private static final String TOKEN = "AWS_SESSION_TOKEN";
  private static final int MAX_FILE_BYTES = 64 << 10;

  /** It fits the variables of a shell, and AWS's own file with one profile. */
  private static final Pattern LINE =
      Pattern.compile(
          "(?i)\\h*(?:(?:export|set)\\h+|\\$env:)?(%s|%s|%s)\\h*=(.*)"
              .formatted(ID, SECRET, TOKEN));

  /** A comment needs a space before it, because a secret may contain its sign. */
  private static final Pattern VALUE =
      Pattern.compile("\\h*+(?:\"(.*?)\"|'(.*?)'|([^\"'].*?)??)(?:\\h*+(?<=\\h)[#;].*|\\h*)");

  /**
   * A file is read again for each request, so new credentials need no restart.
   *
   * @throws ConfigurationException if there are none. The supplier may throw it later too
   */
  static Supplier<S3Keys> source(Optional<Path> file, Map<String, String> environment) {
    S3Keys first =
        file.map(S3Keys::read)
            .orElseGet(() ->
                of(
                    environment,
                    "the environment or in the file %s, or the setting %s"
                        .formatted(ArchiveOptions.CREDENTIALS, ArchiveOptions.ROLE)));
    return () -> file.map(S3Keys::read).orElse(first);
  }

  @Override
  public String toString() {
    return "S3Keys[hidden]";
  }

  private static S3Keys read(Path file) {
    String where = ArchiveOptions.CREDENTIALS + "=" + file;
    var values = new HashMap<String, String>();
    List<String> lines = TextFile.lines(where, file, MAX_FILE_BYTES);
    for (int number = 1; number <= lines.size(); number++) {
      Matcher line = LINE.matcher(lines.get(number - 1));
      if (!line.matches()) {
        continue;
      }
      String name = line.group(1).toUpperCase(Locale.ROOT);
      Matcher value = VALUE.matcher(line.group(2));
      if (!value.matches()) {
        throw new ConfigurationException(
            "%s, line %d: expected a closing quote at the end of the value of %s"
                .formatted(where, number, name));
      }
      String text =
          Stream.of(1, 2, 3).map(value::group).filter(Objects::nonNull).findFirst().orElse("");
      if (values.put(name, text) != null) {
        throw new ConfigurationException(
            "%s sets %s twice: expected one set of credentials".formatted(where, name));
      }
    }
    return of(values, where);
  }

  private static S3Keys of(Map<String, String> values, String where) {
    return new S3Keys(
        value(values, ID, where).orElseThrow(() -> lacks(ID, where)),
        value(values, SECRET, where).orElseThrow(() -> lacks(SECRET, where)),
        value(values, TOKEN, where));
  }

  /** The error of an HTTP client for a bad header would show the value. */
  private static Optional<String> value(Map<String, String> values, String name, String where) {
    String value = values.getOrDefault(name, "").strip();
    if (!value.matches("[ -~]*")) {
      throw new ConfigurationException(
          "the archive on S3 expected one line of ASCII as %s in %s".formatted(name, where));
    }
    return Optional.of(value).filter(text -> !text.isEmpty());
  }

  private static ConfigurationException lacks(String name, String where) {
    return new ConfigurationException(
        "the archive on S3 has no credentials: expected %s in %s".formatted(name, where));
  }
}
