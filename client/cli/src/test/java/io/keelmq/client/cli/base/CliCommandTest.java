package io.keelmq.client.cli.base;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class CliCommandTest {

  @Test
  void isMorePatientOnASlowMachine() {
    assertEquals(Duration.ZERO, CliCommand.morePatience(2_600));
    assertEquals(Duration.ofSeconds(4), CliCommand.morePatience(4_000));
    assertEquals(Duration.ofSeconds(8), CliCommand.morePatience(60_000));
  }
}
