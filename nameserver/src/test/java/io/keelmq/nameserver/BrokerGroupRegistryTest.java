package io.keelmq.nameserver;

import static io.keelmq.nameserver.Reports.follower;
import static io.keelmq.nameserver.Reports.leader;
import static io.keelmq.nameserver.Reports.topic;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.Code;
import io.keelmq.v1.ReplicaReport;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.Voter;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BrokerGroupRegistryTest {

  private final BrokerGroupRegistry registry =
      new BrokerGroupRegistry(GroupScript.EXPIRY_MILLIS, 0);

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          the leader reports itself               | n1 LEADER 5 n1; n2 FOLLOWER 5 n1                        | 5 n1: n1 LEADER, n2 FOLLOWER
          no leader yet                           | n1 FOLLOWER 0 -; n2 CANDIDATE 1 -                       | 1 -: n1 FOLLOWER, n2 CANDIDATE
          a candidate with a higher term          | n1 LEADER 5 n1; n2 CANDIDATE 6 -                        | 6 -: n1 FOLLOWER, n2 CANDIDATE
          the leader of a new term                | n1 LEADER 5 n1; n2 CANDIDATE 6 -; n2 LEADER 6 n2        | 6 n2: n1 FOLLOWER, n2 LEADER
          late report of an old leader            | n2 LEADER 6 n2; n1 LEADER 5 n1                          | 6 n2: n1 FOLLOWER, n2 LEADER
          late report of a follower               | n1 FOLLOWER 6 n2; n3 FOLLOWER 5 n1                      | 6 n2: n1 FOLLOWER, n3 FOLLOWER
          only followers report                   | n2 FOLLOWER 5 n1; n3 FOLLOWER 5 n1                      | 5 n1: n2 FOLLOWER, n3 FOLLOWER
          a follower reports the new leader first | n1 CANDIDATE 5 -; n2 FOLLOWER 5 n1                      | 5 n1: n1 LEADER, n2 FOLLOWER
          and the new leader reported an old term | n1 FOLLOWER 4 n3; n2 FOLLOWER 5 n1                      | 5 n1: n1 LEADER, n2 FOLLOWER
          a leader steps down                     | n1 LEADER 5 n1; n2 FOLLOWER 5 n1; n1 FOLLOWER 5 -       | 5 -: n1 FOLLOWER, n2 FOLLOWER
          a follower contradicts the leader       | n1 LEADER 5 n1; n2 FOLLOWER 5 n3                        | 5 n1: n1 LEADER, n2 FOLLOWER
          a leader restarts                       | n1 LEADER 5 n1; n2 FOLLOWER 5 n1; n1 restarts; n1 FOLLOWER 5 - | 5 -: n1 FOLLOWER, n2 FOLLOWER
          a leader restarts without data          | n1 LEADER 5 n1; n2 FOLLOWER 5 n1; n1 restarts; n1 UNINITIALIZED 0 - | 5 -: n1 UNINITIALIZED, n2 FOLLOWER
          two replicas claim the same term        | n2 LEADER 5 n2; n1 LEADER 5 n1                          | 5 n2: n1 FOLLOWER, n2 LEADER
          uninitialized replicas do not count     | n1 UNINITIALIZED 9 -; n2 UNINITIALIZED 0 -              | 0 -: n1 UNINITIALIZED, n2 UNINITIALIZED
          a leader's stream ends                  | n1 LEADER 5 n1; n2 FOLLOWER 5 n1; n1 ends               | 5 -: n2 FOLLOWER
          followers still report the dead leader  | n1 LEADER 5 n1; n2 FOLLOWER 5 n1; n1 ends; n2 FOLLOWER 5 n1; wait 1000 n2 | 5 -: n2 FOLLOWER
          followers report it for a long time     | n1 LEADER 5 n1; n2 FOLLOWER 5 n1; n1 ends; wait 5000 n2 | 5 n1: n1 LEADER, n2 FOLLOWER
          and then report no leader               | n1 LEADER 5 n1; n2 FOLLOWER 5 n1; n1 ends; wait 5000 n2; n2 FOLLOWER 5 - | 5 -: n2 FOLLOWER
          a leader reports on a new stream        | n1 LEADER 5 n1; n2 FOLLOWER 5 n1; n1 ends; n1 LEADER 5 n1 | 5 n1: n1 LEADER, n2 FOLLOWER
          a silent follower is removed            | n1 LEADER 5 n1; n2 FOLLOWER 5 n1; wait 4000 n1          | 5 n1: n1 LEADER
          but not before the timeout              | n1 LEADER 5 n1; n2 FOLLOWER 5 n1; wait 3750 n1          | 5 n1: n1 LEADER, n2 FOLLOWER
          a silent leader with followers stays    | n1 LEADER 5 n1; n2 FOLLOWER 5 n1; wait 6000 n2          | 5 n1: n1 LEADER, n2 FOLLOWER
          a silent leader without followers       | n1 LEADER 5 n1; n2 FOLLOWER 5 n1; wait 2000 n2; n2 FOLLOWER 5 -; wait 2000 n2 | 5 -: n2 FOLLOWER
          a silent leader is replaced             | n1 LEADER 5 n1; n2 FOLLOWER 5 n1; wait 2000; n2 LEADER 6 n2; wait 2000 n2 | 6 n2: n2 LEADER
          all are silent: the term is kept        | n1 LEADER 5 n1; n2 FOLLOWER 5 n1; wait 5000             | 5 -:
          and a lower term is refused             | n1 LEADER 6 n1; n1 ends; wait 20000; n3 LEADER 5 n3     | 6 -: n3 FOLLOWER
          later the group is removed              | n1 LEADER 5 n1; n1 ends; wait 600000                    | gone
          uninitialized groups are removed early  | n1 UNINITIALIZED 0 -; n1 ends; wait 8250                | gone
          a pause of the name server is ignored   | n1 LEADER 5 n1; n2 FOLLOWER 5 n1; pause 9000            | 5 n1: n1 LEADER, n2 FOLLOWER
          silence after such a pause counts       | n1 LEADER 5 n1; n2 FOLLOWER 5 n1; pause 9000; wait 4000 n1 | 5 n1: n1 LEADER
          an old leader returns after an election | n1 LEADER 5 n1; n2 LEADER 6 n2; wait 9000 n2; n1 LEADER 5 n1 | 6 n2: n1 FOLLOWER, n2 LEADER
          learners are listed                     | n1 LEADER 5 n1; n4 LEARNER 5 n1                         | 5 n1: n1 LEADER, n4 LEARNER
          """)
  void decidesWhoLeads(String name, String story, String expected) {
    assertEquals(expected, new GroupScript().play(story).seen());
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a silent voter is left out for SDKs | wait 4000 n1 n2                             | [n3]         | [n3]
          also a minute later                 | wait 60000 n1 n2                            | [n3]         | [n3]
          and for as long after its return    | wait 9000 n1 n2; n3 FOLLOWER 5 n1; wait 8000 n1 n2 n3 | [] | [n3]
          but no longer                       | wait 9000 n1 n2; n3 FOLLOWER 5 n1; wait 9000 n1 n2 n3 | [] | []
          nor when another one falls silent   | wait 9000 n1 n2; n3 FOLLOWER 5 n1; wait 4000 n1 n3    | [n2] | [n2]
          a stopped voter stays               | n3 ends; wait 59000 n1 n2                   | [n3]         | []
          for a minute                        | n3 ends; wait 60000 n1 n2                   | [n3]         | [n3]
          a majority is never left out        | wait 9000 n1                                | [n2, n3]     | []
          the addresses outlive all reports   | wait 60000                                  | [n1, n2, n3] | []
          the first voter lost in an outage stays | wait 1000 n1 n2; wait 3000              | [n3]         | []
          unless the others report again      | wait 1000 n1 n2; wait 2750; wait 1000 n1 n2  | [n3]         | [n3]
          a late report brings no voter back  | wait 9000 n1 n2; wait 3000 n1               | [n3]         | [n3]
          voters have time to reconnect       | wait 60000; wait 4000 n1 n2                 | [n3]         | []
          also across a pause                 | wait 60000; wait 1000 n1 n2; pause 9000     | [n3]         | []
          the last one back is not kept out   | wait 60000; wait 1000 n1 n2; wait 1000 n1 n2 n3 | []       | []
          one that stays away is left out     | wait 60000; wait 5000 n1 n2                 | [n3]         | [n3]
          """)
  void namesAbsentAndSilentVoters(String name, String story, String absent, String silent) {
    var script =
        GroupScript.withVoters("n1", "n2", "n3")
            .play("n1 LEADER 5 n1; n2 FOLLOWER 5 n1; n3 FOLLOWER 5 n1; " + story);

    BrokerGroupRoute route = script.registry.routes().get(0);

    assertEquals(
        absent, route.getAbsentVotersList().stream().map(Voter::getNode).toList().toString());
    assertEquals(silent, route.getSilentNodesList().toString());
  }

  @Test
  void offersClientsARebuiltVoterButNoOtherLearner() {
    var script =
        GroupScript.withVoters("n1", "n2", "n3")
            .play("n1 LEADER 5 n1; n3 LEARNER 5 n1; n4 LEARNER 5 n1");

    assertEquals("5 n1: n1 LEADER, n3 LEARNER", script.seen());
    assertEquals("n4", script.registry.routes().get(0).getLearners(0).getNode());
    assertEquals(2, script.registry.group("g0").orElseThrow().callees().count());
  }

  @Test
  void supersededLeaderIsNotReady() {
    var script = new GroupScript().play("n1 LEADER 5 n1; n2 LEADER 6 n2");

    BrokerGroupRoute route = script.registry.routes().get(0);

    assertFalse(route.getReplicas(0).getReady());
    assertTrue(route.getReplicas(1).getReady());
  }

  /**
   * Goal: clients find the leader although two name servers know different parts of a group.
   * Method: one name server hears only the isolated leader, the other one hears the rest. A client
   * uses the route with the higher term.
   */
  @Test
  void clientsPreferTheNameServerWithTheHigherTerm() {
    var one = new GroupScript().play("n1 LEADER 5 n1; wait 3000 n1");
    var other = new GroupScript().play("n2 LEADER 6 n2; n3 FOLLOWER 6 n2; wait 3000 n2 n3");

    BrokerGroupRoute merged =
        Stream.of(one, other)
            .map(script -> script.registry.routes().get(0))
            .max(Comparator.comparingLong(BrokerGroupRoute::getTerm))
            .orElseThrow();

    assertEquals("5 n1: n1 LEADER", one.seen());
    assertEquals("n2", merged.getLeaderNode());
    assertEquals("6 n2: n1 FOLLOWER, n3 FOLLOWER", one.play("n3 FOLLOWER 6 n2").seen());
  }

  @Test
  void ignoresReportsOfAnOlderProcess() {
    accept(1, follower("n1", 5, "n2").setBootId(7));

    var outcome = registry.report(2, leader("n1", 9).setBootId(6).build(), 0);

    assertEquals("older_boot", assertInstanceOf(ReportOutcome.Ignored.class, outcome).reason());
    assertEquals(5, registry.routes().get(0).getTerm());
  }

  @Test
  void namesBrokersThatShareANodeNameWhileTheyReport() {
    accept(1, follower("n1", 5, "n2").setBootId(7).setClientAddress("a:1"));
    registry.report(2, follower("n1", 5, "n2").setBootId(6).setClientAddress("a:1").build(), 0);
    assertEquals(0, registry.routes().get(0).getDuplicateNodesCount());

    registry.report(3, follower("n1", 5, "n2").setBootId(5).setClientAddress("b:1").build(), 0);

    assertEquals(
        List.of("a:1", "b:1"),
        registry.routes().get(0).getDuplicateNodes(0).getClientAddressesList());
    registry.streamEnded(3, 0);
    assertEquals(0, registry.routes().get(0).getDuplicateNodesCount());
  }

  @Test
  void ignoresAReplacedStream() {
    accept(1, leader("n1", 5));
    accept(2, leader("n1", 5));

    var outcome = registry.report(1, follower("n1", 5, "").build(), 0);

    assertEquals("older_stream", assertInstanceOf(ReportOutcome.Ignored.class, outcome).reason());
    assertFalse(registry.streamEnded(1, 0));
    assertEquals("n1", registry.routes().get(0).getLeaderNode());
    assertTrue(registry.streamEnded(2, 0));
  }

  @Test
  void refusesAnotherClusterWhileTheGroupReports() {
    accept(1, leader("n1", 5));
    ReplicaReport stranger = leader("n9", 50).setClusterId("c2").build();

    assertRejected(Code.IDENTITY_MISMATCH, registry.report(2, stranger, 0), "g0", "c1", "c2");
    assertEquals(5, registry.routes().get(0).getTerm());

    registry.streamEnded(1, 0);
    assertInstanceOf(ReportOutcome.Accepted.class, registry.report(3, stranger, 0));
    assertEquals("c2", registry.routes().get(0).getClusterId());
    assertEquals(50, registry.routes().get(0).getTerm());
  }

  @Test
  void anotherClusterStartsWithoutTermAndTopics() {
    accept(1, leader("n1", 5).setTopicsVersion(9).setHasTopics(true).addTopics(topic("a")));
    registry.streamEnded(1, 0);

    accept(2, leader("n1", 2).setClusterId("c2"));

    BrokerGroupRoute route = registry.routes().get(0);
    assertEquals(2, route.getTerm());
    assertEquals("n1", route.getLeaderNode());
    assertEquals(0, route.getTopicsCount());
  }

  @Test
  void requestsMissingTopics() {
    assertTrue(accept(1, leader("n1", 5).setTopicsVersion(9)).wantTopics());

    var reported = leader("n1", 5).setTopicsVersion(9).setHasTopics(true);
    assertFalse(accept(1, reported.addTopics(topic("b")).addTopics(topic("a"))).wantTopics());

    BrokerGroupRoute route = registry.routes().get(0);
    assertEquals(9, route.getTopicsVersion());
    assertEquals(List.of(topic("a"), topic("b")), route.getTopicsList());
    assertFalse(accept(2, follower("n2", 5, "n1").setTopicsVersion(8)).wantTopics());
    assertTrue(accept(2, follower("n2", 5, "n1").setTopicsVersion(10)).wantTopics());
  }

  @Test
  void keepsNewerTopics() {
    accept(1, leader("n1", 5).setTopicsVersion(9).setHasTopics(true).addTopics(topic("new")));

    accept(2, follower("n2", 5, "n1").setTopicsVersion(8).setHasTopics(true));

    assertEquals(List.of(topic("new")), registry.routes().get(0).getTopicsList());
  }

  @Test
  void listsTheTopicsOfAGroupWithoutALeader() {
    accept(1, leader("n1", 5).setTopicsVersion(9).setHasTopics(true).addTopics(topic("%DLQ%g")));

    registry.streamEnded(1, 0);

    assertEquals("", registry.routes().get(0).getLeaderNode());
    assertEquals(List.of(topic("%DLQ%g")), registry.watched().get(0).topics().stream().toList());
  }

  @Test
  void keepsOldTopicsIfThereAreTooManyNewOnes() {
    accept(1, leader("n1", 5).setTopicsVersion(9).setHasTopics(true).addTopics(topic("old")));
    var many = leader("n1", 5).setTopicsVersion(10).setHasTopics(true);
    for (int i = 0; i <= TopicRoutes.MAX_BYTES / topic("t").getSerializedSize(); i++) {
      many.addTopics(topic("t" + i));
    }

    ReportOutcome.Accepted outcome = accept(1, many);

    assertFalse(outcome.topicsFit());
    assertFalse(outcome.wantTopics());
    assertEquals(List.of(topic("old")), registry.routes().get(0).getTopicsList());
    assertFalse(accept(1, leader("n1", 5).setTopicsVersion(10)).wantTopics());
  }

  @Test
  void aNewAppliedIndexAloneIsNotAChange() {
    assertTrue(accept(1, leader("n1", 5).setAppliedIndex(1)).changed());

    assertFalse(accept(1, leader("n1", 5).setAppliedIndex(2)).changed());

    assertEquals(2, registry.routes().get(0).getReplicas(0).getAppliedIndex());
    assertTrue(accept(1, leader("n1", 5).setAppliedIndex(2).setReady(false)).changed());
  }

  @Test
  void limitsTheReplicasOfAGroup() {
    for (int i = 0; i < RegisteredBrokerGroup.MAX_REPLICAS; i++) {
      accept(i, follower("n" + i, 5, "n0"));
    }
    ReplicaReport more = follower("more", 5, "n0").build();

    assertRejected(Code.TOO_MANY_REQUESTS, registry.report(99, more, 0), "g0", "more");

    registry.streamEnded(3, 0);
    assertInstanceOf(ReportOutcome.Accepted.class, registry.report(99, more, 0));
  }

  @Test
  void limitsGroupsAndForgetsTheOneThatEndedFirst() {
    for (int i = 0; i < BrokerGroupRegistry.MAX_GROUPS; i++) {
      accept(i, leader("n1", 5).setBrokerGroup("g" + i));
    }
    ReplicaReport more = leader("n1", 5).setBrokerGroup("more").build();

    assertRejected(Code.TOO_MANY_REQUESTS, registry.report(99, more, 0), "more");

    registry.streamEnded(8, 10);
    registry.streamEnded(7, 5);
    assertInstanceOf(ReportOutcome.Accepted.class, registry.report(99, more, 20));
    var names = registry.routes().stream().map(BrokerGroupRoute::getBrokerGroup).toList();
    assertTrue(names.contains("g8") && !names.contains("g7"), names::toString);
  }

  @Test
  void refusesReportsOfTwoReplicasOnOneStream() {
    accept(1, leader("n1", 5));

    assertRejected(
        Code.INVALID_ARGUMENT, registry.report(1, leader("n2", 6).build(), 0), "n1", "n2");
  }

  /** Goal: no client is sent to groups of a cluster that was built again with fewer groups. */
  @Test
  void newClusterRemovesWhatIsLeftOfTheOldOne() {
    accept(1, leader("n1", 5));
    accept(2, leader("n1", 5).setBrokerGroup("g1"));
    accept(3, leader("n1", 5).setBrokerGroup("other").setClusterId("c9"));
    registry.streamEnded(1, 0);
    registry.streamEnded(2, 0);
    registry.streamEnded(3, 0);

    accept(4, leader("n1", 1).setClusterId("c2"));

    assertEquals(
        List.of("g0", "other"),
        registry.routes().stream().map(BrokerGroupRoute::getBrokerGroup).toList());
  }

  private ReportOutcome.Accepted accept(long stream, ReplicaReport.Builder report) {
    return assertInstanceOf(
        ReportOutcome.Accepted.class, registry.report(stream, report.build(), 0));
  }

  private static void assertRejected(Code code, ReportOutcome outcome, String... words) {
    var rejected = assertInstanceOf(ReportOutcome.Rejected.class, outcome);
    assertEquals(code, rejected.code(), rejected.message());
    for (String word : words) {
      assertTrue(rejected.message().contains(word), rejected.message());
    }
  }

  @Test
  void forgetsARemovedGroupAndIgnoresItsLaterReports() {
    var groups = new BrokerGroupRegistry(4_000, 0);
    ReplicaReport second = Reports.report("g1", "n1", ReplicaRole.LEADER, 1, "n1").build();
    groups.report(1, second, 0);

    groups.report(2, second.toBuilder().setBrokerGroup("g0").addRemovedGroups("g1").build(), 0);

    assertInstanceOf(ReportOutcome.Ignored.class, groups.report(1, second, 0));
    assertEquals(1, groups.routes().size());
    assertEquals(List.of("g1"), groups.routes().get(0).getRemovedGroupsList());
  }
}
