package io.keelmq.broker.replica;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.core.State;
import com.alipay.sofa.jraft.entity.PeerId;
import io.keelmq.broker.replica.datadir.VoteFile;
import io.keelmq.broker.state.store.RocksTables;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a replica that has cut an acknowledged entry helps to elect no leader without it. Method:
 * only n1 and n3 store a message. Then n3 gets the files of an unclean stop, with one flipped bit.
 */
@Tag("cluster")
class LostTailTest {

  private static final String BODY = "stored on two disks";
  private static final List<String> NODES = List.of("n1", "n2", "n3");

  @TempDir Path folder;
  private ReplicaCluster cluster;
  private byte[] boundsOfNewLog;

  @AfterEach
  void close() {
    cluster.close();
    assertEquals(Map.of(), cluster.fatal);
  }

  @Test
  void waitsForTheIntactCopyAlsoAfterAnotherRestart() throws Exception {
    damageOneOfTwoCopies();
    cluster.open("n3");
    cluster.close("n3");
    openWithoutTheIntactCopy();

    assertFalse(winsElection("n2"));
    assertFalse(winsElection("n3"));
    assertTrue(cluster.replica("n3").status().toString().contains(mark("n3").toString()));
    cluster.open("n1");

    assertAllHaveTheMessage();
  }

  @Test
  void recoversByItselfWhenEveryTailIsInDoubt() throws Exception {
    damageOneOfTwoCopies();
    tear("n1");
    tear("n2");

    openWithoutTheIntactCopy();
    cluster.open("n1");

    assertAllHaveTheMessage();
  }

  @Test
  void votesWhenAnOperatorDeletesTheMark() throws Exception {
    damageOneOfTwoCopies();
    openWithoutTheIntactCopy();

    Files.delete(mark("n3"));

    cluster.send("the group works");
    assertFalse(hasMessage("n2"));
  }

  @Test
  void catchesUpWithARunningLeaderWithoutAnElection() throws Exception {
    begin(new ReplicaCluster(folder, 3, ReplicaCluster.PATIENT));
    String follower = cluster.leaderNode().equals("n3") ? "n2" : "n3";
    cluster.send(BODY);
    cluster.commonState();
    long term = term(follower);
    cluster.close(follower);
    flipBit(follower);

    cluster.open(follower);

    assertAllHaveTheMessage();
    assertEquals(term, term(follower));
  }

  @Test
  void aSingleVoterHasNobodyToWaitFor() throws Exception {
    begin(new ReplicaCluster(folder, 1));
    cluster.close();
    tear("n1");

    cluster.open("n1");
    cluster.send(BODY);

    assertTrue(hasMessage("n1"));
    cluster.until(() -> Files.notExists(mark("n1")));
  }

  private void begin(ReplicaCluster created) throws Exception {
    cluster = created;
    cluster.begin().createTopic();
    cluster.commonState();
    boundsOfNewLog = Files.readAllBytes(log("n1").resolve("first.meta"));
  }

  private void damageOneOfTwoCopies() throws Exception {
    begin(
        new ReplicaCluster(
            folder, 3, ReplicaCluster.TIMING.withElectionTimeout(Duration.ofSeconds(1))));
    cluster.close("n2");
    cluster.send(BODY);
    cluster.close();
    flipBit("n3");
  }

  /** Returns when n3 has answered a candidate, or has become one: both raise the term of n2. */
  private void openWithoutTheIntactCopy() throws Exception {
    long before = term("n3");
    cluster.open("n2");
    cluster.open("n3");
    cluster.until(() -> term("n2") > before);
  }

  /** Without a pre-vote, as in a transfer of the leadership. */
  private boolean winsElection(String node) throws Exception {
    var peer = PeerId.parsePeer(cluster.replica(node).status().peerId());
    Node raft = NodeManager.getInstance().get(cluster.plan().brokerGroup(), peer);
    cluster.elect(node);
    cluster.until(() -> raft.getNodeState() != State.STATE_CANDIDATE);
    return raft.isLeader();
  }

  private void assertAllHaveTheMessage() throws IOException {
    cluster.send("the group works");
    cluster.raise();
    cluster.commonState();
    for (String node : NODES) {
      cluster.until(() -> cluster.replica(node).status().ready());
      assertTrue(hasMessage(node), node);
      assertFalse(Files.exists(mark(node)), node);
    }
  }

  /** Also removes what proves the message durable: later entries, the floor and the rows. */
  private void flipBit(String node) throws IOException {
    byte[] bytes = Files.readAllBytes(segment(node));
    int at = new String(bytes, ISO_8859_1).indexOf(BODY);
    bytes[at] ^= 1;
    Files.write(segment(node), Arrays.copyOf(bytes, at + BODY.length()));
    Files.write(log(node).resolve("first.meta"), boundsOfNewLog);
    RocksTables.discard(cluster.dataFolder(node).resolve("store"));
  }

  private void tear(String node) throws IOException {
    Files.write(segment(node), new byte[100], StandardOpenOption.APPEND);
  }

  private boolean hasMessage(String node) throws IOException {
    return Files.readString(segment(node), ISO_8859_1).contains(BODY);
  }

  private long term(String node) throws Exception {
    return new VoteFile(cluster.dataFolder(node).resolve(ReplicaFolder.META_FOLDER))
        .read()
        .orElseThrow()
        .term();
  }

  private Path log(String node) {
    return cluster.dataFolder(node).resolve(ReplicaFolder.LOG_FOLDER);
  }

  private Path segment(String node) {
    return log(node).resolve("%020d.seg".formatted(1));
  }

  private Path mark(String node) {
    return log(node).resolve("tail.doubt");
  }
}
