package io.keelmq.local;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.memory.MemoryBudget;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the JVM options that {@code scripts/memory.sh} computes for a broker. */
class MemorySettingTest {

  private static final String SIZES_2_GIB = "-Xmx1224m -XX:MaxDirectMemorySize=408m";

  @TempDir private Path folder;

  private static String options(String given, String... arguments)
      throws IOException, InterruptedException {
    var command =
        new ArrayList<>(
            List.of(
                "bash",
                "-euc",
                "source \"$0\"; keelmq_memory \"$@\"; printf %s \"$KEELMQ_JAVA_OPTS\"",
                Path.of("..", "scripts", "memory.sh").toString()));
    command.addAll(List.of(arguments));
    var builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put("KEELMQ_JAVA_OPTS", given);
    Process shell = builder.start();
    String output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertTrue(shell.waitFor(30, TimeUnit.SECONDS));
    assertEquals(0, shell.exitValue(), output);
    return output.strip();
  }

  @Test
  void changesNothingWithoutTheSetting() throws Exception {
    assertEquals("", options("", "node=n1"));
    assertEquals("-Xmx1g", options("-Xmx1g"));
  }

  @Test
  void givesTheDefaultSizesForTheDefaultMemory() throws Exception {
    assertEquals(
        "-Xmx%dm -XX:MaxDirectMemorySize=%dm"
            .formatted(MemoryBudget.HEAP_BYTES >> 20, MemoryBudget.DIRECT_BYTES >> 20),
        options("", "memory=" + (MemoryBudget.PROCESS_BYTES >> 20) + "MiB"));
  }

  @Test
  void readsSizesAsTheBrokerDoes() throws Exception {
    for (String size : List.of("2GiB", "2 gib", "2048MiB", "2147483648", "2.0GiB")) {
      assertTrue(options("", "memory=" + size).startsWith(SIZES_2_GIB), size);
    }
    // The broker itself reports these invalid values.
    for (String size : List.of("", "much", "2G", "100MiB")) {
      assertEquals("", options("", "memory=" + size), size);
    }
  }

  @Test
  void argumentsOverrideTheFile() throws Exception {
    Path file =
        Files.writeString(
            folder.resolve("broker.properties"), "\uFEFFmemory = \"2GiB\"\r\n#memory=1GiB\r\n");

    assertTrue(options("", "--config", file.toString()).startsWith(SIZES_2_GIB));
    assertTrue(
        options("", "memory=1GiB", "--config", file.toString())
            .startsWith("-Xmx" + (MemoryBudget.heapBytesOf(1L << 30) >> 20) + "m"));
  }

  @Test
  void optionsOfTheOperatorTakePrecedence() throws Exception {
    assertTrue(options("-Xmx1g", "memory=2GiB").endsWith(" -Xmx1g"));
    assertTrue(!options("-XX:+UseZGC", "memory=2GiB").contains("G1"));
  }
}
