package io.keelmq.client.cli.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.cli.CommandLineRun;
import io.keelmq.client.doctor.SoundCluster;
import io.keelmq.v1.UnreachablePeer.Port;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What {@code doctor} and {@code cluster status} say about cut links. The leader is n1. */
class NetworkFaultsTest {
  private static final Pattern HARMFUL = Pattern.compile("cluster init|restore|cluster remove");

  private final SoundCluster cluster = new SoundCluster();
  @RegisterExtension final CommandLineRun keelmq = new CommandLineRun();

  @Test
  void brokersThatAreCutOffFromTheNameServers() {
    cluster.absent("n1").absent("n2").absent("n3").members.clear();

    String doctor =
        doctor(
            "ns1:9876 answers, but no broker reports to this name server",
            "n2 runs as a voter of group g0 but reports to no name server");
    assertFalse(doctor.contains("critical"), doctor);
    status(
        4,
        "leader n1 ready",
        "n3: runs, but reports to no name server",
        "no broker of group g0 reports to the name servers",
        "running brokers n1, n2, n3");
  }

  @Test
  void brokersThatNeitherReportNorAnswer() {
    List.of("n1", "n2", "n3").forEach(node -> cluster.absent(node).silent.put(node, "timed out"));
    cluster.members.clear();

    doctor("g0 has no leader", "0 of 3 known replicas answer");
    status(4, "start the brokers, or repair the network to them");
  }

  @Test
  void aFollowerThatIsCutOffFromTheBrokers() {
    cluster
        .cannotReach("n2", "n1", Port.RAFT)
        .cannotReach("n2", "n1", Port.CLIENT)
        .cannotReach("n2", "n3", Port.RAFT);
    cluster.cannotReach("n1", "n2", Port.RAFT);
    cluster.statuses.get("n1").getPeersBuilder(0).setPeerId("n2:10911:1").setAlive(false);
    cluster.statuses.get("n2").clearLeaderNode().setReady(false).setReason("no leader is known");
    String[] links = {
      "n2 cannot reach n1 at n1:10911 (Raft port) and n1:8081 (client port)",
      "n2 cannot reach n3 at n3:10911 (Raft port)",
      "n1 cannot reach n2 at n2:10911 (Raft port)"
    };

    String doctor = doctor(links);
    assertFalse(doctor.contains("has no contact") || doctor.contains("start the stopped"), doctor);
    status(0, links);
  }

  @Test
  void aFollowerThatCannotForward() {
    cluster.cannotReach("n3", "n1", Port.CLIENT);

    doctor("n3 cannot reach n1 at n1:8081 (client port)", "n1 runs: check the network");
    status(0, "n3 cannot reach n1 at n1:8081 (client port)");
  }

  @Test
  void aLeaderThatOnlyThisMachineCannotReach() {
    cluster.silent.put("n1", "timed out");
    cluster.members.clear();
    String cause = "n1 leads n2, n3, but cannot be reached from here at n1:8081";

    doctor(cause, "1 action needed");
    status(0, cause, "unreachable n1 no-answer");
  }

  @Test
  void aVoterThatIsCutOffFromAll() {
    cluster.absent("n3").silent.put("n3", "timed out");
    cluster.members.get("n3").setAlive(false);

    doctor(
        "n3 is a voter of group g0 but reports to no name server; if one more fails",
        "1 action needed");
    status(0, "unreachable n3 no-answer - -", "n3: reports to no name server");
    keelmq.run("cluster", "status", "-o", "json");
    assertTrue(
        keelmq.out().contains("\"absent_voters\":[{\"node\":\"n3\",\"role\":\"unreachable\""),
        keelmq::out);
    assertFalse(keelmq.out().split("\"members\"", -1)[0].contains("n3"), keelmq::out);
  }

  @Test
  void aVoterThatOnlyTheLeaderKnowsHasARow() {
    cluster.gone("n3");

    status(0, "unreachable n3 no-report");
  }

  private String doctor(String... parts) {
    return said(1, parts, "doctor", "--pause", "0");
  }

  private void status(int exitCode, String... parts) {
    said(exitCode, parts, "cluster", "status");
  }

  private String said(int exitCode, String[] parts, String... words) {
    keelmq.topology.planted = Optional.of(cluster.observation().status());
    int actual = keelmq.run(words);
    String text = (keelmq.out() + keelmq.errLines()).replaceAll("\\s+", " ");
    assertEquals(exitCode, actual, text);
    for (String part : parts) {
      assertTrue(text.contains(part), () -> part + " is not in " + text);
    }
    assertFalse(HARMFUL.matcher(text).find(), text);
    return text;
  }
}
