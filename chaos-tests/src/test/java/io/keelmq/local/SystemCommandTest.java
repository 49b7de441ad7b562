package io.keelmq.local;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class SystemCommandTest {

  @Test
  void endsACommandThatHangsWithItsOutputOpen() {
    var failure =
        assertThrows(
            ClusterFailure.class,
            () -> SystemCommand.output(List.of("sleep", "120"), Duration.ofMillis(50)));

    assertEquals("sleep has not ended", failure.getMessage());
  }

  @Test
  void readsMoreThanAPipeHolds() {
    assertEquals(50_000, SystemCommand.output(List.of("seq", "50000")).lines().count());
  }
}
