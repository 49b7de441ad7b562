package io.keelmq.bench.stress;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.bench.BenchMain;
import io.keelmq.local.Distribution;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a broker group with the default memory settings survives any load from its clients. Method:
 * run the cases of {@code scripts/stress} for some seconds each, in a separate JVM.
 */
@Tag("chaos")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class StressTest {

  private static final long DEADLINE_MINUTES = 10;

  @TempDir Path folder;

  @Test
  @Tag("system")
  void survivesLargeMessagesForSomeSeconds() throws IOException, InterruptedException {
    run(List.of("large"));
  }

  @Test
  @Tag("long")
  void survivesEveryCaseForSomeSeconds() throws IOException, InterruptedException {
    // Leaves out the case with small messages, which only serves as a comparison, and the one that
    // runs all cases together, which needs the whole machine.
    run(
        Stream.of(StressCase.values())
            .map(StressCase::toString)
            .filter(each -> !each.equals("small") && !each.equals("all"))
            .toList());
  }

  private void run(List<String> cases) throws IOException, InterruptedException {
    List<String> command =
        Distribution.find()
            .javaCommand(
                BenchMain.class,
                List.of("-Xmx1g", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", brokerOptions()));
    command.addAll(
        List.of(
            "stress", "--cases", String.join(",", cases), "--seconds", "3", "--backlog", "50000"));
    File output = folder.resolve("stress").toFile();
    var builder = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output);
    builder.environment().put("KEELMQ_HOME", Distribution.find().home().toString());

    Process process = builder.start();
    try {
      assertTrue(process.waitFor(DEADLINE_MINUTES, TimeUnit.MINUTES), () -> read(output));
      assertEquals(0, process.exitValue(), () -> read(output));
    } finally {
      // The shutdown hook of the program ends its brokers.
      process.destroy();
      process.waitFor(1, TimeUnit.MINUTES);
    }
  }

  /** The JVM options that the build sets for all brokers of tests. */
  private static String brokerOptions() {
    String name = "keelmq.brokers.jvm";
    return "-D" + name + "=" + System.getProperty(name, "-XX:TieredStopAtLevel=1");
  }

  private static String read(File output) {
    try {
      return Files.readString(output.toPath());
    } catch (IOException e) {
      return e.toString();
    }
  }
}
