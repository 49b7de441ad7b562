package io.keelmq.chaos.faults;

import io.keelmq.common.Json;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A separate process that simulates power losses of file systems, through a system call that Java
 * does not offer ({@code power_cut.py}). It is started in advance, so that a cut takes
 * microseconds. For one thread.
 */
public final class PowerCut implements AutoCloseable {

  private static final String SCRIPT = "power_cut.py";
  private static final long END_SECONDS = 5;

  /**
   * The requested cut.
   *
   * @param mounts file systems that lose their power, in this order and as simultaneously as
   *     possible
   * @param stopped processes that are stopped first: all that use the disks. A process that kept
   *     running would see more than after a real power loss: a sync in progress might even succeed
   *     although its data is lost
   * @param watched folders; the cut waits until a name in one of them appears or disappears
   * @param patience how long it waits for that; then it cuts anyway
   * @param linger how long it waits after that
   */
  public record Request(
      List<Path> mounts,
      List<Long> stopped,
      List<Path> watched,
      Duration patience,
      Duration linger) {
    /** Cuts immediately, without stopping any process. */
    public static Request of(Path mount) {
      return new Request(List.of(mount), List.of(), List.of(), Duration.ZERO, Duration.ZERO);
    }

    private Json json() {
      return new Json()
          .putTexts("mounts", mounts.stream().map(Path::toString).toList())
          .putNumbers("pids", stopped)
          .putTexts("watch", watched.stream().map(Path::toString).toList())
          .put("wait_seconds", patience.toMillis() / 1e3)
          .put("linger_micros", TimeUnit.NANOSECONDS.toMicros(linger.toNanos()));
    }
  }

  /**
   * The result of a cut.
   *
   * @param seen whether the watched names changed
   * @param micros from the first file system to the last
   */
  public record Done(boolean seen, long micros) {}

  private final Process process;
  private final BufferedWriter requests;
  private final BufferedReader answers;

  private PowerCut(Process process) {
    this.process = process;
    this.requests = process.outputWriter(StandardCharsets.UTF_8);
    this.answers = process.inputReader(StandardCharsets.UTF_8);
  }

  /**
   * @throws IllegalStateException if there is no python3 to run it
   */
  public static PowerCut start() {
    try (var script = PowerCut.class.getResourceAsStream(SCRIPT)) {
      String text = new String(script.readAllBytes(), StandardCharsets.UTF_8);
      var process =
          new ProcessBuilder("python3", "-c", text)
              .redirectError(ProcessBuilder.Redirect.INHERIT)
              .start();
      var started = new PowerCut(process);
      String answer = started.answers.readLine();
      if (!"ready".equals(answer)) {
        started.close();
        throw new IllegalStateException("python3 answered " + answer + " to " + SCRIPT);
      }
      return started;
    } catch (IOException e) {
      throw new IllegalStateException(
          "python3 is needed to simulate a power loss: " + e.getMessage(), e);
    }
  }

  /**
   * Must be called before each cut. It syncs a file on each file system, and with it all unsynced
   * data there. So call it before a process reaches the point at which the cut should find it.
   */
  public void prepare(List<Path> mounts) {
    var request = new Json().putTexts("prepare", mounts.stream().map(Path::toString).toList());
    answer(request, "prepared");
  }

  /** Returns after the cut; the stopped processes remain stopped. */
  public Done cut(Request request) {
    String[] words = answer(request.json(), "cut ").split(" ", 3);
    return new Done(words[1].equals("1"), Long.parseLong(words[2]));
  }

  private String answer(Json request, String expected) {
    try {
      requests.write(request + "\n");
      requests.flush();
      String answer = answers.readLine();
      if (answer == null || !answer.startsWith(expected)) {
        throw new IllegalStateException(
            "the power loss failed: %s answered %s, expected %s"
                .formatted(SCRIPT, answer, expected.strip()));
      }
      return answer;
    } catch (IOException e) {
      throw new UncheckedIOException("the power loss failed", e);
    }
  }

  @Override
  public void close() {
    try {
      requests.close();
      if (!process.waitFor(END_SECONDS, TimeUnit.SECONDS)) {
        process.destroyForcibly();
      }
    } catch (IOException e) {
      process.destroyForcibly();
    } catch (InterruptedException e) {
      process.destroyForcibly();
      Thread.currentThread().interrupt();
    }
  }
}
