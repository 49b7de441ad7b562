package io.keelmq.chaos.faults;

import io.keelmq.local.ClusterFailure;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A program of the operating system, such as {@code mount}. Stateless. */
public final class SystemCommand {

  private static final long SECONDS = 60;

  private SystemCommand() {}

  /** The error of the command; empty if it succeeded. */
  public static String run(String... command) {
    try {
      output(List.of(command));
      return "";
    } catch (ClusterFailure e) {
      return e.getMessage();
    }
  }

  /**
   * The output of the command.
   *
   * @throws ClusterFailure if it did not succeed
   */
  public static String output(List<String> command) {
    try {
      Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
      String output =
          new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
      if (!process.waitFor(SECONDS, TimeUnit.SECONDS)) {
        process.destroyForcibly();
        throw new ClusterFailure(command.get(0) + " has not ended");
      }
      if (process.exitValue() != 0) {
        throw new ClusterFailure(command.get(0) + ": " + output);
      }
      return output;
    } catch (IOException e) {
      throw new ClusterFailure(e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ClusterFailure("interrupted", e);
    }
  }
}
