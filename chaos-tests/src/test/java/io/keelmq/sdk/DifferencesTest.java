package io.keelmq.sdk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The comparison with the records finds planted faults, and the manual names each difference. */
class DifferencesTest {

  private static final List<String> RECORD =
      List.of("push first: a in push", "push second: b", "push-2 other: c");
  private static final String FIRST = "SAW push first: a in run-push";
  private static final String SECOND = "SAW push second: b";
  private static final String END = "PASS push 12";

  private static final Differences NONE = Differences.parse(List.of());
  private static final Differences CAPITAL =
      Differences.parse(List.of("letters | are capitals | a reason | (second:) b => $1 B"));

  @Test
  void theManualHasTheSameLines() throws IOException {
    List<String> table =
        Files.readAllLines(Toolchain.MODULE.resolve("../docs/remoting.md")).stream()
            .dropWhile(line -> !line.equals("| subject | in KeelMQ | reason |"))
            .skip(2)
            .takeWhile(line -> line.startsWith("|"))
            .toList();

    assertIterableEquals(Differences.read().rows(), table, "differences.txt and remoting.md");
  }

  @Test
  void eachChangeAppliesToARecord() throws IOException {
    var recorded = new ArrayList<String>();
    for (ScenarioClient client : ScenarioClient.values()) {
      recorded.addAll(Observations.recorded(client));
    }

    assertEquals(List.of(), Differences.read().unusedBy(recorded));
    assertEquals(CAPITAL.changes(), CAPITAL.unusedBy(recorded));
  }

  @ParameterizedTest
  @EnumSource
  void recordsAndScenariosBelongTogether(ScenarioClient client) throws IOException {
    assertEquals(
        Recording.all(client).sorted().toList(),
        Observations.recorded(client).stream()
            .map(line -> line.substring(0, line.indexOf(' ')))
            .distinct()
            .toList());
  }

  @Test
  void findsEachPlantedFault() {
    compare(NONE, FIRST, "SAW push-2 other: d", "a line of a log", SECOND, END);

    assertFound(NONE, FIRST, END);
    assertFound(NONE, FIRST, SECOND, SECOND, END);
    assertFound(NONE, SECOND, FIRST, END);
    assertFound(NONE, FIRST, "SAW push second: B", END);
    assertFound(NONE, FIRST, SECOND);
    assertFound(NONE, FIRST, "FAIL push move: no leader", SECOND, END);
  }

  @Test
  void aDifferenceAllowsOnlyItsOwnResult() {
    compare(CAPITAL, FIRST, "SAW push second: B", END);

    assertFound(CAPITAL, FIRST, "SAW push second: C", END);
    assertFound(CAPITAL, FIRST, SECOND, END);
  }

  @Test
  void aScenarioWithoutARecordFails() {
    assertThrows(AssertionError.class, () -> seen(END).compare("push", List.of(), NONE));
  }

  @Test
  void aDifferenceNeedsAReason() {
    for (String line : List.of("letters | are capitals", "letters | are capitals | b => B")) {
      assertThrows(AssertionError.class, () -> Differences.parse(List.of(line)));
    }
  }

  private static void assertFound(Differences differences, String... output) {
    assertThrows(AssertionError.class, () -> compare(differences, output));
  }

  private static void compare(Differences differences, String... output) {
    seen(output).compare("push", RECORD, differences);
  }

  private static Observations seen(String... output) {
    return new Observations(ScenarioClient.GO, "run", List.of("push"), List.of(output));
  }
}
