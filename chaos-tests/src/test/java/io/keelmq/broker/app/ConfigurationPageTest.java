package io.keelmq.broker.app;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.keelmq.nameserver.NameServerKeys;
import io.keelmq.server.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Compares the tables of docs/configuration.md with the keys that the servers accept. */
class ConfigurationPageTest {
  private static final Path PAGE = Path.of("..", "docs", "configuration.md");
  private static final String GENERATED =
      "<!-- ConfigurationPageTest generates the rest of this page. -->\n";

  @Test
  void thePageListsEverySetting() throws IOException {
    String expected = generate(Files.readString(PAGE));
    if (Boolean.getBoolean("regenerate")) {
      Files.writeString(PAGE, expected);
    }

    assertEquals(
        expected,
        Files.readString(PAGE),
        "regenerate the page: mvn -pl chaos-tests -am test -Dtest=ConfigurationPageTest -Dsurefire.failIfNoSpecifiedTests=false -Dregenerate=true");
  }

  @Test
  void findsAMissingKeyAndAWrongDefault() {
    String page = generate(GENERATED);

    for (String faulty :
        List.of(page.replaceFirst("\\| `warm.up`.*\n", ""), page.replace("`n1`", "`n2`"))) {
      assertNotEquals(faulty, generate(faulty));
    }
  }

  private static String generate(String page) {
    return page.substring(0, page.indexOf(GENERATED))
        + GENERATED
        + table("Broker", BrokerOptions.KEYS)
        + table("Name server", NameServerKeys.ALL);
  }

  private static String table(String heading, List<Settings.Key> keys) {
    var table =
        new StringBuilder("\n## " + heading + "\n\n| key | default | meaning |\n|---|---|---|\n");
    keys.stream()
        .sorted(Comparator.comparing(Settings.Key::name))
        .forEach(key ->
            table
                .append("| `" + key.name() + "` | ")
                .append(key.defaultValue().isEmpty() ? "not set" : "`" + key.defaultValue() + "`")
                .append(" | " + key.meaning().replace("|", "\\|") + " |\n"));
    return table.toString();
  }
}
