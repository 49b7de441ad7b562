package io.keelmq.broker.app;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.common.ConfigurationException;
import io.keelmq.fuzz.Fuzz;
import io.keelmq.server.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broker's configuration file, up to its options. */
class OptionsFuzzTest {

  @TempDir Path folder;

  @Test
  void readsOrRefusesTheValueOfEveryKey() {
    String[] lines =
        BrokerOptions.KEYS.stream()
            .filter(key -> !key.defaultValue().isEmpty())
            .map(key -> key.name() + "=" + key.defaultValue())
            .toArray(String[]::new);

    Fuzz.of(lines)
        .refusing(ConfigurationException.class)
        // Properties takes a buffer of 18 KiB for each line.
        .allocating(1 << 20, 20 << 10)
        .inputs(400)
        .file(folder.resolve("broker.properties"), OptionsFuzzTest::options);
  }

  @Test
  void refusesAnEscapedNulInAPath() throws IOException {
    Path file = Files.writeString(folder.resolve("broker.properties"), "data.dir=a\\u0000b");

    var refusal = assertThrows(ConfigurationException.class, () -> options(file));

    assertTrue(refusal.getMessage().contains("line 1"), refusal.getMessage());
  }

  private static BrokerOptions options(Path file) {
    return BrokerOptions.of(
        Settings.parse(BrokerOptions.KEYS, "--config", file.toString()), dataFolder -> 1L << 40);
  }
}
