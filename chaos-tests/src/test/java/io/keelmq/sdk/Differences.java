package io.keelmq.sdk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The deliberate differences from RocketMQ. Their file describes its format.
 *
 * @param rows of the manual's table
 * @param changes to the records
 */
record Differences(List<String> rows, List<Differences.Change> changes) {

  /** Where a record has the pattern, an application of KeelMQ sees the replacement. */
  record Change(Pattern recorded, String replacement) {}

  /** The subject, what KeelMQ does, and the reason. */
  private static final int COLUMNS = 3;

  static Differences read() throws IOException {
    return parse(Files.readAllLines(ScenarioClient.SOURCES.resolve("differences.txt")));
  }

  static Differences parse(List<String> lines) {
    var rows = new ArrayList<String>();
    var changes = new ArrayList<Change>();
    for (String line : lines) {
      if (line.startsWith("#")) {
        continue;
      }
      List<String> cells = List.of(line.split(" \\| ", -1));
      assertTrue(
          cells.size() >= COLUMNS
              && cells.stream()
                  .limit(COLUMNS)
                  .noneMatch(cell -> cell.isBlank() || cell.contains("=>")),
          "expected a subject, a behaviour and a reason: " + line);
      rows.add("| " + String.join(" | ", cells.subList(0, COLUMNS)) + " |");
      for (String change : cells.subList(COLUMNS, cells.size())) {
        String[] sides = change.split(" => ", -1);
        assertEquals(2, sides.length, "expected PATTERN => REPLACEMENT: " + change);
        changes.add(new Change(Pattern.compile(sides[0]), sides[1]));
      }
    }
    return new Differences(rows, changes);
  }

  String inKeelmq(String recorded) {
    String line = recorded;
    for (Change change : changes) {
      line = change.recorded().matcher(line).replaceAll(change.replacement());
    }
    return line;
  }

  /** The changes that apply to none of these lines. */
  List<Change> unusedBy(List<String> recorded) {
    return changes.stream()
        .filter(change -> recorded.stream().noneMatch(change.recorded().asPredicate()))
        .toList();
  }
}
