package io.keelmq.sdk;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.keelmq.local.ChildProcess;
import io.keelmq.local.Node;
import io.keelmq.local.Waiting;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The programs in {@code docs/remoting.md}. They run until they are stopped. Stateless. */
final class RemotingDoc {

  static final String TOPIC = "greetings";

  /** The headings above the programs. */
  static final List<String> TITLES = List.of("Java", "Spring Boot", "Go");

  private static final Path FILE = Toolchain.MODULE.resolve("../docs/remoting.md");
  private static final Pattern ADDRESS = Pattern.compile("127\\.0\\.0\\.1:(9876|9878)");
  private static final Duration RECEIVE_WITHIN = Duration.ofMinutes(4);

  private RemotingDoc() {}

  /** Runs a program until it has received its own message. */
  static void run(String title, List<Node> nameServers) throws IOException, InterruptedException {
    Path folder = Files.createTempDirectory(Files.createDirectories(Toolchain.BUILD), "page");
    List<String> command = build(title, section(title, nameServers), folder);
    Path output = folder.resolve("output.log");
    String expected = "received: hello from " + title;
    Process process =
        Processes.builder(folder, Toolchain.GO.environment(), output, command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      Waiting.until(RECEIVE_WITHIN, () -> has(output, expected) || !process.isAlive());
    } finally {
      ChildProcess.kill(process);
    }
    if (!has(output, expected)) {
      fail(expected + " is not in " + ChildProcess.tail(output));
    }
  }

  private static String section(String title, List<Node> nameServers) throws IOException {
    String text = find("^## " + title + "$(.*?)(?=^## |\\z)", Files.readString(FILE));
    assertEquals(2, ADDRESS.matcher(text).results().count(), "name servers in " + title);
    return ADDRESS
        .matcher(text)
        .replaceAll(
            port -> nameServers.get(port.group(1).equals("9876") ? 0 : 1).client().toString());
  }

  private static List<String> build(String title, String section, Path folder)
      throws IOException, InterruptedException {
    if (title.equals("Go")) {
      return RemotingGo.program(save(section, "go", folder.resolve("hello.go")));
    }
    Path source = save(section, "java", folder.resolve("Hello.java"));
    if (title.equals("Java")) {
      return RemotingJava.program("remoting-" + RemotingJava.V4_9.version(), source, "Hello");
    }
    save(section, "properties", folder.resolve("application.properties"));
    return RemotingJava.program("remoting-spring", source, "example.Hello");
  }

  private static Path save(String section, String language, Path file) throws IOException {
    return Files.writeString(file, find("^```" + language + "\n(.*?)^```$", section));
  }

  private static String find(String pattern, String text) {
    Matcher match = Pattern.compile(pattern, Pattern.MULTILINE | Pattern.DOTALL).matcher(text);
    assertTrue(match.find(), "expected " + pattern + " in " + FILE);
    return match.group(1);
  }

  /** The program may be in the middle of a character. */
  private static boolean has(Path file, String line) {
    try {
      return Files.readAllLines(file, ISO_8859_1).contains(line);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
