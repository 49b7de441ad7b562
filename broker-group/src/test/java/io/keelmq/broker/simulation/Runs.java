package io.keelmq.broker.simulation;

import io.keelmq.broker.simulation.oracle.Promise;
import io.keelmq.broker.simulation.oracle.Violation;
import io.keelmq.broker.simulation.world.Trace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Collectors;

/** Runs simulations for tests, and explains their failures. */
final class Runs {

  private static final int LAST_LINES = 40;
  private static final int MAX_LINE_CHARS = 300;

  private Runs() {}

  /**
   * Requires that a run keeps all promises of its scenario.
   *
   * @param test the method of {@link SimulationTest} that replays it
   */
  static Simulation pass(Scenario scenario, long seed, String test) {
    var simulation = new Simulation(scenario, seed);
    try {
      simulation.run();
      return simulation;
    } catch (AssertionError | RuntimeException failure) {
      throw new AssertionError(explain(simulation.world().trace(), seed, test, failure), failure);
    }
  }

  private static String explain(Trace trace, long seed, String test, Throwable failure) {
    Path file = Path.of("target", "simulation", test + "-" + seed + ".txt").toAbsolutePath();
    try {
      Files.createDirectories(file.getParent());
      Files.write(file, trace.all());
    } catch (IOException e) {
      failure.addSuppressed(e);
    }
    String lastSteps =
        trace.last(LAST_LINES).stream()
            .map(line -> line.substring(0, Math.min(line.length(), MAX_LINE_CHARS)))
            .collect(Collectors.joining("\n"));
    return """
    seed %d: %s
    replay: mvn test -pl broker-group -am -Dtest='SimulationTest#%s' -Dsurefire.failIfNoSpecifiedTests=false -Dseed=%d
    all steps: %s
    last steps:
    %s\
    """
        .formatted(seed, failure.getMessage(), test, seed, file, lastSteps);
  }

  /**
   * Plays the seeds from 1 to {@code seeds} until a promise is broken. It begins with the one that
   * {@link FaultSeeds} has for the fault.
   *
   * @return empty if all of them keep it
   */
  static Optional<Violation> find(String fault, Scenario scenario, Promise promise, int seeds) {
    return find(fault, scenario, promise, seeds, "");
  }

  /** The same for a violation with this text, because several faults can break one promise. */
  static Optional<Violation> find(
      String fault, Scenario scenario, Promise promise, int seeds, String text) {
    long first = FaultSeeds.of(fault);
    for (int i = 0; i < seeds; i++) {
      long seed = (first - 1 + i) % seeds + 1;
      try {
        new Simulation(scenario.checking(promise), seed).run();
      } catch (Violation violation) {
        if (!violation.getMessage().contains(text)) {
          continue;
        }
        System.out.printf("seed %d finds %s%n", seed, violation.getMessage());
        FaultSeeds.found(fault, seed);
        return Optional.of(violation);
      }
    }
    return Optional.empty();
  }
}
