package io.keelmq.broker.replica.jraft;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.replica.FailingDisk;
import io.keelmq.broker.replica.RaftReplica;
import io.keelmq.broker.replica.ReplicaCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A follower receives entries twice while its disk stalls; then the disk refuses them. */
@Tag("cluster")
class RefusedEntriesTest {

  private static final long TERM = 1_000;

  @TempDir Path folder;

  @Test
  void areConfirmedInNoCopy() throws Exception {
    var disk = new FailingDisk();
    try (var cluster = new ReplicaCluster(folder, 3)) {
      cluster.set("n1", options -> options.withDisk(disk));
      cluster.beginQuiet();
      cluster.createTopic();
      RaftReplica follower = cluster.replica("n1");
      cluster.awaitApplied(cluster.leader().state().applied().index());
      var applied = follower.state().applied();
      List<Member> others =
          cluster.plan().members().stream().filter(one -> !one.node().equals("n1")).toList();
      others.forEach(one -> cluster.close(one.node()));

      try (var leader =
          new FakeLeader(cluster.plan().brokerGroup(), others.get(0), follower, TERM)) {
        long first = applied.index() + 1;
        assertTrue(leader.send(applied.index(), applied.term(), TERM).getSuccess());
        disk.stallForces();
        List<CompletableFuture<Object>> copies =
            List.of(leader.sendLater(first, TERM, TERM), leader.sendLater(first, TERM, TERM));
        cluster.until(
            () -> ReplicaCluster.metric(follower, "keelmq_raft_append_requests_total") >= 3);
        disk.failForces();
        disk.endStall();

        for (CompletableFuture<Object> copy : copies) {
          Object answer = copy.get(ReplicaCluster.DEADLINE_SECONDS, SECONDS);
          assertFalse(
              answer instanceof AppendEntriesResponse response && response.getSuccess(),
              answer::toString);
        }
      }
    }
  }
}
