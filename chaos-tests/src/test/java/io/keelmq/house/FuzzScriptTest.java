package io.keelmq.house;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** With a phase before that of this module's tests, Maven would skip them and report a success. */
class FuzzScriptTest {

  @Test
  void asksForThePhaseThatRunsTheTestsOfThisModule() throws IOException {
    assertEquals(
        find("pom.xml", "<id>chaos</id>\\s*<phase>(.+)</phase>"),
        find("../scripts/fuzz", "(?m)^exec mvn .* (\\S+)$"));
  }

  private static String find(String file, String pattern) throws IOException {
    Matcher found = Pattern.compile(pattern).matcher(Files.readString(Path.of(file)));
    assertTrue(found.find(), () -> file + " does not contain " + pattern);
    return found.group(1);
  }
}
