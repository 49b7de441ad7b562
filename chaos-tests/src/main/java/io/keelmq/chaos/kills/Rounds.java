package io.keelmq.chaos.kills;

import io.keelmq.failpoint.Failpoint;
import io.keelmq.local.ClusterFolder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;

/** Many kills, several at a time, each in its own folder. Immutable. */
public record Rounds(Path parent, int atATime) {

  /** One kill to run. */
  public record Kill(CrashScenario scenario, Failpoint failpoint, long hit) {}

  /**
   * Runs all kills. Keeps the folders in which a promise was broken.
   *
   * @param progress called with each outcome, by several threads
   */
  public List<Outcome> run(List<Kill> kills, Consumer<Outcome> progress) throws IOException {
    Files.createDirectories(parent);
    ExecutorService threads = Executors.newFixedThreadPool(atATime);
    try {
      List<Future<Outcome>> running =
          kills.stream().map(kill -> threads.submit(() -> run(kill, progress))).toList();
      var outcomes = new ArrayList<Outcome>();
      for (Future<Outcome> each : running) {
        outcomes.add(each.get());
      }
      return outcomes;
    } catch (ExecutionException e) {
      throw new IOException("a kill failed", e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted between kills", e);
    } finally {
      threads.shutdownNow();
    }
  }

  private Outcome run(Kill kill, Consumer<Outcome> progress) throws IOException {
    Path folder = Files.createTempDirectory(parent, kill.failpoint() + "-" + kill.hit() + "-");
    Outcome outcome = kill.scenario().kill(kill.failpoint(), kill.hit(), folder);
    if (outcome.problems().isEmpty()) {
      ClusterFolder.deleteTree(folder);
    }
    progress.accept(outcome);
    return outcome;
  }
}
