package io.keelmq.broker.replica.jraft;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.sofa.jraft.FSMCaller;
import com.alipay.sofa.jraft.JRaftUtils;
import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.LoadSnapshotClosure;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.util.Endpoint;
import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.memory.MemoryBudget;
import io.keelmq.broker.memory.MemoryShare;
import io.keelmq.broker.memory.MemoryUse;
import io.keelmq.broker.replica.ReplicaCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.stream.Stream;
import org.apache.commons.lang3.reflect.FieldUtils;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Shows on real nodes that JRaft uses the adapters whose own tests need no node. */
@Tag("cluster")
class AdaptedNodeTest {

  private static final long TERM = 1_000;
  private static final Duration DEADLINE = Duration.ofSeconds(ReplicaCluster.DEADLINE_SECONDS);

  private final CompletableFuture<Void> released = new CompletableFuture<>();
  private final MemoryBudget memoryOfFirst = MemoryBudget.standard();
  private ReplicaCluster cluster;

  @BeforeEach
  void start(@TempDir Path folder) throws Exception {
    cluster = new ReplicaCluster(folder, 3);
    cluster.set("n1", options -> options.withMemory(memoryOfFirst));
    cluster.beginQuiet();
  }

  @AfterEach
  void stop() {
    released.complete(null);
    cluster.close();
  }

  @Test
  void anIdleGroupPostponesItsHeartbeats() throws Exception {
    long usualMillis = node("n1").getOptions().getElectionTimeoutMs() / 10;

    eventually()
        .until(() ->
            ((ScheduledFuture<?>) ofReplicator("heartbeatTimer")).getDelay(TimeUnit.MILLISECONDS)
                > usualMillis);
  }

  @Test
  void heartbeatsContinueWhileOtherTimersBlock() {
    // More than JRaft has threads on any machine.
    var blocked = new CountDownLatch(50);
    for (long i = blocked.getCount(); i > 0; i--) {
      node("n1")
          .getTimerManager()
          .schedule(
              () -> {
                blocked.countDown();
                released.join();
              },
              0,
              TimeUnit.SECONDS);
    }

    eventually().until(() -> blocked.getCount() == 0);
    var counts = new HashSet<Object>();
    eventually().until(() -> counts.add(ofReplicator("heartbeatCounter")) && counts.size() > 3);
  }

  @Test
  void aNodeDoesNotWaitForASilentPeerAndClosesItsConnection() throws Exception {
    try (var silent = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      // JRaft alone would wait for the answer to a ping, and then return false.
      assertTrue(
          node("n1").getRpcService().connect(new Endpoint("127.0.0.1", silent.getLocalPort())));

      try (Socket connection = silent.accept()) {
        eventually().until(() -> hasEnded(connection));
      }
    }
  }

  @Test
  void aReplicaThatIsAboutToStandWithholdsItsPreVote() throws Exception {
    PreVotes preVotes = ((RaftTransport.OfNode) node("n1").getOptions()).preVotes;
    try (FakeLeader rival = replaceOthers(followerOtherThanFirst())) {
      eventually().until(() -> rival.isGranted(rival.preVote(TERM)));

      RequestVoteRequest next = rival.preVote(TERM + 1);
      eventually().until(() -> preVotes.mayCount(next) && !rival.isGranted(next));
    }
  }

