package io.keelmq.operate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.sdk.RemotingJava;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;

/**
 * A program of {@code src/test/rocketmq} with real servers. It prints "= NAME_SERVER" when it is
 * ready, and again when it has obeyed a line of its input. For one thread.
 */
final class RocketmqProgram implements AutoCloseable {
  private static final String READY = "= ";

  private final Process process;
  private final Path log;
  private int requests;

  private RocketmqProgram(Process process, Path log) {
    this.process = process;
    this.log = log;
  }

  /** The program's first argument is the folder. */
  static RocketmqProgram start(Path installation, String name, Path folder, String... arguments)
      throws IOException, InterruptedException {
    var command = new ArrayList<>(RemotingJava.servers(installation, name));
    command.add(folder.toString());
    command.addAll(List.of(arguments));
    Path log = folder.resolve("rocketmq.txt");
    return new RocketmqProgram(
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start(),
        log);
  }

  /** Waits until the program is ready. */
  String nameServer() throws IOException {
    Awaitility.await("RocketMQ is ready")
        .atMost(Operator.DEADLINE.multipliedBy(2))
        .until(() -> !process.isAlive() || readyLines().size() > requests);
    assertTrue(process.isAlive(), String.join("\n", lines()));
    return readyLines().get(0).substring(READY.length());
  }

  /** Returns when the program has obeyed. */
  void tell(String line) throws IOException {
    process.outputWriter(UTF_8).append(line).append('\n').flush();
    requests++;
    nameServer();
  }

  /** The complete lines that it has printed. */
  List<String> lines() throws IOException {
    String text = Files.readString(log);
    return text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }

  private List<String> readyLines() throws IOException {
    return lines().stream().filter(line -> line.startsWith(READY)).toList();
  }
}
