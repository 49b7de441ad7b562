package io.keelmq.local;

import io.keelmq.local.ClusterFailure.Kind;
import io.keelmq.local.NodeStatus.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Restarts every node of a cluster, one at a time and with SIGTERM, as an upgrade does: name
 * servers first, then the followers, and the leader last, so that leadership moves only once. The
 * next node stops only when the previous one is ready and has caught up. Owned by one thread. If a
 * restart fails, the remaining nodes are left as they were.
 */
public final class RollingRestart {

  /**
   * Time limits for one node.
   *
   * @param graceful from SIGTERM to the end of the process; after that it is killed
   * @param ready from its start until it is ready and has caught up
   */
  public record Limits(Duration graceful, Duration ready) {
    /** A broker with Remoting clients needs 35 s more than one without. */
    public static final Limits DEFAULT = new Limits(Duration.ofSeconds(75), Duration.ofSeconds(60));
  }

  /**
   * One node's restart.
   *
   * @param role its role when it was stopped
   * @param stopMillis from the signal to its end
   * @param startMillis from its start until it was ready and had caught up
   */
  public record Step(Node node, String role, long stopMillis, long startMillis) {}

  private final LocalCluster cluster;
  private final CatchUp.Awaiting catchUp;
  private final Limits limits;

  public RollingRestart(LocalCluster cluster, CatchUp.Awaiting catchUp, Limits limits) {
    this.cluster = cluster;
    this.catchUp = catchUp;
    this.limits = limits;
  }

  /**
   * Restarts all nodes.
   *
   * @param beforeStop called with each node before its signal
   * @param done called with each node's step when the node is ready again
   * @throws ClusterFailure PRECONDITION if a node is not ready before the first restart, or the
   *     failure of a node's start; the other nodes keep running
   */
  public void run(Consumer<Node> beforeStop, Consumer<Step> done) {
    requireWhole();
    for (Node node : cluster.nameServers()) {
      done.accept(restart(node, beforeStop));
    }
    var left = new ArrayList<>(cluster.brokers());
    while (!left.isEmpty()) {
      // Determined again each time: leadership can move for other reasons.
      Node leader = cluster.leader();
      Node next = left.stream().filter(node -> !node.equals(leader)).findFirst().orElse(leader);
      left.remove(next);
      done.accept(restart(next, beforeStop));
    }
  }

  private void requireWhole() {
    List<String> lacking =
        cluster.status().stream()
            .filter(node -> node.state() != State.READY)
            .map(node -> node.node().id() + " is " + node.state() + " " + node.reason())
            .map(String::strip)
            .toList();
    if (!lacking.isEmpty()) {
      throw new ClusterFailure(
          Kind.PRECONDITION,
          "nothing was restarted, because a restart while a node is missing could stop the group: %s; `%s` starts missing nodes"
              .formatted(String.join(", ", lacking), Distribution.command("cluster start")));
    }
  }

  /**
   * Restarts one node.
   *
   * @param beforeStop called with the node before its signal
   * @throws ClusterFailure if the node does not start
   */
  public Step restart(Node node, Consumer<Node> beforeStop) {
    String role = cluster.status(node).role();
    beforeStop.accept(node);
    long stopped = System.nanoTime();
    cluster.stopNode(node, limits.graceful());
    long started = System.nanoTime();
    cluster.startNode(node);
    cluster.awaitReady(List.of(node), limits.ready());
    if (node.isBroker()) {
      catchUp.await(node, limits.ready());
    }
    long ready = System.nanoTime();
    return new Step(
        node,
        role,
        TimeUnit.NANOSECONDS.toMillis(started - stopped),
        TimeUnit.NANOSECONDS.toMillis(ready - started));
  }
}
