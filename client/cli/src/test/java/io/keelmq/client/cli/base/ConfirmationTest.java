package io.keelmq.client.cli.base;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

class ConfirmationTest {
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();

  @Command
  private static final class Delete extends SharedOptions {
    @Mixin Confirmation confirmation;

    Delete(Console console) {
      super(
          console,
          (endpoints, timeout) -> {
            throw new AssertionError("connected");
          });
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"y\n", "Yes\r\n"})
  void continuesAfterYes(String answer) {
    ask(true, answer);

    assertEquals("This deletes 3 messages. Continue? [y/N] ", err.toString(UTF_8));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "\n", "n\n", "yesterday\n"})
  void cancelsAfterAnyOtherAnswer(String answer) {
    assertEquals("CANCELLED", assertThrows(CliError.class, () -> ask(true, answer)).code());
  }

  @Test
  void onlyWarnsAScript() {
    ask(false, "n\n");

    assertEquals(
        "keelmq: warning: this deletes 3 messages; --yes hides this warning",
        err.toString(UTF_8).strip());
  }

  @Test
  void isSilentWithYes() {
    ask(true, "n\n", "--yes");
    ask(false, "", "-y");

    assertEquals("", err.toString(UTF_8));
  }

  private void ask(boolean terminal, String input, String... arguments) {
    var console =
        new Console(
            new ByteArrayInputStream(input.getBytes(UTF_8)),
            new Output(OutputStream.nullOutputStream()),
            new PrintStream(err, true, UTF_8),
            Map.of(),
            terminal,
            terminal,
            terminal,
            () -> Instant.EPOCH,
            System::nanoTime,
            new Stop());
    var command = new Delete(console);
    var line = new CommandLine(command).setCaseInsensitiveEnumValuesAllowed(true);
    Converters.register(line);
    line.parseArgs(arguments);
    command.confirmation.ask("deletes 3 messages");
  }
}
