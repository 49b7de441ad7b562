package io.keelmq.chaos.kills;

import static java.util.Map.entry;

import io.keelmq.failpoint.Failpoint;
import io.keelmq.raftlog.LogRecord;
import io.keelmq.raftlog.SegmentedLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Kills a child that runs every operation on a log. The log must then be in the state before the
 * interrupted step, in the state after it, or between the two; and it must accept and keep the next
 * entry.
 */
public final class LogCrashes extends CrashScenario {

  /**
   * Failpoints that are reached only on the log of an earlier child that ended at another
   * failpoint.
   */
  private static final Map<Failpoint, Failpoint> AFTER =
      Map.ofEntries(
          entry(Failpoint.RECOVERY_LEFTOVERS_GONE, Failpoint.SEAL_FORCED),
          entry(Failpoint.RECOVERY_TAIL_CUT, Failpoint.APPEND_PARTLY_WRITTEN),
          entry(Failpoint.RECOVERY_REWRITTEN, Failpoint.APPEND_WRITTEN),
          entry(Failpoint.RECOVERY_FORCED, Failpoint.APPEND_WRITTEN),
          entry(Failpoint.RECOVERY_GIVEN_UP_GONE, Failpoint.ADOPT_FILES_IN));

  public LogCrashes() {
    super("log", LogScript.class);
  }

  @Override
  public Set<Failpoint> failpoints() {
    var reached = EnumSet.range(Failpoint.APPEND_BEGUN, Failpoint.CLOSE_FORCED);
    // This failpoint needs rows, which this rig does not have.
    reached.remove(Failpoint.TRIM_DECIDED);
    return reached;
  }

  @Override
  boolean killAndCheck(Failpoint failpoint, long hit, Path folder, List<String> problems)
      throws IOException {
    LogScript.makeSnapshot(folder);

    Failpoint before = AFTER.get(failpoint);
    if (before != null && !diesAt(before, 1, folder, problems)) {
      problems.add("the earlier child did not end at " + before);
    }
    boolean died =
        before == null
            ? diesAt(failpoint, hit, folder, problems)
            : diesAt(failpoint, hit, folder, problems, "open");
    judge(folder, problems);
    return died;
  }

  /** Opens the log three times and checks it. */
  static void judge(Path folder, List<String> problems) throws IOException {
    List<LogScript.Step> steps = LogScript.steps();
    int done = LogScript.stepsDone(folder);
    var before = new ExpectedLog();
    steps.subList(0, done).forEach(step -> step.expected().accept(before));
    ExpectedLog after = before.copy();
    if (done < steps.size()) {
      steps.get(done).expected().accept(after);
    }
    String where = done < steps.size() ? steps.get(done).name() : "the end";
    Optional<ExpectedLog> found;
    try (SegmentedLog log = LogScript.open(LogScript.logFolder(folder))) {
      found = find(log, before, after, folder);
      if (found.isEmpty()) {
        problems.add(
            "in step %d, %s: the log is neither in the state before (%s) nor in the one after (%s)"
                .formatted(done, where, before.differenceTo(log), after.differenceTo(log)));
        return;
      }
    } catch (RuntimeException e) {
      problems.add("in step %d, %s: %s".formatted(done, where, e));
      return;
    }
    keepsWhatFollows(folder, found.get(), problems);
  }

  /** The valid state that the log is in; empty if it is in none. */
  private static Optional<ExpectedLog> find(
      SegmentedLog log, ExpectedLog before, ExpectedLog after, Path folder) throws IOException {
    if (log.awaitsAdoption()) {
      log.adopt(LogScript.snapshotFolder(folder), LogScript.SNAPSHOT_LAST);
      return Optional.of(after).filter(expectedLog -> expectedLog.differenceTo(log).isEmpty());
    }
    return before.upTo(after).stream()
        .filter(expectedLog -> expectedLog.differenceTo(log).isEmpty())
        .findFirst();
  }

  private static void keepsWhatFollows(
      Path folder, ExpectedLog expectedLog, List<String> problems) {
    long term = 99;
    try (SegmentedLog log = LogScript.open(LogScript.logFolder(folder))) {
      List<LogRecord> next = ExpectedLog.batch(log.last() + 1, 6, term);
      log.append(next);
      expectedLog.append(next.size(), term);
    }
    try (SegmentedLog log = LogScript.open(LogScript.logFolder(folder))) {
      expectedLog.differenceTo(log).ifPresent(how -> problems.add("after an append: " + how));
    }
  }
}
