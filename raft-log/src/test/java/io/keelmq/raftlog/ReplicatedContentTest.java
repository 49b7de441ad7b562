package io.keelmq.raftlog;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.RaftServiceFactory;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.DefaultJRaftServiceFactory;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.storage.LogStorage;
import io.keelmq.raftlog.disk.RealDisk;
import io.keelmq.testing.FreePorts;
import io.keelmq.testing.Progress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: segments of two replicas have equal content. This includes segments with configuration
 * entries, which each replica encodes itself. Method: change members and leader of two real nodes
 * between ordinary entries, then compare all entries and all sealed segments.
 */
class ReplicatedContentTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  @TempDir Path folder;

  @Test
  void isEqualOnTwoReplicas() throws Exception {
    PeerId one = freePeer();
    PeerId other = freePeer();
    var members = new Configuration(List.of(one, other));
    try (var log = open("one", 1);
        var otherLog = open("other", 2)) {
      long end;
      var nodes = List.of(start(log, one, members), start(otherLog, other, members));
      try {
        proposeUntil(nodes, log, otherLog, 20);
        addLearner(nodes, freePeer());
        proposeUntil(nodes, log, otherLog, 40);
        moveLeadership(nodes);
        proposeUntil(nodes, log, otherLog, 60);
        end = Progress.until(() -> commonEnd(log, otherLog), OptionalLong::isPresent).orElseThrow();
      } finally {
        for (Node node : nodes) {
          node.shutdown();
          node.join();
        }
      }

      assertTrue(contents(log, end).size() > 5, "the entries must fill several segments");
      assertTrue(
          log.configurations().count() >= 3,
          "expected configurations of two terms and one learner");
      LongStream.rangeClosed(1, Math.min(log.last(), otherLog.last()))
          .forEach(i -> assertTrue(TestLogs.same(entry(log, i), entry(otherLog, i)), "entry " + i));
      assertEquals(contents(log, end), contents(otherLog, end));
    }
  }

  private SegmentedLog open(String name, long seed) {
    var options = TestLogs.options(folder.resolve(name)).withMarks(new Random(seed)::nextLong);
    return SegmentedLog.open(options, new RealDisk());
  }

  private Node start(SegmentedLog log, PeerId self, Configuration members) {
    var options = new NodeOptions();
    options.setServiceFactory(
        new DefaultJRaftServiceFactory() {
          @Override
          public LogStorage createLogStorage(String uri, RaftOptions raftOptions) {
            return TestStorage.on(log);
          }
        });
    options.setFsm(new Ignorant());
    options.setLogUri("unused");
    options.setRaftMetaUri(folder.resolve("meta-" + self.getPort()).toString());
    options.setInitialConf(members);
    options.setElectionTimeoutMs(1_000);
    options.setSnapshotIntervalSecs(0);
    NodeManager.getInstance().addAddress(self.getEndpoint());
    return RaftServiceFactory.createAndInitRaftNode("raft-log-content", self, options);
  }

  /** Proposes entries at the current leader until both logs reach {@code least}. */
  private static void proposeUntil(
      List<Node> nodes, SegmentedLog log, SegmentedLog otherLog, long least) {
    Progress.untilTrue(
        () -> {
          for (Node node : nodes) {
            if (node.isLeader()) {
              node.apply(new Task(ByteBuffer.allocate(700), null));
            }
          }
          return log.last() >= least && otherLog.last() >= least;
        },
        () -> List.of(log.last(), otherLog.last()));
  }

  /** The learner does not run. It has no vote, so the group does not need it. */
  private static void addLearner(List<Node> nodes, PeerId learner) {
    Progress.untilTrue(
        () -> {
          var added = new CompletableFuture<Boolean>();
          leader(nodes).addLearners(List.of(learner), status -> added.complete(status.isOk()));
          return added.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        },
        () -> nodes.stream().map(Node::getNodeState).toList());
  }

  private static void moveLeadership(List<Node> nodes) {
    Node old = leader(nodes);
    Node next = old.equals(nodes.get(0)) ? nodes.get(1) : nodes.get(0);
    Progress.untilTrue(
        () -> {
          if (old.isLeader()) {
            old.transferLeadershipTo(next.getNodeId().getPeerId());
          }
          return next.isLeader();
        },
        () -> List.of(old.getNodeState(), next.getNodeState()));
  }

  private static Node leader(List<Node> nodes) {
    List<Node> leaders = new ArrayList<>();
    Progress.untilTrue(
        () -> leaders.addAll(nodes.stream().filter(Node::isLeader).toList()),
        () -> nodes.stream().map(Node::getNodeState).toList());
    return leaders.get(0);
  }

  /**
   * The last index, if both logs end with the same entry. By Raft's guarantee, all earlier entries
   * are then equal too.
   */
  private static OptionalLong commonEnd(SegmentedLog log, SegmentedLog otherLog) {
    long last = log.last();
    return last == otherLog.last() && log.term(last).equals(otherLog.term(last))
        ? OptionalLong.of(last)
        : OptionalLong.empty();
  }

  private static LogRecord entry(SegmentedLog log, long index) {
    return log.reader().read(index).orElseThrow();
  }

  /** Only segments before {@code end}: a late proposal can seal another one on the leader alone. */
  private static List<List<Long>> contents(SegmentedLog log, long end) {
    return log.sealedSegments().stream()
        .filter(s -> s.lastIndex() < end)
        .map(s ->
            Stream.of(s.baseIndex(), s.lastIndex(), s.bytes(), (long) s.contentChecksum()).toList())
        .toList();
  }

  private static PeerId freePeer() {
    return new PeerId("127.0.0.1", FreePorts.next());
  }

  private static final class Ignorant extends StateMachineAdapter {
    @Override
    public void onApply(Iterator entries) {
      while (entries.hasNext()) {
        entries.next();
      }
    }
  }
}
