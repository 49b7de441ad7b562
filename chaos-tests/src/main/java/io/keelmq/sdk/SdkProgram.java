package io.keelmq.sdk;

import io.keelmq.chaos.workload.History;
import io.keelmq.common.Daemons;
import io.keelmq.local.Waiting;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** A program that sends and consumes while brokers die, in its own process. Owned by one thread. */
final class SdkProgram implements AutoCloseable {

  private final Process process;
  private final Path log;
  private final Thread reader;
  private final History file;
  private final SdkHistory history;

  private SdkProgram(Process process, Path log, History file) {
    this.file = file;
    this.history = new SdkHistory(file);
    this.process = process;
    this.log = log;
    this.reader = Daemons.thread(this::read, "sdk-program");
    reader.start();
  }

  /**
   * @param log the file for the error stream; the history is stored next to it
   */
  static SdkProgram start(
      Path folder, Map<String, String> environment, Path log, List<String> command)
      throws IOException {
    // Tests in several JVMs share the folder.
    String name = "history-%s-%d.bin".formatted(log.getFileName(), ProcessHandle.current().pid());
    var file = History.create(log.resolveSibling(name), System::nanoTime);
    return new SdkProgram(Processes.builder(folder, environment, log, command).start(), log, file);
  }

  private void read() {

    try (var lines =
        new BufferedReader(
            new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        history.line(line);
      }
    } catch (IOException e) {
      // The process was killed. The history has its earlier output.
      history.line("its output broke: " + e);
    } finally {
      file.seal();
    }
  }

  SdkHistory history() {
    return history;
  }

  /**
   * Waits until the program has printed a word.
   *
   * @throws IllegalStateException if the program ends first or the deadline passes
   */
  void await(String word, Duration deadline) {
    boolean printed = Waiting.until(deadline, () -> history.has(word) || !process.isAlive());
    if (!printed || !history.has(word)) {
      throw new IllegalStateException(
          "expected \"%s\" within %s, the process %s; its log: %s"
              .formatted(word, deadline, process.isAlive() ? "lives" : "has ended", tail()));
    }
  }

  boolean isAlive() {
    return process.isAlive();
  }

  /** Ends the producers. The consumers continue. */
  void stopSending() {
    try {
      process.getOutputStream().write('\n');
      process.getOutputStream().flush();
    } catch (IOException e) {
      throw new UncheckedIOException(tail(), e);
    }
  }

  private String tail() {
    try {
      return Processes.tail(log);
    } catch (IOException e) {
      return e.toString();
    }
  }

  /** Kills the program and waits until the history has all of its output. */
  @Override
  public void close() {
    Processes.kill(process);
    try {
      process.waitFor();
      reader.join(TimeUnit.SECONDS.toMillis(10));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
