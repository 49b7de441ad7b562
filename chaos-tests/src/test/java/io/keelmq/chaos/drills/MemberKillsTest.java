package io.keelmq.chaos.drills;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.chaos.faults.MemberChange;
import io.keelmq.chaos.run.ChaosPlan;
import io.keelmq.chaos.run.ChaosResult;
import io.keelmq.chaos.run.ChaosRun;
import io.keelmq.local.Seed;
import io.keelmq.testing.Seeds;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Goal: a group of five loses nothing when two replicas die at once, or when its leader dies during
 * the replacement of a replica. Method: one round of {@link MemberKills}. {@code scripts/chaos}
 * runs more.
 */
class MemberKillsTest {

  @Test
  @Tag("chaos")
  @Tag("long")
  void aGroupOfFiveSurvivesTwoDeathsAndAReplacement() {
    var seed = new Seed(Seeds.one(1));
    Path dir =
        Path.of(
                System.getProperty("chaos.dir", "target/chaos"),
                "member-kills-" + Long.toString(System.currentTimeMillis(), 36))
            .toAbsolutePath();
    var plan = new ChaosPlan("member-kills", seed, MemberKills.workload(), 300, 2);

    ChaosResult result =
        new ChaosRun(MemberKills.cluster(dir, seed).withBrokers(5), plan)
            .run(faults -> {
              MemberKills.killTwo(faults);

              var outcome =
                  new MemberRound(faults).run(MemberChange.Kind.REPLACE, MemberRound.Victim.LEADER);
              assertEquals("", outcome.flaw());
            });

    System.out.println(result.text());
    assertTrue(result.holds(), result::text);
    assertEquals(5, result.counts().replicas());
  }

  @Test
  void knowsWhichMembersMayRemainAfterAnInterruptedChange() {
    Set<String> before = Set.of("a", "b", "c");
    Set<String> after = Set.of("a", "b", "d");

    assertTrue(MemberRound.mayBeLeftBehind(before, after, before));
    assertTrue(MemberRound.mayBeLeftBehind(before, after, after));
    assertTrue(MemberRound.mayBeLeftBehind(before, after, Set.of("a", "b", "c", "d")));
    assertFalse(MemberRound.mayBeLeftBehind(before, after, Set.of("a", "b")));
    assertFalse(MemberRound.mayBeLeftBehind(before, after, Set.of("a", "c", "d")));
    assertFalse(MemberRound.mayBeLeftBehind(before, after, Set.of("a", "b", "c", "x")));
  }
}
