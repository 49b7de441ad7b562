package io.keelmq.sdk;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.local.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** Programs that run until this object is closed, and the lines that they print together. */
final class RunningPrograms implements AutoCloseable {
  private static final Duration PRINT_WITHIN = Duration.ofMinutes(3);

  private final Path output;
  private final List<Process> processes = new ArrayList<>();

  RunningPrograms(Path output) {
    this.output = output;
  }

  Process start(List<String> program, String... arguments) throws IOException {
    List<String> command = Stream.concat(program.stream(), Stream.of(arguments)).toList();
    Process process =
        new ProcessBuilder(command)
            .directory(output.getParent().toFile())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()))
            .start();
    processes.add(process);
    return process;
  }

  /** A program may be in the middle of a character. */
  List<String> lines() throws IOException {
    return Files.readAllLines(output, ISO_8859_1);
  }

  void await(List<String> wanted) {
    Awaitility.await()
        .atMost(PRINT_WITHIN)
        .untilAsserted(() -> {
          var missing = new ArrayList<>(wanted);
          missing.removeAll(lines());
          assertEquals(List.of(), missing, () -> ChildProcess.tail(output));
        });
  }

  @Override
  public void close() {
    processes.forEach(ChildProcess::kill);
  }
}
