package io.keelmq.chaos.run;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.chaos.faults.Fault;
import io.keelmq.local.ClusterFailure;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class ChaosOptionsTest {

  private static ChaosOptions parse(String line) {
    var options = CommandLine.populateCommand(new ChaosOptions(), line.split(" ", -1));
    options.check();
    return options;
  }

  @Test
  void keepsTheOrderOfFaultsAndDropsRepeats() {
    assertEquals(
        List.of(Fault.KILL, Fault.CUT_LEADER, Fault.DAMAGE),
        parse("--faults kill,cut-leader,kill,damage").faults());
  }

  @Test
  void mixedHasNoDrillAndMovesQueuesOnlyBetweenGroups() {
    List<Fault> two = parse("--groups 2").faults();

    assertTrue(
        two.containsAll(List.of(Fault.BRIDGED, Fault.KILL, Fault.FREEZE, Fault.POWER, Fault.MOVE)));
    assertFalse(two.stream().anyMatch(Fault::isDrill));
    assertFalse(two.contains(Fault.ROLLING_RESTART));
    assertFalse(parse("--groups 1").faults().contains(Fault.MOVE));
  }

  @Test
  void selectsClients() {
    assertEquals(List.of("java", "go", "python", "node", "keel"), parse("--seed 1").clients());
    assertEquals(List.of("go", "keel"), parse("--clients keel,go").clients());
    assertEquals(List.of("remoting-4.5"), parse("--clients remoting-4.5").clients());
    assertEquals(List.of(), parse("--faults kill --clients none").clients());
  }

  @Test
  void aRollingUpdateUsesHostNames() {
    assertTrue(parse("--faults rolling-update").hostNames());
    assertFalse(parse("--faults kill").hostNames());
  }

  @Test
  void minutesReplaceOnlyTheDefaultNumberOfRounds() {
    assertTrue(parse("--seed 1").continues(3).test(2));
    assertFalse(parse("--seed 1").continues(3).test(3));
    assertTrue(parse("--minutes 60").continues(3).test(3));
    assertFalse(parse("--minutes 60 --rounds 2").continues(3).test(2));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --faults flood               | --faults flood: expected mixed or one of
          --faults move                | needs --groups 2
          --clients rust               | --clients rust
          --clients none,java          | --clients none,java
          --clients none               | need clients
          --no-restarts                | needs --all-consumers
          --keepalived --no-stable-address | --keepalived: expected neither
          --haproxy                    | --haproxy: expected only the faults
          --minutes 0                  | --minutes
          --minutes NaN                | --minutes
          --rounds 0                   | --rounds
          --seconds -1                 | --seconds
          --groups 17                  | --groups
          --settle -1                  | --settle
          --request-seconds 0          | --request-seconds
          """)
  void refusesWrongOptions(String line, String message) {
    var failure = assertThrows(ClusterFailure.class, () -> parse(line));

    assertEquals(ClusterFailure.Kind.USAGE, failure.kind());
    assertTrue(failure.getMessage().contains(message), failure.getMessage());
  }
}