  @Test
  void aConnectionHandlesOnlyRequestsThatCannotBlock() {
    NodeImpl follower = node(followerOtherThanFirst().node());
    eventually().until(() -> follower.getLeaderId() != null);
    var queued = new ArrayList<Runnable>();
    var queue = new AppendQueue(queued::add);
    queue.belongTo(follower);
    Lock lock = JRaftInternals.writeLock(follower);
    lock.lock();
    try {
      var next =
          FakeLeader.entries(JRaftInternals.log(follower).getLastLogIndex(), 1)
              .setTerm(JRaftInternals.term(follower))
              .setServerId(follower.getLeaderId().toString());
      for (var other :
          List.of(
              next.clone().setTerm(TERM),
              next.clone().setServerId("other:1"),
              next.clone().setPrevLogIndex(1_000))) {
        queue.handle(next.buildPartial(), () -> {});
        assertEquals(0, queued.size());

        queue.handle(other.buildPartial(), () -> {});
        queue.handle(next.buildPartial(), () -> {});
        assertEquals(2, queued.size(), "the second request must not overtake the first");
        queued.forEach(Runnable::run);
        queued.clear();
      }

      CompletableFuture.runAsync(() -> queue.handle(next.buildPartial(), () -> {})).join();
      assertEquals(1, queued.size(), "another thread owns the lock of the node");
    } finally {
      lock.unlock();
    }
  }

  @Test
  void aFollowerWithoutMemoryRefusesEntries() throws Exception {
    try (FakeLeader leader = replaceOthers(followerOtherThanFirst())) {
      MemoryShare share = memoryOfFirst.share(MemoryUse.REPLICATION);
      share.acquire(share.limitBytes());

      assertEquals(RaftError.EBUSY.getNumber(), leader.refusal(1_000, TERM, TERM));
    }
  }

  @Test
  void aNewLeaderIsKnownWhileTheApplyThreadIsBusy() throws Exception {
    var applying = new CountDownLatch(1);
    var caller = (FSMCaller) FieldUtils.readField(node("n1"), "fsmCaller", true);
    Member first = followerOtherThanFirst();
    Member second = others().filter(one -> !one.equals(first)).findAny().orElseThrow();
    try (FakeLeader leader = replaceOthers(first)) {
      eventually().until(() -> leader.send(0, 0).getSuccess() && isFollowed(first));
      // JRaft asks this closure on the apply thread.
      caller.onSnapshotLoad(
          new LoadSnapshotClosure() {
            @Override
            public SnapshotReader start() {
              applying.countDown();
              released.join();
              return null;
            }

            @Override
            public void run(Status status) {}
          });
      applying.await();
    }

    try (var next =
        new FakeLeader(cluster.plan().brokerGroup(), second, cluster.replica("n1"), TERM + 1)) {
      eventually().until(() -> next.send(0, 0).getSuccess() && isFollowed(second));
    }
  }

  private boolean isFollowed(Member leader) {
    return cluster.replica("n1").leadership().leaderNode().equals(Optional.of(leader.node()));
  }

  private FakeLeader replaceOthers(Member sender) {
    others().forEach(one -> cluster.close(one.node()));
    return new FakeLeader(cluster.plan().brokerGroup(), sender, cluster.replica("n1"), TERM);
  }

  private Member followerOtherThanFirst() {
    String leader = cluster.leaderNode();
    return others().filter(one -> !one.node().equals(leader)).findFirst().orElseThrow();
  }

  private Stream<Member> others() {
    return cluster.plan().members().stream().filter(one -> !one.node().equals("n1"));
  }

  private NodeImpl node(String name) {
    return (NodeImpl)
        NodeManager.getInstance()
            .get(
                cluster.plan().brokerGroup(),
                JRaftUtils.getPeerId(cluster.replica(name).status().peerId()));
  }

  private Object ofReplicator(String field) throws IllegalAccessException {
    return FieldUtils.readField(
        JRaftInternals.replicators(node(cluster.leaderNode())).listReplicators().get(0).getData(),
        field,
        true);
  }

  private static boolean hasEnded(Socket connection) throws IOException {
    connection.setSoTimeout(10);
    try {
      return connection.getInputStream().read(new byte[1 << 16]) < 0;
    } catch (SocketTimeoutException e) {
      return false;
    } catch (SocketException e) {
      return true;
    }
  }

  /** A leader has no replicators while it changes. */
  private static ConditionFactory eventually() {
    return await().atMost(DEADLINE).ignoreException(IndexOutOfBoundsException.class);
  }
}
