package io.keelmq.client.cli.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CheckTimeTest {
  private long nowMillis;

  @ParameterizedTest
  @CsvSource({
    "10, 2, 500, 3",
    "10, 2, 2000, 2",
    "10, 2, 4500, 1",
    "1, 2, 500, 3",
    "60, 2, 4500, 3",
    "10, 30, 500, 3"
  })
  void repeatsAsManyChecksAsFit(
      int timeoutSeconds, int pauseSeconds, int checkMillis, int expected) {
    var pause = Duration.ofSeconds(pauseSeconds);
    var time =
        new CheckTime(
            () -> Instant.ofEpochMilli(nowMillis), Duration.ofSeconds(timeoutSeconds), pause);

    int checks = 1;
    nowMillis += checkMillis;
    while (checks < 3 && time.allowsAnother()) {
      nowMillis += pause.toMillis() + checkMillis;
      checks++;
    }

    assertEquals(expected, checks);
  }
}
