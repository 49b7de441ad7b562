package io.keelmq.deploy;

import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.keelmq.local.ChildProcess;
import io.keelmq.local.Distribution;
import io.keelmq.sdk.Processes;
import io.keelmq.testing.Tools;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A container engine of {@code .ci/engines}, with the image that the distribution's Dockerfile
 * makes. It ends at the latest with this JVM.
 *
 * @param folder has its sockets and credentials
 */
record Engine(Path program, Path folder, Process process) implements AutoCloseable {

  static final Path DEPLOY = Distribution.find().home().toAbsolutePath().resolve("deploy");
  static final String IMAGE = "keelmq:test";

  private static final Path PROGRAMS = Path.of("../.ci/engines").toAbsolutePath().normalize();
  private static final Duration WITHIN = Duration.ofMinutes(15);

  static Engine start(String name, Path logs) throws IOException, InterruptedException {
    Tools.require(System.getProperty("user.name").equals("root"), "root");
    Tools.require(Files.isDirectory(Path.of("/sys/fs/cgroup/memory")), "cgroup v1");
    Stream.of("buildah", "debootstrap", "gcc", "runc", "ip", "nft").forEach(Tools::require);
    String distribution = Distribution.find().home().toAbsolutePath().toString();
    List<String> build = List.of(PROGRAMS.resolve("images").toString(), "keelmq", distribution);
    String images = Processes.run(logs, Map.of(), logs.resolve("images.log"), WITHIN, build).get(0);

    Path program = PROGRAMS.resolve(name);
    Path log = logs.resolve("engine.log");
    List<String> serve = List.of(program.toString(), "serve", images, logs.toString());
    Process process = Processes.builder(logs, Map.of(), log, serve).start();
    String folder = process.inputReader(StandardCharsets.UTF_8).readLine();
    assertNotNull(folder, () -> name + " has ended: " + ChildProcess.tail(log));
    return new Engine(program, Path.of(folder), process);
  }

  /** A new folder for logs, which stays after the test. */
  static Path logs(String name) throws IOException {
    Path parent = Files.createDirectories(Path.of("target/chaos").toAbsolutePath());
    return Files.createTempDirectory(parent, name + "-");
  }

  @Override
  public void close() throws IOException {
    process.getOutputStream().close();
    process.onExit().join();
  }
}
