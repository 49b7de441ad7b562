package io.keelmq.local;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: the programs of the built distribution read arguments, folders and files with non-ASCII
 * letters correctly in every usual locale of servers, ssh and macOS. Method: each program gets an
 * invalid value and must repeat it in its error.
 */
@Tag("chaos")
@Tag("cluster")
class LauncherTest {

  private static final long END_SECONDS = 60;

  @TempDir Path folder;

  private record Ended(int exitCode, String output) {}

  /** The second and the third locale are not installed on the test machine. */
  @ParameterizedTest
  @ValueSource(
      strings = {"A=B", "LANG=de_XX.UTF-8", "LC_CTYPE=UTF-8", "LC_ALL=C", "LC_ALL=C.UTF-8"})
  void brokerReadsFoldersAndFilesInUtf8(String variable) throws Exception {
    Ended ended =
        run(
            variable,
            "mkdir größe; cd größe; echo 'node=größe' >größe.conf",
            "broker --config größe.conf");

    assertEquals(2, ended.exitCode, ended.output);
    assertTrue(ended.output.contains("node=größe (größe.conf, line 1): expected"), ended.output);
  }

  @ParameterizedTest
  @ValueSource(strings = {"nameserver größe=1", "keelmq größe", "cluster größe", "demo --größe"})
  void eachProgramReadsArgumentsInUtf8(String command) throws Exception {
    Ended ended = run("LC_ALL=C", "", command);

    assertEquals(2, ended.exitCode, ended.output);
    assertTrue(ended.output.contains("größe"), ended.output);
  }

  /** Latin-1 bytes would appear in the error as replacement characters. */
  @ParameterizedTest
  @ValueSource(strings = {"broker node=", "keelmq send --topic t ", "cluster start --dir "})
  void refusesArgumentsInAnotherCharacterSet(String command) throws Exception {
    Ended ended = run("LC_ALL=C", "", command + "$(printf 'gr\\366\\337e')");

    assertEquals(2, ended.exitCode, ended.output);
    assertTrue(ended.output.contains("expected text in UTF-8"), ended.output);
  }

  @Test
  void systemErrorsAreInEnglish() throws Exception {
    Ended ended = run("LANGUAGE=de", "", "broker data.dir=/dev/null/x ops.listen=127.0.0.1:0");

    assertEquals(1, ended.exitCode, ended.output);
    assertTrue(ended.output.contains("Not a directory"), ended.output);
  }

  /**
   * Replaces {@code locale} with a script that knows one locale.
   *
   * @param installed the locale and its character set
   */
  @ParameterizedTest
  @CsvSource({
    "LANG=de_DE.UTF-8, C.UTF-8 UTF-8, C.UTF-8",
    "LANG=de_DE.UTF-8, en_US.UTF-8 UTF-8, en_US.UTF-8",
    "LANG=de_DE.UTF-8, fr_FR.utf8 UTF-8, fr_FR.utf8",
    "LC_ALL=zh_CN.GB18030, zh_CN.GB18030 GB18030, zh_CN.GB18030",
    "LANG=de_DE.UTF-8, none, C.UTF-8",
  })
  void choosesALocaleThatIsInstalled(String variable, String installed, String chosen)
      throws Exception {
    String[] known = (installed + " ").split(" ", -1);
    Files.writeString(
        folder.resolve("locale"),
        """
        #!/usr/bin/env bash
        [[ $1 == -a ]] && echo '%s' && exit
        [[ ${LC_ALL:-$LANG} == '%s' ]] && echo '%s' || echo ANSI_X3.4-1968
        """
            .formatted(known[0], known[0], known[1]));

    Ended ended =
        run(
            variable,
            "chmod +x locale; PATH=$PWD:$PATH; source \"$BIN/launch.sh\"; keelmq_set_locale"
                + "; echo \"$LANG $LC_CTYPE ${LC_ALL:-}\"; exit",
            "");

    assertEquals("C " + chosen, ended.output.strip().replaceFirst("(?s).*\n", ""));
  }

  private Ended run(String variable, String before, String command)
      throws IOException, InterruptedException {
    // Passed by the environment, because this JVM may run in another locale.
    Path script = folder.resolve("script");
    Files.writeString(script, "cd \"${0%/*}\"\n" + before + "\nexec \"$BIN\"/" + command + "\n");
    var builder = new ProcessBuilder("/usr/bin/env", "bash", script.toString());
    builder.environment().keySet().removeIf(name -> name.matches("LANG.*|LC_.*"));
    String[] parts = variable.split("=", 2);
    builder
        .environment()
        .putAll(
            Map.of(
                parts[0],
                parts[1],
                "BIN",
                Path.of(System.getProperty("keelmq.home"), "bin").toString(),
                "JAVA_HOME",
                System.getProperty("java.home"),
                "KEELMQ_JAVA_OPTS",
                "-XX:TieredStopAtLevel=1"));
    Path output = folder.resolve("output");
    Process process = builder.redirectErrorStream(true).redirectOutput(output.toFile()).start();
    try {
      assertTrue(process.waitFor(END_SECONDS, TimeUnit.SECONDS), () -> command + " has not ended");
      return new Ended(process.exitValue(), Files.readString(output, StandardCharsets.UTF_8));
    } finally {
      process.destroyForcibly();
    }
  }
}
