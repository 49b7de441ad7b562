package io.keelmq.sdk;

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
    try {
      Process process =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
      boolean ended = process.waitFor(30, TimeUnit.SECONDS);
      process.destroyForcibly();
      return ended && process.exitValue() == 0;
    } catch (IOException e) {
      return false;
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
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
            "%s: %s%n%s%n%s".formatted(String.join(" ", command), how, tail(output), tail(log)));
      }
    } finally {
      kill(process);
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

  /** Kills the process and its descendants. What they have written can still be read. */
  public static void kill(Process process) {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    // Process.destroyForcibly would also close the pipes.
    process.toHandle().destroyForcibly();
  }

  /** The last lines of a file. */
  static String tail(Path file) throws IOException {
    List<String> lines = Files.readAllLines(file);
    return String.join("\n", lines.subList(Math.max(0, lines.size() - 30), lines.size()));
  }
}
