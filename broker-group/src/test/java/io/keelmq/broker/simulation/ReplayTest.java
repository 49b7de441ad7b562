package io.keelmq.broker.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.simulation.cluster.Tampering;
import io.keelmq.v1.SendResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A seed repeats its run, and a failure says how. */
class ReplayTest {

  /** One with three broker groups. */
  private static final long SEED = 8;

  /**
   * Another JVM has other identity hashes, also of enums and classes, another order in {@code
   * Set.of}, and another speed.
   */
  @Test
  void aSeedGivesTheSameTraceInAnotherJvm(@TempDir Path folder) throws Exception {
    Path file = folder.resolve("trace.txt");
    Path output = folder.resolve("output.txt");
    Process other =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                OtherJvm.class.getName(),
                file.toString())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      List<String> here = trace();

      assertEquals(0, other.waitFor(), Files.readString(output));
      assertTrue(here.size() > 10_000, "the trace has only " + here.size() + " lines");
      assertIterableEquals(here, Files.readAllLines(file));
    } finally {
      other.destroyForcibly();
    }
  }

  @Test
  void aFailureNamesTheSeedTheCommandAndTheLastSteps() throws IOException {
    Scenario failing =
        Scenario.everything()
            .with(
                new Tampering() {
                  @Override
                  public Object message(Object sent) {
                    return sent instanceof SendResponse response
                        ? response.toBuilder().setOffset(-7).build()
                        : sent;
                  }
                });

    String text =
        assertThrows(AssertionError.class, () -> Runs.pass(failing, 5, "planted")).getMessage();

    List<String> lines = text.lines().toList();
    assertTrue(lines.get(0).startsWith("seed 5: TRUE_PLACES: "), text);
    assertTrue(
        lines.get(1).matches("replay: mvn .* -Dtest='SimulationTest#planted' .* -Dseed=5"), text);
    // The last step ends the call that has the wrong answer. Steps of other calls may lie between
    // them.
    String call = lines.getLast().replaceAll(".*( call \\d+ ).*", "$1");
    assertTrue(
        lines.stream().anyMatch(line -> line.contains(call) && line.contains("offset: -7")), text);
    Path file = Path.of(lines.get(2).substring("all steps: ".length()));
    assertTrue(Files.readAllLines(file).contains(lines.getLast()), text);
    Files.delete(file);
  }

  private static List<String> trace() {
    return Stream.of(
            Runs.pass(Scenario.everything(), SEED, "keepsPromisesUnderAllFaults"),
            Runs.pass(Scenario.remoting(), SEED, "remotingConsumersMissNothing"))
        .flatMap(run -> run.world().trace().all().stream())
        .toList();
  }

  /** Writes the trace to a file. */
  public static final class OtherJvm {

    private OtherJvm() {}

    public static void main(String[] arguments) throws IOException {
      Files.write(Path.of(arguments[0]), trace());
    }
  }
}
