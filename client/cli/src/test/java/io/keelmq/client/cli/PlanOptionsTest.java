package io.keelmq.client.cli;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.keelmq.client.cli.base.CliError;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PlanOptionsTest {
  @TempDir Path folder;

  @Test
  void writesAPrivateFileAndKeepsOneWithOtherContent() throws IOException {
    var options = new PlanOptions();
    options.file = folder.resolve("plan.jsonl");
    options.write(List.of("first"));
    options.write(List.of("first"));

    assertThrows(CliError.class, () -> options.write(List.of("second")));

    assertEquals(List.of("first"), Files.readAllLines(options.file));
    assertEquals(
        "rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(options.file)));
    assertArrayEquals(new String[] {"plan.jsonl"}, folder.toFile().list());
  }

  @Test
  void aForgottenPlanOptionDoesNotStartACopy() {
    var options = new PlanOptions();
    options.file = Path.of("rocketmq.jsonl");

    assertThrows(CliError.class, options::isAsked);
  }
}
