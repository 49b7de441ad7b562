package io.keelmq.local;

import io.keelmq.client.Admin;
import io.keelmq.client.BrokerReplacement;
import io.keelmq.client.Replacement;
import io.keelmq.client.RequestRejected;
import io.keelmq.local.ClusterFailure.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * Replaces a broker of this machine with a new one. The file {@code replacing.NODE} contains the
 * new broker's ID from before its creation until the replacement is complete, so that an
 * interrupted replacement continues with the same broker. For one thread.
 */
public final class LocalReplacement {

  private static final long PAUSE_NANOS = 200_000_000;
  private static final Duration GRACEFUL = Duration.ofSeconds(10);

  private final LocalCluster cluster;
  private final Admin admin;

  public LocalReplacement(LocalCluster cluster, Admin admin) {
    this.cluster = cluster;
    this.admin = admin;
  }

  /**
   * @param limit for each broker group
   * @param prepare called with the new broker before its first start
   * @return the new broker
   * @throws RequestRejected if a group refuses; a new broker that is not a member of any is removed
   *     again
   */
  public Node run(Node leaving, Duration limit, Consumer<Node> prepare, Consumer<String> progress) {
    requireBroker(leaving);
    Node coming = begin(leaving, prepare);
    if (!cluster.isRunning(coming)) {
      cluster.startNode(coming);
    }
    var change =
        new Replacement.Wish(
            leaving.id(), coming.id(), coming.raft().toString(), coming.client().toString());
    var replacement =
        new BrokerReplacement(
            admin::clusterStatus,
            admin::replacing,
            change,
            System::nanoTime,
            () -> LockSupport.parkNanos(PAUSE_NANOS));
    try {
      replacement.run(limit, progress);
    } catch (RequestRejected e) {
      undoUnlessMember(leaving, coming);
      throw e;
    }
    cluster.removeNode(leaving, GRACEFUL);
    end(leaving);
    return coming;
  }

  static void requireBroker(Node node) {
    if (!node.isBroker()) {
      throw new ClusterFailure(
          Kind.USAGE, node.id() + " is a name server: only brokers are members of a group");
    }
  }

  /** The new broker; created here unless an earlier attempt created it. */
  private Node begin(Node leaving, Consumer<Node> prepare) {
    Optional<Node> begun = begun(leaving);
    if (begun.isPresent()) {
      return begun.get();
    }
    String id = cluster.nextNode();
    try {
      Files.writeString(mark(leaving), id);
    } catch (IOException e) {
      throw new ClusterFailure("cannot write " + mark(leaving), e);
    }
    Node coming = cluster.addNode();
    if (!coming.id().equals(id)) {
      throw new ClusterFailure(
          Kind.PRECONDITION, "another command has added " + id + " just now: run this again");
    }
    prepare.accept(coming);
    return coming;
  }

  private Optional<Node> begun(Node leaving) {
    Path mark = mark(leaving);
    if (!Files.exists(mark)) {
      return Optional.empty();
    }
    try {
      String id = Files.readString(mark);
      return cluster.brokers().stream().filter(node -> node.id().equals(id)).findFirst();
    } catch (IOException e) {
      throw new ClusterFailure("cannot read " + mark, e);
    }
  }

  private void undoUnlessMember(Node leaving, Node coming) {
    boolean member =
        admin.clusterStatus().groupsOf(coming.id()).stream()
            .flatMap(group -> admin.replicas(group).stream())
            .anyMatch(one -> one.getNode().equals(coming.id()));
    if (!member) {
      cluster.removeNode(coming, Duration.ZERO);
      end(leaving);
    }
  }

  private void end(Node leaving) {
    try {
      Files.deleteIfExists(mark(leaving));
    } catch (IOException e) {
      throw new ClusterFailure("cannot delete " + mark(leaving), e);
    }
  }

  private Path mark(Node leaving) {
    return cluster.dir().resolve("replacing." + leaving.id());
  }
}
