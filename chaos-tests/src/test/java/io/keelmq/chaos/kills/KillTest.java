package io.keelmq.chaos.kills;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.store.RocksTables;
import io.keelmq.chaos.kills.ReplicaScript.Part;
import io.keelmq.chaos.kills.Rounds.Kill;
import io.keelmq.failpoint.Failpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the data that a process leaves keeps every promise, wherever the process dies. Method: a
 * child JVM for each failpoint dies at the first hit and reports it in its last line. Every build
 * tests ten failpoints, and the system tests the others. {@code FailpointRounds} also tests later
 * hits.
 */
class KillTest {

  private static final int AT_A_TIME = 2;

  /** One failpoint from each of the main ways in which files change. */
  private static final Set<Failpoint> IN_EVERY_BUILD =
      EnumSet.of(
          Failpoint.APPEND_PARTLY_WRITTEN,
          Failpoint.SEGMENT_RENAMED,
          Failpoint.TRUNCATE_CUT,
          Failpoint.RESET_SEGMENT_GONE,
          Failpoint.ADOPT_LINKED,
          Failpoint.TRIM_SEGMENT_GONE,
          Failpoint.ROWS_FLUSH_BEGUN,
          Failpoint.SWAP_OLD_ASIDE,
          Failpoint.VOTE_RENAMED,
          Failpoint.SNAPSHOT_SAVED);

  @TempDir Path folder;

  @Test
  void theDataKeepsItsPromisesAtTenFailpoints() throws IOException {
    int killed =
        kill(IN_EVERY_BUILD::contains, new ReplicaCrashes(), new StoreCrashes(), new LogCrashes());

    assertEquals(IN_EVERY_BUILD.size(), killed);
  }

  @Test
  @Tag("chaos")
  @Tag("system")
  void theLogKeepsItsPromisesAtTheOtherFailpoints() throws IOException {
    killAtTheOthers(new LogCrashes());
  }

  @Test
  @Tag("chaos")
  @Tag("system")
  void theRowsKeepTheirPromisesAtTheOtherFailpoints() throws IOException {
    killAtTheOthers(new StoreCrashes());
  }

  @Test
  @Tag("chaos")
  @Tag("system")
  void aReplicaKeepsItsPromisesAtTheOtherFailpoints() throws IOException {
    killAtTheOthers(new ReplicaCrashes());
  }

  @Test
  @Tag("chaos")
  @Tag("system")
  void theArchiveLosesNothingAndKeepsNoOrphanAtItsFailpoints() throws IOException {
    assertEquals(
        ReplicaCrashes.ARCHIVING.size(),
        kill(ReplicaCrashes.ARCHIVING::contains, new ReplicaCrashes()));
  }

  private void killAtTheOthers(CrashScenario rig) throws IOException {
    var others = EnumSet.copyOf(rig.failpoints());
    others.removeAll(ReplicaCrashes.ARCHIVING);
    others.removeAll(IN_EVERY_BUILD);

    assertEquals(others.size(), kill(others::contains, rig));
  }

  /** Returns the number of kills. */
  private int kill(Predicate<Failpoint> selected, CrashScenario... rigs) throws IOException {
    List<Kill> kills =
        Stream.of(rigs)
            .flatMap(rig ->
                rig.failpoints().stream().filter(selected).map(each -> new Kill(rig, each, 1)))
            .toList();
    List<Outcome> outcomes = new Rounds(folder, AT_A_TIME).run(kills, outcome -> {});
    assertEquals(List.of(), outcomes.stream().filter(outcome -> !outcome.holds()).toList());
    return outcomes.size();
  }

  @Test
  void detectsAFailpointThatIsNotHit() throws IOException {
    Outcome outcome = new LogCrashes().kill(Failpoint.VOTE_FORCED, 1, folder);

    assertFalse(outcome.died());
    assertEquals(List.of(), outcome.problems());
    assertFalse(outcome.holds());
  }

  @Test
  void detectsLostEntriesAndEntriesThatWereNeverAppended() throws IOException {
    Outcome outcome = new LogCrashes().kill(Failpoint.APPEND_BEGUN, 2, folder);
    assertTrue(outcome.holds(), outcome::toString);
    // The check has appended an entry. This restores the state that the killed process left.
    try (var log = LogScript.open(LogScript.logFolder(folder))) {
      log.truncateSuffix(1);
    }
    var lost = new ArrayList<String>();
    LogCrashes.judge(folder, lost);
    try (var log = LogScript.open(LogScript.logFolder(folder))) {
      log.truncateSuffix(1);
      log.append(ExpectedLog.batch(2, 1, 77));
    }
    var phantom = new ArrayList<String>();
    LogCrashes.judge(folder, phantom);

    assertEquals(1, lost.size(), lost::toString);
    assertTrue(lost.get(0).contains("logical range is 1 to 1, expected 1 to 2"), lost::toString);
    assertEquals(1, phantom.size(), phantom::toString);
    assertTrue(phantom.get(0).contains("entry 2 is 77, expected term 3"), phantom::toString);
  }

  @Test
  void detectsRowsThatAreOlderThanTheirFlush() throws IOException {
    Outcome outcome = new StoreCrashes().kill(Failpoint.ROWS_FLUSHED, 2, folder);
    assertTrue(outcome.holds(), outcome::toString);
    RocksTables.discard(StoreScript.store(folder));

    var problems = new ArrayList<String>();
    StoreCrashes.judge(folder, problems);

    assertTrue(problems.toString().contains("are those of commit Optional[0]"), problems::toString);
  }

  @Test
  void detectsALostMessage() throws Exception {
    Outcome outcome = new ReplicaCrashes().kill(Failpoint.IDENTITY_WRITTEN, 1, folder);
    assertTrue(outcome.holds(), outcome::toString);
    // The check has sent two messages. This file claims that three were acknowledged.
    Files.writeString(folder.resolve("acked"), "...");

    var problems = new ArrayList<String>();
    int port = ReplicaScript.port(folder);
    ReplicaCrashes.judge(Part.SERVE, folder, port, problems);

    assertTrue(problems.toString().contains("3 were acknowledged"), problems::toString);
  }
}
