package io.keelmq.client.cli.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.ClientValues;
import io.keelmq.client.cli.CommandLineRun;
import io.keelmq.client.doctor.Finding;
import io.keelmq.v1.ReplicaRole;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Over a fake cluster of which n2 does not answer. */
class DoctorCommandTest {
  @RegisterExtension final CommandLineRun keelmq = new CommandLineRun();

  @Test
  void abridgesFindingsThatManyGroupsShare() {
    var silent = new Finding(Finding.Severity.WARNING, Finding.Kind.REPLICA_SILENT, "n2", "a", "b");
    var findings = new ArrayList<>(Collections.nCopies(30, silent));
    findings.add(new Finding(Finding.Severity.WARNING, Finding.Kind.LOW_DISK, "n1", "is low", "b"));

    List<String> lines = DoctorCommand.lines(findings, true);

    assertEquals("    and 27 more of this kind, about n2; -o json shows all", lines.get(6));
    assertEquals("warning  n1 is low", lines.get(7));
    assertEquals(62, DoctorCommand.lines(findings, false).size());
  }

  @Test
  void reportsWhatToDoAndEndsWithOne() {
    int exitCode = keelmq.run("doctor", "--pause", "0");

    assertEquals(1, exitCode, () -> keelmq.errLines().toString());
    assertTrue(keelmq.out().contains("warning  n2 does not answer: connection refused"));
    assertTrue(keelmq.out().contains("    to do: check that it runs and read its log"));
    assertTrue(
        keelmq.out().endsWith("checked 1 name servers and 2 replicas: 1 action needed\n"),
        keelmq::out);
  }

  @Test
  void notifiesProgramsInOneObject() {
    int exitCode = keelmq.run("doctor", "--pause", "0", "-o", "json");

    assertEquals(1, exitCode);
    assertEquals(1, keelmq.outLines().size());
    assertTrue(
        keelmq
            .out()
            .startsWith(
                "{\"sound\":false,\"name_servers\":1,\"replicas\":2,\"looks\":3,\"findings\":[{\"severity\":\"warning\",\"kind\":\"REPLICA_SILENT\",\"subject\":\"n2\""),
        keelmq::out);
  }

  @Test
  void endsWithZeroWhenNothingHasToBeDone() {
    keelmq.topology.secondAnswers = true;

    int exitCode = keelmq.run("doctor", "--pause", "0");

    assertEquals(0, exitCode, keelmq::out);
    assertTrue(keelmq.out().endsWith("healthy\n"), keelmq::out);
  }

  @Test
  void endsWithTwoWhenItCouldNotCheck() {
    keelmq.topology.failure = Optional.of(ClientValues.unavailable("no name server answered"));

    int exitCode = keelmq.run("doctor", "-o", "json");

    assertEquals(2, exitCode);
    assertTrue(keelmq.errLines().get(0).contains("the check failed: no name server answered"));
    assertTrue(keelmq.errLines().get(1).contains("\"code\":\"NO_LEADER\""));
  }

  @Test
  void needsALeader() {
    keelmq.topology.role = ReplicaRole.FOLLOWER;

    int exitCode = keelmq.run("doctor", "--pause", "0", "-o", "json");

    assertEquals(1, exitCode);
    assertTrue(keelmq.out().contains("\"kind\":\"NO_LEADER\""), keelmq::out);
  }
}
