package io.keelmq.sdk;

import io.keelmq.local.ChildProcess;
import io.keelmq.local.SystemCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Runs programs of other languages, each in its own folder. */
public final class Processes {

  private Processes() {}

  /** Whether a command such as {@code go version} ends with exit code 0. */
  public static boolean answers(String... command) {
    return SystemCommand.run(command).isEmpty();
  }

  /**
   * Runs a program and waits for its end.
   *
   * @param environment variables that differ from those of this process
   * @param log the file for the error stream
   * @return the lines of the output
   * @throws IllegalStateException if the exit code is not 0
   */
  public static List<String> run(
      Path folder,
      Map<String, String> environment,
      Path log,
      Duration deadline,
      List<String> command)
      throws IOException, InterruptedException {
    Path output = log.resolveSibling(log.getFileName() + ".out");
    Process process =
        builder(folder, environment, log, command).redirectOutput(output.toFile()).start();
    try {
      boolean ended = process.waitFor(deadline.toMillis(), TimeUnit.MILLISECONDS);
      if (!ended || process.exitValue() != 0) {
        String how = ended ? "exit code " + process.exitValue() : "no end in " + deadline;
        throw new IllegalStateException(
            "%s: %s%n%s%n%s"
                .formatted(
                    String.join(" ", command),
                    how,
                    ChildProcess.tail(output),
                    ChildProcess.tail(log)));
      }
    } finally {
      ChildProcess.kill(process);
    }
    return Files.readAllLines(output);
  }

  /** Like {@link #run}, but the caller starts the program and reads its output. */
  public static ProcessBuilder builder(
      Path folder, Map<String, String> environment, Path log, List<String> command) {
    var builder =
        new ProcessBuilder(command).directory(folder.toFile()).redirectError(log.toFile());
    builder.environment().putAll(environment);
    return builder;
  }
}
