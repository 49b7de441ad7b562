package io.keelmq.client.cli.base;

import io.keelmq.client.Unavailable;
import io.keelmq.common.Json;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** One command: parsed by picocli, run on the main thread. */
@Command
public abstract class CliCommand implements Callable<Integer> {
  /** How long to wait while no name server accepts connections. */
  public static final Duration PATIENCE = Duration.ofSeconds(2);

  private static final Duration MOST_PATIENCE = Duration.ofSeconds(10);

  /** A name server needs less than three times as long to start as this program. */
  private static final int STARTS = 3;

  @Spec private CommandSpec spec;

  /** The options that all commands share. */
  protected final SharedOptions root() {
    return (SharedOptions) spec.root().userObject();
  }

  public final Console console() {
    return root().console();
  }

  public final Output out() {
    return root().console().out();
  }

  public final boolean json() {
    return root().json();
  }

  /** Connects to the cluster, runs the work and closes the connection. */
  protected final Integer withCluster(ClusterWork work) {
    try (Session cluster = root().connect()) {
      awaitNameServer(cluster);
      return work.run(cluster);
    }
  }

  /**
   * Waits until a name server answers, so that a command fails early if there is no cluster.
   * --timeout replaces the default wait.
   */
  protected final void awaitNameServer(Session cluster) {
    boolean given =
        spec.root().commandLine().getParseResult().asCommandLineList().stream()
            .anyMatch(line -> line.getParseResult().hasMatchedOption("--timeout"));
    if (given) {
      cluster.topology().awaitNameServer(root().timeout());
      return;
    }
    try {
      cluster.topology().awaitNameServer(PATIENCE);
    } catch (Unavailable e) {
      Duration more = morePatience(ManagementFactory.getRuntimeMXBean().getUptime());
      if (more.isZero()) {
        throw e;
      }
      cluster.topology().awaitNameServer(more);
    }
  }

  /**
   * The time to add to {@link #PATIENCE}. If this program was slow to start on this machine, name
   * servers that a script started just before it are slow too.
   *
   * @param uptimeMillis of this program, PATIENCE included
   */
  static Duration morePatience(long uptimeMillis) {
    long startMillis = uptimeMillis - PATIENCE.toMillis();
    long wantedMillis = Math.min(STARTS * startMillis, MOST_PATIENCE.toMillis());
    return Duration.ofMillis(Math.max(0, wantedMillis - PATIENCE.toMillis()));
  }

  /** Prints a line: the text, or with {@code -o json} the object. Returns exit code 0. */
  protected final int printResult(Json object, String text) {
    out().line(json() ? object.toString() : text);
    return ExitCodes.OK;
  }

  /** Prints the table, or with {@code -o json} the object of each row. Returns exit code 0. */
  public final int printRows(Table table) {
    if (json()) {
      table.printJson(out());
    } else {
      table.print(out());
    }
    return ExitCodes.OK;
  }

  /** Prints a step of long work at once. With {@code -o json} only the result is printed. */
  protected final void printStep(String step) {
    if (!json()) {
      out().line(step);
      out().flush();
    }
  }

  /** Prints a line on standard error. */
  protected final void note(String text) {
    console().err().println("keelmq: " + text);
  }

  /** Reports something that works, but probably not as the user means it. */
  protected final void warn(String text) {
    note("warning: " + text);
  }

  /** The work of a command on a cluster. Returns the exit code. */
  @FunctionalInterface
  protected interface ClusterWork {
    int run(Session cluster);
  }
}
