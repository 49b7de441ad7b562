package io.keelmq.house;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** With a phase before that of this module's tests, Maven would skip them and report a success. */
class FuzzScriptTest {

  private static final Path SCRIPT = Path.of("../scripts/fuzz");

  @Test
  void asksForThePhaseThatRunsTheTestsOfThisModule() throws IOException {
    check(Files.readString(SCRIPT));
  }

  @Test
  void findsAnEarlierPhase() throws IOException {
    String planted = Files.readString(SCRIPT).replace(" integration-test", " test");

    assertThrows(AssertionError.class, () -> check(planted));
  }

  private static void check(String script) throws IOException {
    assertEquals(
        find(Files.readString(Path.of("pom.xml")), "<id>chaos</id>\\s*<phase>(.+)</phase>"),
        find(script, "(?m)^exec mvn .* (\\S+)$"));
  }

  private static String find(String text, String pattern) {
    Matcher found = Pattern.compile(pattern).matcher(text);
    assertTrue(found.find(), () -> "nothing matches " + pattern);
    return found.group(1);
  }
}
