package io.keelmq.operate;

import static io.keelmq.operate.Operator.assertHas;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.keelmq.embedded.KeelExtension;
import io.keelmq.local.Distribution;
import io.keelmq.manual.Page;
import io.keelmq.sdk.CachedTool;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.commons.io.file.PathUtils;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Builds and runs the projects in src/test/applications, where Maven chooses the client's libraries
 * as it does for users.
 */
@Tag("chaos")
@Tag("system")
class ApplicationsTest {
  @RegisterExtension static final KeelExtension KEEL = new KeelExtension();

  private static final Predicate<String> CLIENT_LIBRARIES =
      Pattern.compile("^(com/google|io/grpc|io/keelmq|org/slf4j)/").asPredicate();
  private static final Pattern WARNING = Pattern.compile("WARN|ERROR|SEVERE|Exception|Error");

  @TempDir static Path projects;

  @BeforeAll
  static void buildAndRun() throws Exception {
    String version =
        jar(Distribution.find().home(), "client")
            .getFileName()
            .toString()
            .replaceAll("^keelmq-client-|\\.jar$", "");
    Maven.removeKeelmq();
    Operator.run(
        projects,
        Distribution.find().home().resolve("bin/maven-install").toString(),
        Maven.REPOSITORY.toString());
    PathUtils.copyDirectory(Path.of("src/test/applications").toRealPath(), projects);
    Files.writeString(
        projects.resolve("sources/OrdersTest.java"),
        Page.read(Path.of("../docs/local-development.md")).blocks("java").get(0));

    Maven.run(
        projects,
        "-Dmaven.repo.local=" + Maven.REPOSITORY,
        "-Dkeelmq.version=" + version,
        "-Dendpoints=" + KEEL.endpoints(),
        "--projects=!:applications",
        "compiler:compile",
        "exec:exec");
  }

  @ParameterizedTest
  @CsvSource({
    "grpc,          protobuf-java-3.25., received: hello",
    "rocketmq-sdk,  protobuf-java-4.,    received: hello from the SDK",
    "spring-boot-3, protobuf-java-3.25., received: hello",
    "spring-boot-4, protobuf-java-4.34., received: hello"
  })
  void sendsAndReceivesWithoutWarning(String project, String protobuf, String received)
      throws IOException {
    String output = output(project);

    assertHas(output, protobuf, received);
    assertFalse(WARNING.matcher(output).find(), output);
    // Spring Boot manages its version, and the client must not depend on it.
    assertFalse(output.contains("prometheus"), output);
    assertEquals(
        Set.of("keelmq-client", "keelmq-proto"),
        classPath(project).stream()
            .map(jar -> jar.getFileName().toString().replaceFirst("-\\d.*", ""))
            .filter(name -> name.startsWith("keelmq-"))
            .collect(Collectors.toSet()));
    try (var linkage = new Linkage(classPath(project))) {
      for (String module : List.of("proto", "client")) {
        assertEquals(
            Set.of(), linkage.missing(jar(Distribution.find().home(), module), CLIENT_LIBRARIES));
      }
    }
  }

  @Test
  void theExtensionRunsTheTestOfTheManual() throws IOException {
    assertHas(output("junit"), "tests passed: 1");
  }

  @Test
  void theExtensionBringsOnlyTestedLibrariesAndNoFaultPrograms() throws IOException {
    Path tested = Distribution.find().home().resolve("lib");
    List<String> jars =
        classPath("junit").stream()
            .map(jar -> jar.getFileName().toString())
            .filter(
                name -> name.endsWith(".jar") && !name.matches("(junit|opentest4j|apiguardian)-.*"))
            // It has no code that runs.
            .filter(name -> !name.startsWith("error_prone_annotations"))
            .toList();

    assertHas(jars.toString(), "keelmq-junit", "disruptor");
    assertEquals(
        List.of(), jars.stream().filter(name -> !Files.exists(tested.resolve(name))).toList());
    assertEquals(
        List.of(),
        jars.stream()
            .filter(name -> name.matches("(keelmq-chaos|picocli|slf4j-simple).*"))
            .toList());
  }

  /** The released client stands for the programs that are compiled with its message classes. */
  @Test
  void releasedProgramsLinkWithTheMessageClasses() throws Exception {
    Path released = jar(CachedTool.folder("release-8a1ede6e"), "client");

    try (var linkage = new Linkage(classPath("rocketmq-sdk"))) {
      assertEquals(Set.of(), linkage.missing(released, name -> name.startsWith("io/keelmq/v1/")));
    }
  }

  @Test
  void linkageFindsThatReleasedMessageClassesNeedProtobuf4() throws Exception {
    Path released = jar(CachedTool.folder("release-8a1ede6e"), "proto");

    try (var linkage = new Linkage(classPath("grpc"))) {
      assertHas(
          linkage.missing(released, name -> name.startsWith("com/google/")).toString(),
          "RuntimeVersion.validateProtobufGencodeVersion",
          "TextFormat$Printer.emittingSingleLine");
    }
  }

  private static String output(String project) throws IOException {
    return Files.readString(projects.resolve(project).resolve("output.txt"));
  }

  private static List<Path> classPath(String project) throws IOException {
    String prefix = "class path: ";
    return output(project)
        .lines()
        .filter(line -> line.startsWith(prefix))
        .flatMap(line -> Stream.of(line.substring(prefix.length()).split(File.pathSeparator, -1)))
        .map(Path::of)
        .toList();
  }

  private static Path jar(Path distribution, String module) throws IOException {
    try (var jars =
        Files.newDirectoryStream(distribution.resolve("lib"), "keelmq-" + module + "-*.jar")) {
      return jars.iterator().next();
    }
  }
}
