package io.keelmq.client.definitions;

import io.keelmq.client.json.JsonLine;
import java.util.ArrayList;
import java.util.List;

/** The lines of a file, by the kind of thing that they define. For one thread. */
public final class DefinitionsFile {
  /** A rule comes before a user, because its line names both. */
  private static final List<String> WORDS = List.of("topic", "group", "rule", "user", "quota");

  /**
   * @param number from 1
   */
  record Line(int number, String word, JsonLine fields) {}

  private final List<Line> lines = new ArrayList<>();

  private DefinitionsFile() {}

  /**
   * Skips blank lines, and those that begin with {@code #}.
   *
   * @throws IllegalArgumentException with the number of the first wrong line
   */
  public static DefinitionsFile parse(List<String> texts) {
    var file = new DefinitionsFile();
    for (int number = 1; number <= texts.size(); number++) {
      String text = texts.get(number - 1).replaceFirst("^\uFEFF+", "").strip();
      if (text.isEmpty() || text.startsWith("#")) {
        continue;
      }
      try {
        JsonLine fields = JsonLine.parse(text);
        String word =
            WORDS.stream()
                .filter(fields::has)
                .findFirst()
                .orElseThrow(() ->
                    new IllegalArgumentException(
                        "expected one of the fields " + String.join(", ", WORDS)));
        file.lines.add(new Line(number, word, fields));
      } catch (IllegalArgumentException e) {
        throw inLine(number, e);
      }
    }
    if (file.lines.isEmpty()) {
      throw new IllegalArgumentException(
          "there is no definition: expected lines such as {\"topic\":\"orders\"}");
    }
    return file;
  }

  List<Line> of(String word) {
    return lines.stream().filter(line -> line.word().equals(word)).toList();
  }

  static IllegalArgumentException inLine(int number, IllegalArgumentException problem) {
    return new IllegalArgumentException("line " + number + ": " + problem.getMessage(), problem);
  }
}
