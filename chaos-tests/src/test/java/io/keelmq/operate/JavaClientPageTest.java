package io.keelmq.operate;

import static io.keelmq.operate.Operator.assertHas;
import static io.keelmq.operate.Operator.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.manual.Page;
import io.keelmq.sdk.Processes;
import io.keelmq.testing.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows docs/java-client.md in a folder that has only the tarball: saves its files, types its
 * commands, and compares what the programs print. Only the ports differ from the page.
 */
@Tag("chaos")
@Tag("system")
class JavaClientPageTest {
  private static final Pattern CLASS = Pattern.compile("(?m)^public class (\\w+)");
  private static final Pattern COMMAND = Pattern.compile("(?m)^\\$ (.+)\\R((?:[^$].*\\R)*)");
  private static final Map<String, String> ENVIRONMENT =
      Map.of(
          "HOME",
          Maven.HOME.toString(),
          "MAVEN_OPTS",
          "-Dmaven.repo.local=" + Maven.REPOSITORY,
          "JDK_JAVA_OPTIONS",
          "-XX:TieredStopAtLevel=1");

  private final Page page = Page.read(Path.of("../docs/java-client.md"));
  private final int offset = InstallTest.freePortOffset();
  private Optional<Process> broker = Optional.empty();

  @TempDir Path folder;

  @AfterEach
  void stopBroker() throws InterruptedException {
    if (broker.isPresent()) {
      broker.get().destroy();
      broker.get().waitFor();
    }
  }

  @Test
  void aFreshProjectPrintsWhatThePageShows() throws Exception {
    Tools.require("mvn");
    Path archive = InstallTest.archive();
    Files.copy(archive, folder.resolve(archive.getFileName()));
    Maven.removeKeelmq();
    Maven.addJvmOptions(folder);
    Files.writeString(folder.resolve("pom.xml"), page.blocks("xml").get(0));
    Set<String> notRun = savePrograms();

    for (MatchResult example :
        COMMAND.matcher(String.join("", page.blocks("console"))).results().toList()) {
      String command = example.group(1);
      if (command.startsWith("keelmq/bin/dev ")) {
        startBroker(command);
      } else if (command.startsWith("java ")) {
        assertEquals(example.group(2).lines().toList(), run(command), command);
        notRun.remove(command.substring(command.lastIndexOf(' ') + 1));
      } else {
        run(command);
      }
    }

    assertEquals(Set.of("Cluster"), notRun);
  }

  /** Returns the names of the classes. */
  private Set<String> savePrograms() throws IOException {
    Path sources = Files.createDirectories(folder.resolve("src/main/java"));
    var names = new TreeSet<String>();
    for (String program : page.blocks("java")) {
      String name = CLASS.matcher(program).results().findFirst().orElseThrow().group(1);
      Files.writeString(
          sources.resolve(name + ".java"), program.replace(":9876", ":" + (9876 + offset)));
      names.add(name);
    }
    return names;
  }

  private void startBroker(String command) throws Exception {
    stopBroker();
    Path out = Files.createTempFile(folder, "dev", ".log");
    broker =
        Optional.of(
            Processes.builder(
                    folder,
                    ENVIRONMENT,
                    out,
                    List.of("bash", "-c", "exec " + command + " --port-offset " + offset))
                .redirectErrorStream(true)
                .redirectOutput(out.toFile())
                .start());
    eventually(() -> assertHas(Files.readString(out), "/console/"));
  }

  private List<String> run(String command) throws Exception {
    return Processes.run(
        folder,
        ENVIRONMENT,
        folder.resolve("command.log"),
        Operator.DEADLINE.multipliedBy(3),
        List.of("bash", "-c", command));
  }
}
