package io.keelmq.operate;

import io.keelmq.testing.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.apache.commons.io.file.PathUtils;

/** Builds the project of an application outside the checkout. */
final class Maven {

  /** The options of this build's own Maven, which save much CPU time in a short run. */
  private static final Path JVM_OPTIONS = Path.of("../.mvn/jvm.config");

  /** Stands for the user's home folder, whose repository must not get this build's jars. */
  static final Path HOME = Path.of("target/applications-home").toAbsolutePath();

  /** Only one Maven may use it at a time, so system tests must not run side by side. */
  static final Path REPOSITORY = HOME.resolve(".m2/repository");

  private Maven() {}

  /** Fails unless Maven ends with 0, and returns its output. */
  static String run(Path project, String... arguments) throws Exception {
    String maven = Tools.require("mvn").toString();
    addJvmOptions(project);
    return Operator.run(
        project,
        Stream.concat(Stream.of(maven, "-q", "-B"), Stream.of(arguments)).toArray(String[]::new));
  }

  /** The jars of an earlier run have the same version, and would hide a failed installation. */
  static void removeKeelmq() throws IOException {
    Path installed = REPOSITORY.resolve("io/keelmq");
    if (Files.exists(installed)) {
      PathUtils.deleteDirectory(installed);
    }
  }

  static void addJvmOptions(Path project) throws IOException {
    Files.copy(JVM_OPTIONS, Files.createDirectories(project.resolve(".mvn")).resolve("jvm.config"));
  }
}
