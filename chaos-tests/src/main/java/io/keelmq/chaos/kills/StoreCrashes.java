package io.keelmq.chaos.kills;

import io.keelmq.broker.state.store.RocksTables;
import io.keelmq.failpoint.Failpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Kills a child while it changes its rows. The remaining rows must be the state after one commit,
 * the same in all tables, and not older than the last flush. During a replacement they may be the
 * old rows, the new ones or none, so that repeating the replacement gives the new ones.
 */
public final class StoreCrashes extends CrashScenario {

  public StoreCrashes() {
    super("rows", StoreScript.class);
  }

  @Override
  public Set<Failpoint> failpoints() {
    return EnumSet.range(Failpoint.ROWS_CREATED, Failpoint.SWAP_DONE);
  }

  @Override
  boolean killAndCheck(Failpoint failpoint, long hit, Path folder, List<String> problems)
      throws IOException {
    boolean died = diesAt(failpoint, hit, folder, problems);
    judge(folder, problems);
    return died;
  }

  static void judge(Path folder, List<String> problems) throws IOException {
    String done = StoreScript.stepsDone(folder);
    try (RocksTables tables = RocksTables.open(StoreScript.store(folder))) {
      Optional<Integer> found = StoreScript.found(tables);
      if (found.isEmpty() || !isAllowed(found.get(), done)) {
        problems.add("after %s the rows are those of commit %s".formatted(done, found));
      }
      if (done.contains("k")) {
        tables.restore(StoreScript.checkpoint(folder));
        Optional<Integer> restored = StoreScript.found(tables);
        if (!restored.equals(Optional.of(StoreScript.CHECKPOINT))) {
          problems.add("replaced by the checkpoint the rows are those of " + restored);
        }
      }
    } catch (RuntimeException e) {
      problems.add("after %s: %s".formatted(done, e));
    }
    for (String unfinished : List.of("store.new", "store.restored", "store.discarded")) {
      if (Files.exists(folder.resolve(unfinished))) {
        problems.add(unfinished + " is still there");
      }
    }
  }

  private static boolean isAllowed(int found, String done) {
    int commits = (int) done.chars().filter(step -> step == 'c').count();
    if (done.endsWith("r")) {
      return found == StoreScript.CHECKPOINT;
    }
    if (commits == StoreScript.MOST && (found == 0 || found == StoreScript.CHECKPOINT)) {
      // During the replacement.
      return true;
    }
    return found >= durable(done) && found <= commits + 1;
  }

  private static int durable(String done) {
    int commits = 0;
    int durable = 0;
    for (int i = 0; i < done.length(); i++) {
      char step = done.charAt(i);
      commits += step == 'c' ? 1 : 0;
      durable = step == 'f' || step == 'k' ? commits : durable;
    }
    return durable;
  }
}
