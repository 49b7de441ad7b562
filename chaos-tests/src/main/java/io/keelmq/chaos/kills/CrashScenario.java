package io.keelmq.chaos.kills;

import io.keelmq.failpoint.Failpoint;
import io.keelmq.local.ChildProcess;
import io.keelmq.local.Distribution;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** A script that reaches some failpoints, with the check of what must remain after each. */
public abstract class CrashScenario {

  /** A child that runs longer is considered stuck. */
  private static final Duration DEADLINE = Duration.ofMinutes(10);

  private final String name;
  private final Class<?> script;

  /**
   * @param script its main method takes a folder as the first argument
   */
  CrashScenario(String name, Class<?> script) {
    this.name = name;
    this.script = script;
  }

  /** The failpoints that it reaches at least once. */
  public abstract Set<Failpoint> failpoints();

  /**
   * Runs the script in a child that ends at the failpoint, and checks the remaining files.
   *
   * @param hit the hit of the failpoint at which it ends, from 1
   * @param folder empty; nothing is deleted from it
   */
  final Outcome kill(Failpoint failpoint, long hit, Path folder) throws IOException {
    long began = System.nanoTime();
    var problems = new ArrayList<String>();
    boolean died = killAndCheck(failpoint, hit, folder, problems);
    return new Outcome(
        name, failpoint, hit, died, problems, (System.nanoTime() - began) / 1_000_000);
  }

  /** Returns whether the child ended at the failpoint. */
  abstract boolean killAndCheck(Failpoint failpoint, long hit, Path folder, List<String> problems)
      throws IOException;

  /**
   * Runs the script until its process ends. Any end but the failpoint or the end of the script is a
   * problem.
   *
   * @return whether it ended at the failpoint, by its output and its exit code
   */
  final boolean diesAt(
      Failpoint failpoint, long hit, Path folder, List<String> problems, String... arguments)
      throws IOException {
    var options = new ArrayList<>(Distribution.QUICK_START);
    options.add("-Xmx128m");
    options.add("-Djava.net.preferIPv4Stack=true");
    options.add("-Dorg.slf4j.simpleLogger.defaultLogLevel=warn");
    options.add("-D" + Failpoint.PROPERTY + "=" + failpoint + ":" + hit);
    var command = new ArrayList<>(Distribution.find().javaCommand(script, options));
    command.add(folder.toString());
    command.addAll(List.of(arguments));
    var child = ChildProcess.start(new ProcessBuilder(command), folder.resolve("output"));
    if (!child.awaitEnd(DEADLINE)) {
      throw new IOException("%s did not end at %s within %s".formatted(name, failpoint, DEADLINE));
    }
    boolean died =
        child.exitCode() == Failpoint.EXIT_CODE
            && child.log().lines().anyMatch(Failpoint.line(failpoint, hit)::equals);
    if (!died && child.exitCode() != 0) {
      problems.add("exit code %d: %s".formatted(child.exitCode(), child.tail()));
    }
    return died;
  }
}
