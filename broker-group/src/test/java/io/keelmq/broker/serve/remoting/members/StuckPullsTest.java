package io.keelmq.broker.serve.remoting.members;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.serve.remoting.members.FakeBrokers.Peer;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.MessageQueue;
import io.keelmq.remoting.RemotingJson;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A consumer has pulled at broker one, and comes to broker two. */
class StuckPullsTest {
  private final FakeBrokers cluster = new FakeBrokers();
  private final Peer before = peer(cluster.one, "go");
  private final Peer after = peer(cluster.two, "go");

  private static Peer peer(FakeBrokers.Broker broker, String clientId) {
    var peer = new Peer(broker, clientId, "127.0.0.1");
    peer.language = "GO";
    peer.version = 2;
    peer.filters.put("t", "*");
    return peer;
  }

  @BeforeEach
  void pullAtTheFirstBroker() {
    before.beat().pull("t", 0);
    cluster.pass(1);
  }

  private void killTheFirstBroker() {
    cluster.one.isDead = true;
    cluster.pass((int) ClientRoster.SILENT.toSeconds());
  }

  private void runTimers() {
    while (!cluster.timers.isEmpty()) {
      cluster.timers.remove().run();
    }
  }

  private void assertLeftAlone() {
    assertEquals(List.of(), after.connection.notices);
    assertEquals(List.of("go"), after.members());
  }

  @Test
  void emptiesTheListUntilTheClientHasDroppedItsQueues() {
    killTheFirstBroker();

    after.commit("t", 0);
    assertEquals(1, after.connection.notices.size());
    assertEquals(List.of(), after.members());
    after.beat();
    after.connection.notices.clear();
    runTimers();

    assertEquals(1, after.connection.notices.size());
    assertEquals(List.of("go"), after.members());
  }

  @Test
  void waitsForEachTopic() {
    killTheFirstBroker();

    after.commit("t", 0);
    after.commit("%RETRY%" + FakeBrokers.GROUP, 0);
    after.beat();

    assertEquals(List.of(), after.members());
  }

  /** Its own rebalance came before its commits, and the first list on the connection was empty. */
  @ParameterizedTest
  @ValueSource(strings = {"t", "u"})
  void aClientThatHasDroppedOneTopicCommitsNoOtherAndHasToDropThoseToo(String dropped) {
    killTheFirstBroker();
    after.filters.put("u", "*");

    after.commit(dropped, 0);
    after.beat();
    cluster.timers.remove().run();

    assertEquals(List.of(), after.members());
  }

  @Test
  void givesUpOnAClientThatDoesNotRebalance() {
    killTheFirstBroker();

    after.commit("t", 0);
    runTimers();

    assertEquals(StuckPulls.MAX_NOTICES + 1, after.connection.notices.size());
    assertEquals(List.of("go"), after.members());
  }

  @Test
  void anotherMemberThatHasTakenTheQueueDoesNotHideTheStuckPull() {
    killTheFirstBroker();
    peer(cluster.two, "other").beat().pull("t", 0);
    cluster.pass(1);

    after.commit("t", 0);

    assertEquals(List.of(), after.members());
  }

  @Test
  void leavesAPullAtALiveBrokerAlone() {
    after.commit("t", 0);

    assertLeftAlone();
  }

  @Test
  void leavesAPullOnThisConnectionAlone() {
    killTheFirstBroker();

    after.pull("t", 0);
    after.commit("t", 0);

    assertLeftAlone();
  }

  @Test
  void leavesOtherLanguagesAlone() {
    killTheFirstBroker();
    after.language = "CPP";

    after.commit("t", 0);

    assertLeftAlone();
  }

  /** A Java consumer commits one topic, and then reports on two. */
  private void commitAsJava(String type, int cached, int inOrderlyListener) {
    killTheFirstBroker();
    after.language = "JAVA";
    after.commit("t", 0);
    var queues = new RemotingJson();
    for (String topic : List.of("t", "%RETRY%" + FakeBrokers.GROUP)) {
      queues.put(
          new MessageQueue(topic, "keelmq", 0),
          new RemotingJson()
              .put("cachedMsgCount", cached)
              .put("transactionMsgCount", inOrderlyListener));
    }
    RemotingJson report =
        new RemotingJson()
            .put("properties", new RemotingJson().put("PROP_CONSUME_TYPE", type))
            .put("mqTable", queues);
    after.connection.calls.remove(0).complete(Answer.OK.withBody(report.bytes()));
  }

  @Test
  void makesAnIdleJavaConsumerDropAllItsTopics() {
    commitAsJava(Session.PUSH, 0, 0);
    after.beat();

    assertEquals(List.of("none"), after.members());
    runTimers();
    assertEquals(List.of("go"), after.members());
  }

  @ParameterizedTest
  @CsvSource({"CONSUME_PASSIVELY,1,0", "CONSUME_PASSIVELY,0,1", "CONSUME_ACTIVELY,0,0"})
  void leavesABusyOrPullingJavaConsumerAlone(String type, int cached, int inOrderlyListener) {
    commitAsJava(type, cached, inOrderlyListener);

    assertLeftAlone();
  }

  @Test
  void stopsWhenAJavaConsumerPullsByItself() {
    commitAsJava(Session.PUSH, 0, 0);

    after.pull("t", 1);

    assertEquals(List.of("go"), after.members());
  }

  @Test
  void repairsASuspendedJavaConsumerOnlyOnce() {
    commitAsJava(Session.PUSH, 0, 0);
    runTimers();
    after.connection.notices.clear();

    after.commit("t", 0);

    assertEquals(List.of(), after.connection.calls);
    assertLeftAlone();
  }

  @Test
  void waitsForTheNextCommitWhileThereIsNoLeader() {
    killTheFirstBroker();
    cluster.hasLeader = false;

    after.commit("t", 0);
    cluster.hasLeader = true;
    assertLeftAlone();
    after.commit("t", 0);

    assertEquals(List.of(), after.members());
  }
}
