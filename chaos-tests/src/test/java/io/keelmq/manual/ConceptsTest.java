package io.keelmq.manual;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.cli.CommandRun;
import io.keelmq.embedded.KeelExtension;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Types the examples of docs/concepts.md, in order, and compares what they print. */
@Tag("cluster")
class ConceptsTest {

  private static final Pattern EXAMPLE = Pattern.compile("(?m)^\\$ keelmq (.+)\\R((?:[^$].*\\R)*)");
  private static final Pattern WORD = Pattern.compile("\"([^\"]*)\"|\\S+");
  private static final String ENDPOINTS = "--endpoints 127.0.0.1:9876 ";

  @RegisterExtension static final KeelExtension KEEL = new KeelExtension();

  @Test
  void examplesPrintWhatThePageShows() {
    Page page = Page.read(Page.CHECKOUT.resolve("docs/concepts.md"));
    var examples = EXAMPLE.matcher(String.join("", page.blocks("console"))).results().toList();
    assertEquals(page.text().lines().filter(line -> line.startsWith("$")).count(), examples.size());
    assertFalse(examples.isEmpty());

    for (var example : examples) {
      String command = example.group(1);
      Runnable check =
          () -> {
            String printed = run(command);
            assertTrue(shows(example.group(2), printed), command + " printed:\n" + printed);
          };
      // The page says that lists take a moment to change. Other commands must not be repeated.
      if (command.contains(" list")) {
        await().atMost(Duration.ofMinutes(2)).untilAsserted(check::run);
      } else {
        check.run();
      }
    }
  }

  @Test
  void detectsOtherOutput() {
    assertTrue(shows("a\nb\n", "a\nb"));
    assertTrue(shows("... a  b\n", "HEAD\n1 a b"));
    assertFalse(shows("a\nb\n", "b\na"));
    assertFalse(shows("a\n", "a\nb"));
    assertFalse(shows("... a.\n", "1 ab"));
    assertFalse(shows("... a\n", ""));
  }

  private static String run(String command) {
    var words = new ArrayList<>(List.of("--endpoints", KEEL.endpoints(), "--timeout", "60s"));
    WORD.matcher(command.replace(ENDPOINTS, ""))
        .results()
        .forEach(word -> words.add(word.group(1) == null ? word.group() : word.group(1)));
    if (command.startsWith("receive ")) {
      words.add("--wait=2m");
    }
    return String.join("\n", CommandRun.of(words).succeeded());
  }

  /** The page leaves out the output of some commands, and parts of others as "...". */
  private static boolean shows(String shown, String printed) {
    String expected =
        Stream.of(oneLine(shown).split(" ?\\.\\.\\. ?", -1))
            .map(Pattern::quote)
            .collect(Collectors.joining(".*"));
    return shown.isEmpty() || oneLine(printed).matches(expected);
  }

  private static String oneLine(String text) {
    return text.strip().replaceAll("\\s+", " ");
  }
}
