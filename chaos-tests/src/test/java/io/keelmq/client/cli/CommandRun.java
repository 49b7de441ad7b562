package io.keelmq.client.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.client.cli.base.Console;
import io.keelmq.client.cli.base.Output;
import io.keelmq.client.cli.base.Session;
import io.keelmq.client.cli.base.Stop;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Stream;

/** The result of a {@code keelmq} command that has run in this JVM. Immutable. */
public record CommandRun(int exitCode, List<String> output, List<String> errors) {

  public static CommandRun of(List<String> arguments) {
    return of(arguments, "");
  }

  /**
   * @param input the text of standard input
   */
  public static CommandRun of(List<String> arguments, String input) {
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    var console =
        new Console(
            new ByteArrayInputStream(input.getBytes(UTF_8)),
            new Output(out),
            new PrintStream(err, true, UTF_8),
            Map.of(),
            false,
            false,
            false,
            InstantSource.system(),
            System::nanoTime,
            new Stop());
    // Options such as --tls-ca become system properties, which later clients would inherit.
    var properties = (Properties) System.getProperties().clone();
    try {
      int exitCode = KeelmqCommand.run(console, Session::connect, arguments.toArray(String[]::new));
      return new CommandRun(
          exitCode, out.toString(UTF_8).lines().toList(), err.toString(UTF_8).lines().toList());
    } finally {
      System.setProperties(properties);
    }
  }

  /** Runs a command on the cluster with these name servers. */
  public static CommandRun at(String endpoints, String... words) {
    return of(Stream.concat(Stream.of("--endpoints", endpoints), Stream.of(words)).toList());
  }

  /** The output of a command that must have succeeded. */
  public List<String> succeeded() {
    assertEquals(0, exitCode, this::toString);
    return output;
  }
}
