package io.keelmq.client.cli.base;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.StartAt;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.TypeConversionException;

class ConvertersTest {

  private static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");
  private static final InstantSource CLOCK = () -> NOW;

  @ParameterizedTest
  @CsvSource({
    "2026-01-31 12:00:00+0800, 2026-01-31T04:00:00Z",
    "1769857200123, 2026-01-31T11:00:00.123Z",
    "now, 2026-03-01T12:00:00Z",
    "-5m, 2026-03-01T11:55:00Z",
  })
  void placesAndTimesTakeTheSameSpellings(String text, Instant time) {
    assertEquals(time, Converters.time("--at", text, CLOCK));
    assertEquals(StartAt.time(time), Converters.startAt("--to", text, CLOCK));
  }

  @Test
  void shorterNumbersAreOffsets() {
    assertEquals(StartAt.offset(1_769_857_200L), Converters.startAt("--to", "1769857200", CLOCK));
    assertEquals(StartAt.latest(), Converters.startAt("--to", "Latest", CLOCK));
  }

  @ParameterizedTest
  @ValueSource(strings = {"01/02/2026", "9999999999999999999", "soon"})
  void refusalsSayWhatToWrite(String text) {
    CliError error = assertThrows(CliError.class, () -> Converters.startAt("--to", text, CLOCK));

    assertEquals(ExitCodes.USAGE, error.exitCode());
    assertTrue(error.getMessage().startsWith("--to \"" + text + "\": "), error.getMessage());
    assertTrue(error.getMessage().contains("earliest, latest, an offset"), error.getMessage());
  }

  @Test
  void repeatsATimeWithItsZone() {
    String time = Converters.timeOf(StartAt.time(NOW)).orElseThrow();

    assertEquals(NOW, Converters.time("--to", time, CLOCK));
    assertTrue(time.matches(".*[+-]\\d\\d:\\d\\d"), time);
    assertEquals(Optional.empty(), Converters.timeOf(StartAt.latest()));
  }

  @Test
  void sizesAndLengthsAreThoseOfTheSettings() {
    assertEquals(1_610_612_736L, new Converters.Size().convert("1.5GiB"));
    assertEquals(0L, new Converters.Size().convert("unlimited"));
    assertEquals(5_400, new Converters.Length().convert("1.5 h").toSeconds());
    assertEquals(90, new Converters.Length().convert("90").toSeconds());
    assertEquals(0, new Converters.Retention().convert("forever").toSeconds());
    // Seven seconds, hours or days?
    assertThrows(TypeConversionException.class, () -> new Converters.Retention().convert("7"));
  }
}
