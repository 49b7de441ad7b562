package io.keelmq.local;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.keelmq.sdk.Processes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The programs of the built distribution show the version of the POM and the commit of git. */
@Tag("chaos")
class VersionTest {

  private static final Duration DEADLINE = Duration.ofMinutes(2);
  private static final Path BIN = Distribution.find().home().resolve("bin");
  private static final Path CHECKOUT = Path.of("..").toAbsolutePath();
  private static final String VERSION = System.getProperty("keelmq.version");
  private static final Map<String, String> ENVIRONMENT =
      Map.of(
          "JAVA_HOME",
          System.getProperty("java.home"),
          "KEELMQ_JAVA_OPTS",
          "-XX:TieredStopAtLevel=1");

  @TempDir Path folder;

  static List<Path> programs() throws IOException {
    try (Stream<Path> files = Files.list(BIN)) {
      return Stream.concat(
              files.filter(file -> !file.toString().endsWith(".sh")).sorted(),
              Stream.of(CHECKOUT.resolve("scripts/chaos")))
          .toList();
    }
  }

  @ParameterizedTest
  @MethodSource("programs")
  void eachProgramShowsTheVersionAndTheCommit(Path program) throws Exception {
    assertEquals(
        List.of("keelmq %s (commit %s, Java %s)".formatted(VERSION, commit(), Runtime.version())),
        run(program.toString(), "--version"));
  }

  @Test
  void jsonHasTheCommitInAFieldOfItsOwn() throws Exception {
    JsonObject json =
        JsonParser.parseString(run(BIN + "/keelmq", "version", "-o", "json").get(0))
            .getAsJsonObject();

    assertEquals(VERSION, json.get("version").getAsString());
    assertEquals(commit(), json.get("commit").getAsString());
  }

  /** A folder that cannot exist, or a port that is in use, ends each server after that line. */
  @Test
  void serversShowThemInTheirFirstLogLine() throws Exception {
    try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String address = "127.0.0.1:" + taken.getLocalPort();
      String expected = " starting version=%s commit=%s ".formatted(VERSION, commit());

      for (String line :
          List.of(
              firstLogLine(BIN + "/broker", "ops.listen=127.0.0.1:0", "data.dir=/dev/null/x"),
              firstLogLine(BIN + "/nameserver", "listen=" + address, "ops.listen=127.0.0.1:0"))) {
        assertTrue(line.contains(expected), line);
      }
    }
  }

  private String commit() throws IOException, InterruptedException {
    String[] git = {
      "git", "--git-dir=" + CHECKOUT.resolve(".git"), "rev-parse", "--verify", "--short=8", "HEAD"
    };
    return Processes.answers(git) ? run(git).get(0) : "unknown";
  }

  private List<String> run(String... command) throws IOException, InterruptedException {
    return Processes.run(folder, ENVIRONMENT, folder.resolve("log"), DEADLINE, List.of(command));
  }

  private String firstLogLine(String... command) throws IOException, InterruptedException {
    Path log = folder.resolve("log");
    Process server = Processes.builder(folder, ENVIRONMENT, log, List.of(command)).start();
    try {
      assertTrue(server.waitFor(DEADLINE.toSeconds(), TimeUnit.SECONDS), "the server still runs");
      return Files.readAllLines(log).get(0);
    } finally {
      ChildProcess.kill(server);
    }
  }
}
