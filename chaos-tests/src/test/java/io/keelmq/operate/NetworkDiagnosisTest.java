package io.keelmq.operate;

import static io.keelmq.operate.Operator.assertHas;
import static io.keelmq.operate.Operator.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.keelmq.client.cli.CommandRun;
import io.keelmq.embedded.Cut;
import io.keelmq.embedded.Cut.Link;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.Node;
import io.keelmq.local.OpsProbe;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Goal: {@code doctor} and {@code cluster status} name the cause of a network fault. Method: cut
 * links of one cluster, and repeat the commands until they do. No output on the way may give advice
 * that harms a cluster whose data is intact.
 */
@Tag("cluster")
class NetworkDiagnosisTest {
  private static final Pattern HARMFUL = Pattern.compile("cluster init|restore|cluster remove");

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  private static TestCluster cluster;

  @BeforeAll
  static void start() {
    // The tests depend on who leads, so a short stall must not cause an election.
    cluster = CLUSTERS.create(Map.of("raft.election.timeout", "3s")).start();
    eventually(() -> keelmq(0, "topic", "create", "orders"));
  }

  @AfterEach
  void heal() {
    cluster.network().heal();
    eventually(() ->
        assertFalse(status(0).matches(".*(not-ready|unreachable|cannot reach|no name server).*")));
  }

  @Test
  void brokersThatAreCutOffFromTheNameServersStillServeNewClients() {
    cluster.nameServers().forEach(server -> cluster.network().cut(Cut.around(server)));

    eventually(() ->
        assertHas(status(4), "no broker of group g0 reports to the name servers", "n1, n2, n3"));
    eventually(
        () -> assertHas(doctor(), "no broker reports to this name server", "n1 runs as a voter"));
    keelmq(0, "send", "--topic", "orders", "--timeout", "60s", "hello");
  }

  @Test
  void aFollowerThatIsCutOffFromTheBrokers() {
    Node apart = follower();

    cluster.network().cut(Cut.around(apart).only(Link.RAFT, Link.FORWARDING));

    eventually(
        () -> assertHas(status(0), apart.id() + " not-ready", cannotReach(apart), "(Raft port)"));
    eventually(() -> assertHas(doctor(), cannotReach(apart)));
  }

  @Test
  void aFollowerThatReachesOnlyTheFirstNameServerStillReports() {
    Node last = cluster.nameServers().get(cluster.nameServers().size() - 1);

    cluster.network().cut(Cut.between(follower(), last));

    eventually(() -> assertEquals(2, OpsProbe.metric(last, "keelmq_nameserver_replicas")));
    eventually(() -> {
      String status = status(0);
      assertFalse(status.contains("no name server"), status);
    });
  }

  @Test
  void aFollowerThatCannotForward() {
    Node apart = follower();

    cluster.network().cut(Cut.around(apart).only(Link.FORWARDING));

    eventually(() -> assertHas(status(0), cannotReach(apart), "(client port)"));
    eventually(() -> assertHas(doctor(), cannotReach(apart), "(client port)"));
  }

  @Test
  void aLeaderThatClientsCannotReach() {
    eventually(() -> {
      // An election on a slow machine would leave the cut at a follower.
      cluster.network().heal();
      Node leader = cluster.leader();

      cluster.network().cut(Cut.clientsTo(leader).andBack());

      String doctor = doctor();
      assertHas(doctor, leader.id() + " leads", "but cannot be reached from here");
      assertFalse(doctor.contains("has no leader"), doctor);
    });
  }

  @Test
  void aLeaderThatIsCutOffFromAllKeepsItsRow() {
    Node apart = cluster.leader();

    cluster.network().cut(Cut.around(apart), Cut.clientsTo(apart).andBack());

    eventually(() ->
        assertHas(
            status(0),
            "unreachable " + apart.id() + " no-answer",
            apart.id() + ": reports to no name server"));
  }

  private static Node follower() {
    Node leader = cluster.leader();
    return cluster.brokers().stream()
        .filter(node -> !node.equals(leader))
        .findFirst()
        .orElseThrow();
  }

  private static String cannotReach(Node from) {
    return from.id() + " cannot reach n";
  }

  private static String doctor() {
    return keelmq(1, "doctor", "--pause", "0");
  }

  private static String status(int exitCode) {
    return keelmq(exitCode, "cluster", "status");
  }

  private static String keelmq(int exitCode, String... words) {
    CommandRun run = CommandRun.at(cluster.endpoints(), words);
    String text = (String.join(" ", run.output()) + " " + run.errors()).replaceAll("\\s+", " ");
    if (HARMFUL.matcher(text).find()) {
      // Not an assertion, which the caller would repeat.
      throw new IllegalStateException("harmful advice: " + text);
    }
    assertEquals(exitCode, run.exitCode(), text);
    return text;
  }
}
