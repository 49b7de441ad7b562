package io.keelmq.manual;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A Markdown page of the manual. Immutable. */
public record Page(Path file, String text) {

  /** The root of the checkout. Tests run in the folder of their module. */
  static final Path CHECKOUT = Path.of("..").toAbsolutePath().normalize();

  private static final Pattern BLOCK = Pattern.compile("(?ms)^ *```(\\w*)\\R(.*?)^ *```$");
  private static final Pattern SPAN = Pattern.compile("`([^`]+)`");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.+)$");
  private static final Pattern LINK =
      Pattern.compile("(?m)(?:]\\(|^\\[[^]]+]: +|\\b(?:src|href)=\")([^)\"\\s]+)");
  private static final Pattern TABLE_HEADER = Pattern.compile("(?m)^ *(\\|.*\\|)\\R *\\|[-:| ]+$");

  public static Page read(Path file) {
    try {
      return new Page(file, Files.readString(file));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The pages of a checkout or of an unpacked archive. */
  static List<Page> allIn(Path root) throws IOException {
    try (Stream<Path> docs = Files.walk(root.resolve("docs"))) {
      return Stream.concat(
              Stream.of(
                      "README.md",
                      "CHANGELOG.md",
                      "CONTRIBUTING.md",
                      "SECURITY.md",
                      "raft-log/FORMAT.md")
                  .map(root::resolve),
              docs.filter(file -> file.toString().endsWith(".md")).sorted())
          .map(Page::read)
          .toList();
    }
  }

  String name() {
    return file.getFileName().toString();
  }

  /** The targets of links and pictures, as written, without those that have a scheme. */
  List<String> relativeLinks() {
    return found(LINK, SPAN.matcher(prose()).replaceAll("code"))
        .filter(target -> !target.matches("[a-z]+:.*"))
        .toList();
  }

  /** The anchors that GitHub gives to the headings. A repeated one gets a number. */
  Set<String> anchors() {
    var anchors = new HashSet<String>();
    for (String heading : found(HEADING, prose()).toList()) {
      String plain =
          heading
              .strip()
              .toLowerCase(Locale.ROOT)
              .replaceAll("]\\([^)]*\\)|[^\\p{L}\\p{N} _-]", "")
              .replace(' ', '-');
      String anchor = plain;
      for (int repeats = 1; !anchors.add(anchor); repeats++) {
        anchor = plain + "-" + repeats;
      }
    }
    return anchors;
  }

  List<String> tableHeaders() {
    return found(TABLE_HEADER, prose()).toList();
  }

  /** The contents of the code blocks in this language. */
  public List<String> blocks(String language) {
    return BLOCK
        .matcher(text)
        .results()
        .filter(block -> block.group(1).equals(language))
        .map(block -> block.group(2))
        .toList();
  }

  /** The code within sentences, and each line of a code block with its continuation lines. */
  List<String> codeLines() {
    var lines = new ArrayList<String>();
    found(SPAN, prose()).map(span -> span.replaceAll("\\s+", " ")).forEach(lines::add);
    for (MatchResult block : BLOCK.matcher(text).results().toList()) {
      lines.addAll(block.group(2).replaceAll("\\\\\\R|\\R +(?=\\[)", " ").lines().toList());
    }
    return lines;
  }

  private String prose() {
    return BLOCK.matcher(text).replaceAll("");
  }

  private static Stream<String> found(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(match -> match.group(1));
  }
}
