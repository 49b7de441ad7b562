package io.keelmq.chaos.kills;

import io.keelmq.failpoint.Failpoint;
import io.keelmq.local.Distribution;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A child JVM that was started to end at a failpoint, and has ended. Immutable.
 *
 * @param output of both streams
 */
record DyingChild(int exitCode, String output) {

  /** A child that runs longer is considered stuck. */
  private static final Duration DEADLINE = Duration.ofMinutes(10);

  /**
   * Runs a main method of the distribution, with its class archive, until the process ends.
   *
   * @param armed {@code NAME:hit}
   * @param out receives its output
   */
  static DyingChild run(Class<?> main, String armed, Path out, String... arguments)
      throws IOException {
    var options = new ArrayList<>(Distribution.QUICK_START);
    options.add("-Xmx128m");
    options.add("-Djava.net.preferIPv4Stack=true");
    options.add("-Dorg.slf4j.simpleLogger.defaultLogLevel=warn");
    options.add("-D" + Failpoint.PROPERTY + "=" + armed);
    var command = new ArrayList<>(Distribution.find().javaCommand(main, options));
    command.addAll(List.of(arguments));
    Process child =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            // A file, because data in a pipe could be lost with the process.
            .redirectOutput(ProcessBuilder.Redirect.appendTo(out.toFile()))
            .start();
    try {
      if (!child.waitFor(DEADLINE.toSeconds(), TimeUnit.SECONDS)) {
        throw new IOException(
            "%s armed with %s still runs after %s".formatted(main.getName(), armed, DEADLINE));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while waiting for a child", e);
    } finally {
      child.destroyForcibly();
    }
    return new DyingChild(child.exitValue(), Files.readString(out, StandardCharsets.UTF_8));
  }

  /** Whether it ended at this failpoint, by its output and its exit code. */
  boolean diedAt(Failpoint failpoint, long hit) {
    return exitCode == Failpoint.EXIT_CODE
        && output.lines().anyMatch(Failpoint.line(failpoint, hit)::equals);
  }

  /** Whether its script ran to the end. */
  boolean finished() {
    return exitCode == 0;
  }

  /** The error of a child that ended in any other way. */
  String lastLines() {
    List<String> lines = output.lines().toList();
    return "exit code %d: %s"
        .formatted(
            exitCode,
            String.join(" | ", lines.subList(Math.max(0, lines.size() - 12), lines.size())));
  }
}
