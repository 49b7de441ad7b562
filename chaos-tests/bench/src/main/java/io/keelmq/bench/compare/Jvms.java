package io.keelmq.bench.compare;

import io.keelmq.bench.load.Testbed;
import io.keelmq.common.HostPort;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.Distribution;
import io.keelmq.local.Node;
import io.keelmq.local.PortPlan;
import io.keelmq.local.Waiting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Starts the JVMs of a contender, except KeelMQ's servers. Immutable.
 *
 * @param folder gets a home folder for each JVM, and their output in {@code logs}
 */
record Jvms(Path folder, String classPath, List<String> options) {

  private static final List<String> STANDARD =
      List.of(
          "-Xms512m",
          "-Xmx1g",
          "-XX:MaxDirectMemorySize=2g",
          // Selects G1 on a machine of any size, unless an option names another collector.
          "-XX:+AlwaysActAsServerClassMachine",
          "-XX:+PerfDisableSharedMem",
          "-XX:+ExitOnOutOfMemoryError",
          "--add-opens=java.base/java.lang=ALL-UNNAMED",
          "--add-opens=java.base/java.nio=ALL-UNNAMED",
          "--add-opens=java.base/jdk.internal.ref=ALL-UNNAMED",
          "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED");

  Path home(String id) throws IOException {
    return Files.createDirectories(folder.resolve(id));
  }

  /** Writes a file of settings, and returns its path. */
  String configure(String id, String standard, Map<String, String> overrides) throws IOException {
    var text = new StringBuilder(standard);
    overrides.forEach((key, value) -> text.append(key).append('=').append(value).append('\n'));
    return Files.writeString(home(id).resolve("server.properties"), text).toString();
  }

  ProcessBuilder builder(String id, String... mainAndArguments) throws IOException {
    var command =
        new ArrayList<>(
            List.of(
                Distribution.jdk("java"),
                "-Duser.home=" + home(id),
                "-Drocketmq.home.dir=" + home(id),
                "-cp",
                classPath));
    command.addAll(STANDARD);
    command.addAll(options);
    command.addAll(List.of(mainAndArguments));
    var log = ProcessBuilder.Redirect.appendTo(home("logs").resolve(id + ".log").toFile());
    return new ProcessBuilder(command)
        .directory(home(id).toFile())
        .redirectOutput(log)
        .redirectError(log);
  }

  static void awaitPort(Process server, int port) {
    Waiting.require(
        Testbed.DEADLINE,
        () -> !server.isAlive() || PortPlan.accepts(new HostPort(Node.HOST, port)),
        "no server listened on port " + port);
    if (!server.isAlive()) {
      throw new ClusterFailure(
          "a server ended with exit code "
              + server.exitValue()
              + ": see the logs beside the results");
    }
  }
}
